//go:build !linux

package process

import "errors"

// private always fails, because mount namespaces exist only on Linux.
func (n *spawner) private() error { return errors.New("only Linux has mount namespaces") }

// cell is a stub for the same reason.
type cell struct{}

func (n *spawner) makeCell(string) (*cell, error) { return nil, n.private() }
func (c *cell) within(do func() error) error      { return do() }
func (c *cell) close()                            {}
