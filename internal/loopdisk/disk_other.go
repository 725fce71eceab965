//go:build !linux

package loopdisk

import (
	"errors"
	"os"
	"time"
)

// Disk needs Linux. Elsewhere, New fails, so no method is ever called.
type Disk struct{ methods }

type methods interface {
	Device() string
	Root() string
	Mount(dir string) error
	Unmount(dir string) error
	Load(dir string) error
	Save(dir string) error
	Wipe() error
	Flush() error
	EndSetup() error
	SetupEnded() time.Time
	CutPower() error
	Close()
}

// New needs Linux.
func New(string) (*Disk, error) { return nil, errors.ErrUnsupported }

// NewPlaceholder needs Linux.
func NewPlaceholder(string) (*os.File, error) { return nil, errors.ErrUnsupported }

// Available reports false.
func Available() bool { return false }

// Link needs Linux.
func Link(string, string) error { return errors.ErrUnsupported }
