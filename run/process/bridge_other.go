//go:build !linux

package process

import (
	"errors"
	"net/netip"

	"pestle/faults/agent"
)

// bridge is a stub, because network namespaces exist only on Linux.
type bridge struct{ subnet agent.Subnet }

func (n *spawner) makeBridge() (*bridge, error) {
	return nil, errors.New("only Linux has network namespaces")
}

func (b *bridge) plug(string, netip.Addr) error          { return errors.ErrUnsupported }
func (b *bridge) within(_ string, do func() error) error { return do() }
func (b *bridge) close() error                           { return nil }
