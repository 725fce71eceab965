//go:build linux

package server

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"pestle/faults/agent"
	"pestle/faults/internal/rules"
	"pestle/faults/internal/sockets"
	"pestle/history/random"
)

// server holds the active faults of one network namespace. It is used by a single
// goroutine.
type server struct {
	network   rules.Network
	abilities []agent.Ability
	table     *rules.Table // nil if nftables is unavailable
	pump      *pump        // nil if the netfilter queue is unavailable
	pumpErr   error        // why pump is nil
	lookups   *lookups     // nil until a Resolve request

	parts  []rules.Part  // active faults, sorted by Ref
	resets map[int]int64 // number of connections reset, by fault number
}

// open returns a server with no active faults. Missing kernel features are only recorded,
// and are not an error.
func open(options Options) (*server, error) {
	address, err := podAddress(options.Subnet)
	if err != nil {
		return nil, err
	}
	s := &server{
		network: rules.Network{Subnet: options.Subnet, Gateway: options.Gateway, Own: address},
		resets:  make(map[int]int64),
	}
	if err := s.network.Validate(); err != nil {
		return nil, err
	}
	raw, rawErr := openRaw()
	if s.pump, s.pumpErr = openPump(raw); s.pumpErr != nil && rawErr == nil {
		s.pumpErr = errors.Join(s.pumpErr, unix.Close(raw))
	}
	s.abilities = s.probe()
	if s.require(agent.NFT) == nil {
		way, _ := rules.ProbeQueue() // s.abilities already records any error
		if s.table, err = rules.Open(s.network, way); err != nil {
			return nil, errors.Join(err, s.close())
		}
	}
	return s, nil
}

// close heals all faults and releases the table and the queue.
func (s *server) close() error {
	var err error
	if s.pump != nil {
		for _, p := range s.parts {
			s.pump.heal(p.Ref)
		}
	}
	if s.table != nil {
		err = s.table.Close()
	}
	if s.pump != nil {
		err = errors.Join(err, s.pump.close())
	}
	if s.lookups != nil {
		err = errors.Join(err, s.lookups.close())
	}
	return err
}

// require returns an error if any of the named kernel features is missing.
func (s *server) require(needs ...string) error {
	for _, a := range s.abilities {
		if slices.Contains(needs, a.Name) && !a.OK {
			return fmt.Errorf("the fault requires %s, which is not available: %s", a.Name, a.Why)
		}
	}
	return nil
}

// execute runs a validated request and fills in the response. It does not handle relayed
// HTTP requests (Control).
func (s *server) execute(r agent.Request, a *agent.Answer) (err error) {
	if err := s.require(r.Needs()...); err != nil {
		return err
	}
	switch r.Op {
	case agent.Reset:
		a.Torn, err = s.resetConnections(r.Peers)
	case agent.Lift:
		a.Counters, err = s.heal(r.Ref)
	case agent.Counters:
		a.Counters, err = s.counters()
	case agent.Resolve:
		err = s.resolve(*r.Names)
	case agent.Fence:
		err = s.table.Fence(r.Peers)
	case agent.Probe:
		a.Abilities = s.probe()
	default:
		a.Torn, err = s.inject(r)
	}
	return err
}

// inject starts the fault r under r.Ref and returns the number of connections that it
// reset. It replaces an active fault with the same Ref, which stays active on an error.
func (s *server) inject(r agent.Request) (torn int, err error) {
	part := rules.Part{Ref: r.Ref, Does: r.Op, Peers: r.Peers}
	if r.Op == agent.HalfOpen || r.Op == agent.Cut {
		if part.Connections, err = s.connections(r.Peers); err != nil {
			return 0, err
		}
		for draw := random.New(r.Seed); r.Count > 0 && len(part.Connections) > r.Count; {
			spared := int(draw.Below(int64(len(part.Connections))))
			part.Connections = slices.Delete(part.Connections, spared, spared+1)
		}
	}
	before := s.parts
	// If this replaces a traffic-shaping fault, leave that fault alone until the new rules
	// are in place. It then keeps its held packets and counters if they fail.
	replacesShaping := slices.ContainsFunc(before, func(p rules.Part) bool { return p.Ref == r.Ref && p.Does == agent.Shape })
	addsShaping := r.Op == agent.Shape && !replacesShaping
	if addsShaping {
		s.pump.inject(r.Ref, r.Peers, *r.Shaping) // configure the shaper before the rule sends packets to it
	}
	if err = s.set(append(s.without(r.Ref), part)); err == nil {
		switch r.Op {
		case agent.HalfOpen:
			torn, err = sockets.Destroy(part.Connections)
		case agent.Refuse:
			torn, err = s.resetConnections(r.Peers)
		}
		if err != nil {
			err = errors.Join(err, s.set(before))
		}
	}
	if err != nil {
		if addsShaping {
			s.pump.heal(r.Ref)
		}
		return 0, err
	}
	switch {
	case replacesShaping && r.Op == agent.Shape:
		s.pump.inject(r.Ref, r.Peers, *r.Shaping)
	case replacesShaping:
		s.pump.heal(r.Ref)
	}
	s.resets[r.Ref] = int64(torn)
	return torn, nil
}

func (s *server) heal(ref int) ([]agent.Hits, error) {
	all, err := s.counters()
	if err != nil {
		return nil, err
	}
	if s.pump != nil {
		s.pump.heal(ref) // release held packets before removing the rule, so that new packets do not overtake them
	}
	if err := s.set(s.without(ref)); err != nil {
		return nil, err
	}
	delete(s.resets, ref)
	return slices.DeleteFunc(all, func(h agent.Hits) bool { return h.Ref != ref }), nil
}

// set replaces the list of active faults and updates the firewall rules.
func (s *server) set(parts []rules.Part) error {
	slices.SortFunc(parts, func(a, b rules.Part) int { return cmp.Compare(a.Ref, b.Ref) })
	if s.table != nil {
		if err := s.table.Set(parts); err != nil {
			return err
		}
	}
	s.parts = parts
	return nil
}

func (s *server) without(ref int) []rules.Part {
	return slices.DeleteFunc(slices.Clone(s.parts), func(p rules.Part) bool { return p.Ref == ref })
}

// counters returns how much traffic each active fault has affected, sorted by fault number.
func (s *server) counters() ([]agent.Hits, error) {
	if len(s.parts) == 0 {
		return nil, nil
	}
	ofRules, err := s.table.Hits()
	if err != nil {
		return nil, err
	}
	var ofShaper []agent.Hits
	if s.pump != nil {
		ofShaper = s.pump.hits()
	}
	all := make([]agent.Hits, len(s.parts))
	for i, p := range s.parts {
		h := ofRules[p.Ref]
		if j := slices.IndexFunc(ofShaper, func(h agent.Hits) bool { return h.Ref == p.Ref }); j >= 0 {
			h = ofShaper[j]
		}
		h.Ref, h.Torn = p.Ref, s.resets[p.Ref]
		all[i] = h
	}
	return all, nil
}

// resetConnections resets every connection with the peers and returns how many there were.
func (s *server) resetConnections(peers []netip.Addr) (int, error) {
	connections, err := s.connections(peers)
	if err != nil {
		return 0, err
	}
	return sockets.Destroy(connections)
}

func (s *server) connections(peers []netip.Addr) ([]sockets.Connection, error) {
	return sockets.With(func(a netip.Addr) bool { return s.network.Covers(peers, a) })
}

// handlePumpFailure cleans up after the thread that reads the netfilter queue has exited
// unexpectedly. It removes all traffic-shaping faults and marks the queue as unavailable.
func (s *server) handlePumpFailure() error {
	err := fmt.Errorf("the netfilter queue for traffic shaping failed: %w", s.pump.err)
	s.pumpErr = errors.Join(err, s.pump.close())
	s.pump = nil
	parts := slices.DeleteFunc(slices.Clone(s.parts), func(p rules.Part) bool { return p.Does == agent.Shape })
	err = errors.Join(s.pumpErr, s.set(parts))
	for i := range s.abilities {
		if s.abilities[i].Name == agent.NFQueue {
			s.abilities[i] = ability(agent.NFQueue, s.pumpErr)
		}
	}
	return err
}
