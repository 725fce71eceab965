//go:build !linux

package hog

import "errors"

// Starve always fails on this platform. It works only in Linux containers.
func Starve(int, int64) error {
	return errors.New("out-of-memory faults work only in Linux containers")
}
