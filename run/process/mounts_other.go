//go:build !linux

package process

import "errors"

// private always fails, because mount namespaces exist only on Linux.
func (n *spawner) private() error { return errors.New("mounts of its own: only Linux has them") }

func shutDown(string) error { return errors.ErrUnsupported }
