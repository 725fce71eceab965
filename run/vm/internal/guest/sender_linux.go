package guest

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"pestle/internal/rundir"
	"pestle/run/vm/internal/mailbox"
	"pestle/run/vm/internal/message"
)

// pieceSize is the most bytes of a file that one piece holds.
const pieceSize = 256 << 10

// sender copies a run directory to the host.
type sender struct {
	dir     string
	call    func([]byte) ([]byte, error)
	sent    map[string]int64 // length of each growing file that the host has
	request []byte
	buffer  []byte
}

func newSender(dir string, call func([]byte) ([]byte, error)) *sender {
	return &sender{dir: dir, call: call, sent: map[string]int64{}, request: []byte{message.KindFiles}, buffer: make([]byte, pieceSize)}
}

// sendGrowth sends what has been appended to the histories and the logs. The consumers' files
// sort before the producers', so the host never has a delivery without its send.
func (s *sender) sendGrowth() error {
	for _, sub := range []string{rundir.HistoryDir, rundir.LogsDir} {
		entries, err := os.ReadDir(filepath.Join(s.dir, sub))
		if err != nil {
			return err
		}
		for _, e := range entries {
			name := filepath.Join(sub, e.Name())
			info, err := e.Info()
			if err != nil || !info.Mode().IsRegular() || info.Size() == s.sent[name] {
				continue
			}
			if err := s.sendFile(name, min(s.sent[name], info.Size()), info.Size()); err != nil {
				return err
			}
			s.sent[name] = info.Size()
		}
	}
	return s.flush()
}

// sendAll sends every regular file but the plan and its secrets, from its start: a restarted client may have
// replaced the last line of its history.
func (s *sender) sendAll() error {
	err := fs.WalkDir(os.DirFS(s.dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() || name == rundir.PlanName || name == rundir.SecretsName {
			return unlessGone(err)
		}
		info, err := e.Info()
		if err != nil {
			return unlessGone(err)
		}
		return s.sendFile(name, 0, info.Size())
	})
	return errors.Join(err, s.flush())
}

// unlessGone drops the error about a file that a running broker has just removed.
func unlessGone(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// sendFile sends the bytes of a file from an offset up to its size, without the holes, of which
// a disk image mostly consists.
func (s *sender) sendFile(name string, offset, size int64) error {
	file, err := os.Open(filepath.Join(s.dir, name))
	if err != nil {
		return unlessGone(err)
	}
	defer file.Close()
	for first := true; first || offset < size; first = false {
		if offset, err = file.Seek(offset, unix.SEEK_DATA); err != nil || offset > size { // only a hole remains
			offset = size
		}
		n, err := file.ReadAt(s.buffer[:min(pieceSize, size-offset)], offset)
		if errors.Is(err, io.EOF) {
			size = offset + int64(n)
		} else if err != nil {
			return err
		}
		if len(s.request)+message.PieceHeader+len(name)+n > mailbox.MaxMessage {
			if err := s.flush(); err != nil {
				return err
			}
		}
		s.request = message.AppendPiece(s.request, message.Piece{Path: name, Size: size, Offset: offset, Data: s.buffer[:n]})
		offset += int64(n)
	}
	return nil
}

func (s *sender) flush() error {
	if len(s.request) == 1 {
		return nil
	}
	_, err := s.call(s.request)
	s.request = s.request[:1]
	return err
}
