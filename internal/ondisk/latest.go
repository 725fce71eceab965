package ondisk

import (
	"io/fs"
	"path/filepath"
	"slices"
	"time"
)

// LatestMessages returns the file with messages that was written last, or "". It looks at the files below root
// that were written after a time, except in the skipped directories.
func LatestMessages(root string, since time.Time, skipped ...string) string {
	type file struct {
		path    string
		written time.Time
	}
	var files []file
	_ = filepath.Walk(root, func(path string, info fs.FileInfo, err error) error { // the callback never fails
		switch {
		case slices.Contains(skipped, path) && info != nil && info.IsDir():
			return fs.SkipDir
		case err == nil && info.Mode().IsRegular() && info.ModTime().After(since):
			files = append(files, file{path, info.ModTime()})
		}
		return nil
	})
	slices.SortStableFunc(files, func(a, b file) int { return b.written.Compare(a.written) })
	for _, f := range files {
		if search(f.path, 0, mostBytes) == Messages {
			return f.path
		}
	}
	return ""
}
