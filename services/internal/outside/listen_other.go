//go:build !linux

package outside

import (
	"errors"
	"net/netip"
)

// Listen fails, because only the harness in its Linux container can stand in for other hosts.
func (s *StandIn) Listen([]netip.Addr) error { return errors.New("the stand-in needs Linux") }
