package programs

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// watchOpens calls opened, from one goroutine at a time, for each file that is opened among the
// paths or directly in them. That costs the opening process nothing, and needs no privilege. stop
// reports whether no file was missed.
func watchOpens(paths []string, opened func(path string)) (stop func() bool, err error) {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return nil, fmt.Errorf("watch the project: %w", err)
	}
	file := os.NewFile(uintptr(fd), "inotify")
	w := watcher{paths: map[int32]string{}, opened: opened}
	for _, path := range paths {
		id, err := unix.InotifyAddWatch(fd, path, unix.IN_OPEN)
		if err != nil && !errors.Is(err, unix.ENOENT) {
			return nil, errors.Join(fmt.Errorf("watch %s: %w", path, err), file.Close())
		}
		w.paths[int32(id)] = path
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		w.readAll(file.Read)
	}()
	return func() bool {
		defer file.Close()
		_ = file.SetReadDeadline(time.Unix(1, 0)) // the file is pollable
		<-done
		w.readAll(func(into []byte) (int, error) { return unix.Read(fd, into) })
		return !w.overflowed
	}, nil
}

type watcher struct {
	paths      map[int32]string // by watch descriptor
	opened     func(path string)
	overflowed bool
}

func (w *watcher) readAll(read func([]byte) (int, error)) {
	buffer := make([]byte, 64<<10)
	for {
		n, err := read(buffer)
		if err != nil {
			return
		}
		w.handle(buffer[:n])
	}
}

// handle decodes a sequence of struct inotify_event.
func (w *watcher) handle(events []byte) {
	const maskAt, lengthAt = 4, 12
	for len(events) >= unix.SizeofInotifyEvent {
		path, known := w.paths[int32(binary.NativeEndian.Uint32(events))]
		mask := binary.NativeEndian.Uint32(events[maskAt:])
		end := min(len(events), unix.SizeofInotifyEvent+int(binary.NativeEndian.Uint32(events[lengthAt:])))
		w.overflowed = w.overflowed || mask&unix.IN_Q_OVERFLOW != 0
		if known && mask == unix.IN_OPEN {
			w.opened(filepath.Join(path, unix.ByteSliceToString(events[unix.SizeofInotifyEvent:end])))
		}
		events = events[end:]
	}
}

// changeTime returns when a file was last written or replaced. Unlike the time of modification, it
// cannot be set.
func changeTime(path string) (time.Time, error) {
	var stat unix.Stat_t
	err := unix.Stat(path, &stat)
	return time.Unix(stat.Ctim.Unix()), err
}
