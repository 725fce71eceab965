//go:build !linux

package poll

import (
	"errors"
	"time"
)

// readySet exists only on Linux. Elsewhere New returns nil, so its methods are never called.
type readySet struct{}

func newReadySet() (*readySet, error)   { return nil, errors.ErrUnsupported }
func (*readySet) close()                {}
func (*readySet) add(int) error         { return errors.ErrUnsupported }
func (*readySet) remove(int)            {}
func (*readySet) setDeadline(time.Time) {}
func (*readySet) connect(bool)          {}
func (*readySet) ring()                 {}
func (*readySet) park()                 {}
func (*readySet) block(time.Duration)   {}
func (*readySet) collect(int) bool      { return false }
func (*readySet) pending() bool         { return false }
func (*readySet) next() int             { return 0 }
func readNow(int, []byte) (int, error)  { return 0, errors.ErrUnsupported }
