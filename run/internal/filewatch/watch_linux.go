package filewatch

import (
	"os"

	"golang.org/x/sys/unix"
)

// Watch begins to watch directories. It returns nil if it cannot.
func Watch(dirs ...string) *Watcher {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return nil
	}
	w := &Watcher{events: os.NewFile(uintptr(fd), "inotify"), fd: fd, watches: map[string]int{}, changes: make(chan struct{}, 1)}
	for _, dir := range dirs {
		w.Mute(dir, false)
	}
	if len(w.watches) < len(dirs) {
		w.Close()
		return nil
	}
	go w.forward()
	return w
}

// Mute says whether the writes in a directory are ignored. Those do not even wake this process.
func (w *Watcher) Mute(dir string, muted bool) {
	if w == nil {
		return
	}
	watch, watched := w.watches[dir]
	switch {
	case muted && watched:
		_, _ = unix.InotifyRmWatch(w.fd, uint32(watch)) // fails if the directory is gone
		delete(w.watches, dir)
	case !muted && !watched:
		if watch, err := unix.InotifyAddWatch(w.fd, dir, unix.IN_MODIFY); err == nil {
			w.watches[dir] = watch
		}
	}
}
