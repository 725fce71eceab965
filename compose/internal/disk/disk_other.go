//go:build !linux

package disk

import "errors"

// Disk needs Linux.
type Disk struct{}

// New needs Linux.
func New(string) (*Disk, error) { return nil, errors.ErrUnsupported }

// Sync needs Linux.
func (*Disk) Sync() error { return errors.ErrUnsupported }

// CutPower needs Linux.
func (*Disk) CutPower() (bool, error) { return false, errors.ErrUnsupported }
