// Package filewatch tells a loop that files have been written, so that it need not poll them.
//
//	w := filewatch.Watch(historyDir, logDir) // nil if the directories cannot be watched
//	defer w.Close()
//	for range w.Changes() {
//		readNewLines()
//		w.Mute(logDir, nothingIsUrgent())
//	}
package filewatch

import "os"

// Watcher watches some directories. Its methods accept a nil Watcher.
type Watcher struct {
	events  *os.File
	fd      int
	watches map[string]int // by directory; a muted one is missing
	changes chan struct{}
}

// Changes returns a channel that has a value after a file in one of the directories was written.
func (w *Watcher) Changes() <-chan struct{} {
	if w == nil {
		return nil
	}
	return w.changes
}

// Close ends the watching.
func (w *Watcher) Close() {
	if w != nil {
		w.events.Close()
	}
}

func (w *Watcher) forward() {
	buffer := make([]byte, 4096)
	for {
		if _, err := w.events.Read(buffer); err != nil {
			return
		}
		select {
		case w.changes <- struct{}{}:
		default:
		}
	}
}
