//go:build !linux

package platform

import (
	"io"
	"sync"
	"syscall"
)

// TetherGroup returns a Closer that kills a process group. Only on Linux is the group also
// killed when this process exits.
func TetherGroup(group int) (io.Closer, error) { return &tether{group: group}, nil }

type tether struct {
	group int
	once  sync.Once
}

// Close kills the group. It may be called more than once.
func (t *tether) Close() error {
	t.once.Do(func() { _ = syscall.Kill(-t.group, syscall.SIGKILL) })
	return nil
}
