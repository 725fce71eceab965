//go:build !linux

package filewatch

// Watch returns a nil channel, because directories are watched only on Linux.
func Watch(...string) (changes <-chan struct{}, stop func()) { return nil, func() {} }
