package datadir

import (
	"errors"
	"fmt"
	"io"
	"path"
	"slices"

	"pestle/broker/journal"
)

// Check reads a data directory without locking or changing it, and returns an error if this
// binary must not start on it: it was written by a newer release, or it belongs to nsqd.
// Otherwise it returns the names of nsqd's files, if there are any next to a journal.
func Check(fs FS) (nsqdFiles []string, err error) {
	names, err := fs.List()
	if err != nil {
		return nil, fmt.Errorf("list data directory: %w", err)
	}
	files := journalFiles(names)
	for _, n := range files {
		header, _ := readHeader(fs, FileName(n)) // recovery reports unreadable files, once it has the lock
		if v := journal.FileVersion(header); v > journal.Version {
			return nil, fmt.Errorf("the data directory was written by a newer release of Pestle: %s has format version %d, and this binary reads up to version %d; nothing was changed: run the newer release", FileName(n), v, journal.Version)
		}
	}
	nsqdFiles = slices.DeleteFunc(names, func(name string) bool { return !isNSQDFile(name) })
	if len(nsqdFiles) > 0 && len(files) == 0 {
		return nil, fmt.Errorf("the data directory belongs to nsqd (it has %s), and the broker cannot run on nsqd's files; nothing was changed: start the broker on an empty directory with --data-path, then copy the topics and messages with pestle import-nsq DIR", nsqdFiles[0])
	}
	return nsqdFiles, nil
}

// isNSQDFile reports whether name is one of nsqd's metadata or queue files.
func isNSQDFile(name string) bool {
	return slices.ContainsFunc([]string{"nsqd.dat", "nsqd.[0-9]*.dat", "*.diskqueue.*"}, func(pattern string) bool {
		matches, _ := path.Match(pattern, name) // the patterns are valid
		return matches
	})
}

// journalFiles returns the numbers of the journal files among the sorted names, in
// ascending order.
func journalFiles(names []string) (files []uint64) {
	for _, name := range names {
		if n, ours := parseFileName(name); ours {
			files = append(files, n)
		}
	}
	return files
}

// readHeader returns the file header of a journal file, or less if the file is shorter.
func readHeader(fs FS, name string) ([]byte, error) {
	f, err := fs.Open(name)
	if err != nil {
		return nil, fmt.Errorf("open journal file: %w", err)
	}
	header := make([]byte, journal.FileHeaderSize)
	size, err := f.ReadAt(header, 0)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return nil, fmt.Errorf("read the header of journal file %s: %w", name, err)
	}
	return header[:size], nil
}
