//go:build !linux

package filewatch

// Watch returns nil, because directories are watched only on Linux.
func Watch(...string) *Watcher { return nil }

// Mute does nothing.
func (w *Watcher) Mute(string, bool) {}
