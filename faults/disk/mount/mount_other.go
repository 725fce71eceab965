//go:build !linux

package mount

import (
	"errors"

	"pestle/faults"
	"pestle/faults/disk"
)

var errNotLinux = errors.New("the fault-injecting file system requires Linux")

// Mount is a stub: fault-injecting mounts require Linux.
type Mount struct{}

// Over returns an error, because it needs Linux.
func Over(string, *disk.Loose) (*Mount, error) { return nil, errNotLinux }

// OverDevice returns an error, because it needs Linux.
func OverDevice(string, string, *disk.Loose) (*Mount, error) { return nil, errNotLinux }

// Sync returns an error, because it needs Linux.
func (*Mount) Sync() error { return errNotLinux }

// SyncSetup returns an error, because it needs Linux.
func (*Mount) SyncSetup() error { return errNotLinux }

// Impose returns an error, because it needs Linux.
func (*Mount) Impose(faults.Fault, uint64) error { return errNotLinux }

// Close returns an error, because it needs Linux.
func (*Mount) Close() error { return errNotLinux }

// Real returns "", because it needs Linux.
func (*Mount) Real() string { return "" }

// TrackNames does nothing, because it needs Linux.
func (*Mount) TrackNames() {}

// CutPower returns an error, because it needs Linux.
func (*Mount) CutPower(string, uint64) (string, error) { return "", errNotLinux }
