//go:build !linux

package disk

import "errors"

// Attach needs Linux.
func Attach(string) (string, error) { return "", errors.ErrUnsupported }

// Sync needs Linux.
func Sync(string) error { return errors.ErrUnsupported }

// CutPower needs Linux.
func CutPower(string) (bool, error) { return false, errors.ErrUnsupported }

// AwaitRelease needs Linux.
func AwaitRelease(string) error { return errors.ErrUnsupported }
