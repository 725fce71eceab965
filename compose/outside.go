package compose

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"

	"pestle/compose/internal/stack"
	"pestle/faults/agent"
	"pestle/internal/runclock"
	"pestle/internal/setup"
	"pestle/services"
	"pestle/services/app"
)

// This file lets the harness stand in for the hosts outside the copy of a project.

// harnessCapabilities returns the capabilities of the harness's container.
func (r *launcher) harnessCapabilities() []string {
	list := []string{"DAC_OVERRIDE"} // it completes the files of producers that run as a service's user
	if r.task.Outside != nil {
		list = append(list, "NET_ADMIN", "NET_BIND_SERVICE")
	}
	return list
}

// startStandIn begins to answer the calls to outside hosts, if the copy has a stand-in. The agents must
// be running, and no service yet.
func (h *projectHost) startStandIn(ctx context.Context) (err error) {
	if h.task.Outside == nil {
		return nil
	}
	defer runclock.Hold()()
	var isNeeded bool
	h.outside, isNeeded, err = app.NewStandIn(h.layout.Plan.Service(), app.Surroundings{
		ServiceAt: h.serviceAt, TrustDir: stack.TrustDir,
		MachineNames: h.task.Outside.MachineNames, Published: slices.Sorted(maps.Keys(h.task.Outside.Published)), DialPublished: h.dialPublished,
	})
	if err == nil {
		err = h.writeTrust()
	}
	if err != nil {
		return fmt.Errorf("prepare the stand-in for outside hosts: %w", err)
	}
	err = h.connectStandIn(ctx)
	switch {
	case err == nil:
	case isNeeded:
		return setup.Error(setup.Target, fmt.Errorf("answer the calls to outside hosts: %w", err), "The engine's kernel needs nftables with NAT.")
	default:
		h.options.Progress("note: calls to outside hosts will fail, because Pestle cannot answer them here: " + err.Error())
	}
	return nil
}

// connectStandIn makes every pod look up the outside hosts at the stand-in.
func (h *projectHost) connectStandIn(ctx context.Context) error {
	var taken []netip.Addr
	for _, p := range h.pods {
		taken = append(taken, p.addresses...)
	}
	if err := h.outside.Listen(taken); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	return briefly(parallel(h.pods, func(p *pod) error {
		server, connected := h.outside.NameServerFor(p.addresses)
		if !connected {
			return nil
		}
		names := &agent.Names{Server: server, Inside: h.task.Outside.Names, Domains: h.task.Outside.Domains}
		_, err := p.agent.Call(ctx, agent.Request{Op: agent.Resolve, Names: names})
		return err
	}))
}

// dialPublished connects to the service that would publish a port. It adds no probes, which the client
// has not asked for.
func (h *projectHost) dialPublished(port uint16) (net.Conn, error) {
	dialer := net.Dialer{KeepAlive: -1}
	return dialer.DialContext(h.ctx, "tcp4", h.task.Outside.Published[port].Address)
}

// PublisherAt returns the process and the service to which a port of the engine's machine leads, or
// nothing for any other address. The driver looks for this method.
func (h *projectHost) PublisherAt(address netip.AddrPort) (process, service string) {
	if !h.outside.IsPublished(address) {
		return "", ""
	}
	s := h.serviceOf(h.task.Outside.Published[address.Port()].Process)
	return s.Process, s.Service
}

// serviceAt names the service at an address, or all services that share its network namespace.
func (h *projectHost) serviceAt(address netip.Addr) string {
	owner, _ := h.ProcessAt(address)
	var names []string
	for _, s := range h.services {
		if owner != "" && s.Pod == owner {
			names = append(names, s.Service)
		}
	}
	return strings.Join(names, " or ")
}

// OutsideEffects returns a line for each call that the pattern of an effect selects. The driver looks for this method.
func (h *projectHost) OutsideEffects(calls services.CallPattern) []byte {
	return h.outside.Effects(calls)
}

// OutsideRefusals returns a sentence for each service and outside host whose calls get no answer.
func (h *projectHost) OutsideRefusals() []string { return h.outside.Refusals() }

// explainRefusals adds to an error what the stand-in knows of calls that it could not answer.
func (h *projectHost) explainRefusals(err error) error {
	refusals := h.outside.Refusals()
	if err == nil || len(refusals) == 0 {
		return err
	}
	return fmt.Errorf("%w\n  %s", err, strings.Join(refusals, "\n  "))
}
