package filewatch

import (
	"os"

	"golang.org/x/sys/unix"
)

// Watch returns a channel that has a value after a file in one of the directories was written. The
// channel is nil if the directories cannot be watched.
func Watch(dirs ...string) (changes <-chan struct{}, stop func()) {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return nil, func() {}
	}
	events := os.NewFile(uintptr(fd), "inotify")
	stop = func() { events.Close() }
	for _, dir := range dirs {
		if _, err := unix.InotifyAddWatch(fd, dir, unix.IN_MODIFY); err != nil {
			return nil, stop
		}
	}
	changed := make(chan struct{}, 1)
	go func() {
		buffer := make([]byte, 4096)
		for {
			if _, err := events.Read(buffer); err != nil {
				return
			}
			select {
			case changed <- struct{}{}:
			default:
			}
		}
	}()
	return changed, stop
}
