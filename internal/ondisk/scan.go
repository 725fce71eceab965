package ondisk

import (
	"io/fs"
	"os"

	"pestle/internal/ondisk/marks"
)

const (
	chunk     = 64 << 10  // bytes read at once
	mostBytes = 256 << 20 // read of each file

	// A broker waits while a Scan reads, and may have hundreds of large files that it has only
	// allocated. A Scan therefore takes this many zeros for the end of a file's data.
	longestGap = 1 << 20
)

// Scan follows the content of one file. The zero value has read nothing. It is not safe for concurrent use.
type Scan struct {
	read  fs.FileInfo // the file as it was last read; nil before that
	found Content
}

// Update returns the content of the file at a path. That is Nothing if the file is missing, empty or all
// zeros. Once a file has held messages, the result stays Messages. Update does not read an unchanged file
// again, and reads only the new end of a file that has grown.
func (s *Scan) Update(path string) Content {
	now, err := os.Stat(path)
	if err != nil {
		return Nothing
	}
	if !now.Mode().IsRegular() {
		return OtherFiles
	}
	switch {
	case s.read == nil || !os.SameFile(s.read, now):
		s.found = search(path, 0, longestGap)
	case s.found == Messages:
	case now.Size() > s.read.Size():
		s.found = max(s.found, search(path, max(0, s.read.Size()-marks.Window), longestGap))
	case now.Size() != s.read.Size() || !now.ModTime().Equal(s.read.ModTime()):
		s.found = search(path, 0, longestGap)
	}
	s.read = now
	return s.found
}

// search returns the content of a file from an offset on. It stops after gap bytes of zeros. A file that
// cannot be opened counts as OtherFiles.
func search(path string, from, gap int64) (found Content) {
	file, err := os.Open(path)
	if err != nil {
		return OtherFiles
	}
	defer file.Close()
	data := make([]byte, chunk+marks.Window) // the chunks overlap, so that no mark is split
	blankFrom := from
	for at := from; at < from+mostBytes && at < blankFrom+gap; at += chunk {
		n, err := file.ReadAt(data, at)
		if marks.In(data[:n]) {
			return Messages
		}
		if !marks.IsBlank(data[:n]) {
			found = OtherFiles
			blankFrom = at + chunk
		}
		if err != nil {
			break
		}
	}
	return found
}
