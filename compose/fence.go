package compose

import (
	"context"
	"fmt"
	"net/netip"

	"github.com/docker/docker/api/types/network"

	"pestle/faults/agent"
	"pestle/internal/runclock"
	"pestle/internal/setup"
	"pestle/scenarios"
)

// This file keeps a copy on Podman from the engine's machine, and so from the ports of the original
// project. Podman gives that machine an address in an internal network too, for its name server.

// fenceOffMachine makes every pod drop its packets to the gateways. No service may have started.
func (h *projectHost) fenceOffMachine(ctx context.Context) error {
	if !h.engine.podman || h.layout.Plan.Compose.Allows(scenarios.AllowNetwork) {
		return nil
	}
	defer runclock.Hold()()
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	gateways, err := h.gateways(ctx)
	if err == nil {
		err = briefly(parallel(h.pods, func(p *pod) error {
			if p.agent == nil {
				return nil
			}
			_, err := p.agent.Call(ctx, agent.Request{Op: agent.Fence, Peers: gateways})
			return err
		}))
	}
	if err != nil {
		return setup.Error(setup.Target, fmt.Errorf("cut the copy off from the engine's machine: %w", err), "To run without that, add network to compose.allow.")
	}
	return nil
}

// gateways returns the addresses of the engine's machine in the networks of the copy.
func (h *projectHost) gateways(ctx context.Context) (addresses []netip.Addr, err error) {
	for _, name := range h.task.Networks {
		seen, err := h.engine.api.NetworkInspect(ctx, name, network.InspectOptions{})
		if err != nil {
			return nil, err
		}
		for _, pool := range seen.IPAM.Config {
			if gateway, err := netip.ParseAddr(pool.Gateway); err == nil && gateway.Is4() {
				addresses = append(addresses, gateway)
			}
		}
	}
	return addresses, nil
}
