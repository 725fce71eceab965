//go:build !linux

package process

import "errors"

// private always fails, because mount namespaces exist only on Linux.
func (n *spawner) private() error { return errors.New("only Linux has mount namespaces") }
