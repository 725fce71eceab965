//go:build !linux

package process

import (
	"errors"
	"net/netip"

	"pestle/faults/agent"
)

// bridge is for Linux.
type bridge struct{ subnet agent.Subnet }

func (n *nursery) makeBridge() (*bridge, error) {
	return nil, errors.New("only Linux has network namespaces")
}

func (b *bridge) plug(string, netip.Addr) error          { return errors.ErrUnsupported }
func (b *bridge) within(_ string, do func() error) error { return do() }
func (b *bridge) close() error                           { return nil }
