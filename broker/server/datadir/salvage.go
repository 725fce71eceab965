package datadir

import (
	"errors"
	"fmt"
	"io"

	"pestle/broker/core"
	"pestle/broker/journal"
)

// Salvage gives read-only access to the readable parts of a journal that is too damaged to
// start a broker from.
type Salvage struct {
	Topics  []core.SalvagedTopic
	Damages []string // one line for each part of the journal that could not be read

	disk *Disk
	lock io.Closer
}

// OpenSalvage locks a data directory and reads its journal.
func OpenSalvage(fs FS) (*Salvage, error) {
	lock, err := fs.Lock()
	if err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	s := &Salvage{disk: New(fs, nil), lock: lock}
	if err := s.read(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Salvage) read() error {
	names, err := s.disk.fs.List()
	if err != nil {
		return fmt.Errorf("list data directory: %w", err)
	}
	var files, salts []uint64
	for _, name := range names {
		n, ours := parseFileName(name)
		if !ours {
			continue
		}
		f, err := s.disk.fs.Open(name)
		if err != nil {
			s.Damages = append(s.Damages, "open journal file: "+err.Error())
			continue
		}
		s.disk.setFile(n, f)
		head := make([]byte, journal.FileHeaderSize)
		if _, err := f.ReadAt(head, 0); err == nil {
			if salt, ok := journal.Salt(n, head); ok {
				salts = append(salts, salt)
			}
		}
		files = append(files, n)
	}
	var found core.Salvage
	for _, n := range files {
		found.Feed(n, salts, s.content(n))
	}
	s.Topics, s.Damages = found.Topics(), append(s.Damages, found.Damages()...)
	return nil
}

// salvageBlock is the size of each read, in bytes, and so the smallest amount lost to a
// read error.
const salvageBlock = 4 << 10

// content returns the contents of journal file n, with unreadable blocks replaced by zeros.
func (s *Salvage) content(n uint64) []byte {
	f := s.disk.file(n)
	size, err := f.Size()
	if err != nil || size > maxFile {
		s.Damages = append(s.Damages, fmt.Sprintf("skipped journal file %s (%d bytes): %v", FileName(n), size, err))
		return nil
	}
	data := make([]byte, size)
	for at := int64(0); at < size; at += salvageBlock {
		block := data[at:min(at+salvageBlock, size)]
		if _, err := f.ReadAt(block, at); err != nil {
			clear(block)
			s.Damages = append(s.Damages, fmt.Sprintf("read journal file %s at offset %d: %v", FileName(n), at, err))
		}
	}
	return data
}

// Body reads the body of m. It returns an error if the body is damaged.
func (s *Salvage) Body(m core.SalvagedMessage) ([]byte, error) {
	body, err := s.disk.ReadAt(m.Where.File, m.Where.Offset, m.Size)
	if err == nil && journal.Sum(body) != m.Sum {
		err = fmt.Errorf("a message of %d bytes is damaged at offset %d of journal file %s", m.Size, m.Where.Offset, FileName(m.Where.File))
	}
	return body, err
}

// Close closes the journal files and unlocks the directory.
func (s *Salvage) Close() error { return errors.Join(s.disk.Close(), s.lock.Close()) }
