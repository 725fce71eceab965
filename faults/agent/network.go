package agent

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"

	"pestle/faults"
)

// Pod is the network namespace of one process of a run, with the agent that owns it.
type Pod struct {
	Name      string // name of the process in this network namespace
	Address   netip.Addr
	Further   []netip.Addr // its addresses in other networks
	Agent     *Client
	Abilities []Ability // kernel features that the pod's agent reported
}

// Network is the set of all network namespaces of a run, one per process. It translates a
// fault into requests to the agent in each namespace. A fault must name its processes;
// targets such as "leader" must already be resolved.
type Network []*Pod

// Effect describes the traffic that a fault affected.
type Effect struct {
	Links    [][2]string // affected links, as (process, peer); an empty peer means any peer
	Evidence string      // one-line human-readable summary
	Received int64       // bytes that the fault has met on their way to its target
}

// Can returns why the agents cannot inject f, or "" if they can. All agents share one
// kernel, so f may still name a role such as "leader" instead of a process.
func (n Network) Can(f faults.Fault) (why string) {
	request := requestOf(f, 0)
	for _, need := range request.Needs() {
		for _, p := range n {
			i := slices.IndexFunc(p.Abilities, func(a Ability) bool { return a.Name == need })
			switch {
			case i < 0:
				return "the network agent did not report whether it supports " + need
			case !p.Abilities[i].OK:
				return fmt.Sprintf("the kernel has no %s for network namespaces: %s", need, p.Abilities[i].Why)
			}
		}
	}
	return ""
}

// Impose injects a network fault or, for a power loss, silences the target's network. seed
// determines which packets are affected. The returned Effect lists the links on which
// connections were reset.
func (n Network) Impose(ctx context.Context, f faults.Fault, seed uint64) (Effect, error) {
	orders := n.linkRequests(f, seed)
	if len(orders) == 0 {
		return Effect{}, errors.New("cannot inject the network fault: it matches no link between the processes of this run")
	}
	answers, err := sendAll(ctx, orders)
	if err != nil {
		return Effect{}, err
	}
	var e Effect
	torn := 0
	for i, a := range answers {
		if torn += a.Torn; a.Torn > 0 {
			e.Links = append(e.Links, orders[i].link())
		}
	}
	e.Evidence = fmt.Sprintf("agents: %s on %d links", answers[0].Op, len(answers))
	if torn > 0 {
		e.Evidence += fmt.Sprintf(", %d connections reset", torn)
	}
	return e, nil
}

// Look returns the effect that the active fault f has had so far.
func (n Network) Look(ctx context.Context, f faults.Fault) (Effect, error) {
	return n.collectHits(ctx, f, Counters)
}

// Lift heals f and returns its total effect.
func (n Network) Lift(ctx context.Context, f faults.Fault) (Effect, error) {
	return n.collectHits(ctx, f, Lift)
}

// collectHits sends the operation op to every agent involved in the fault f, and sums the
// packet counters that they return.
func (n Network) collectHits(ctx context.Context, f faults.Fault, op Op) (Effect, error) {
	orders := n.linkRequests(f, 0)
	for i := range orders {
		orders[i].request = Request{Op: op, Ref: orders[i].request.Ref}
	}
	answers, err := sendAll(ctx, orders)
	if err != nil {
		return Effect{}, err
	}
	var e Effect
	var all Hits
	for i, a := range answers {
		for _, hits := range a.Counters {
			if hits.Ref != orders[i].request.Ref {
				continue
			}
			if hits.Met(f.Kind) > 0 {
				e.Links = append(e.Links, orders[i].link())
			}
			if orders[i].pod.Name == f.Target {
				e.Received += hits.Bytes
			}
			all = all.And(hits)
		}
	}
	e.Evidence = "agents: " + all.Words()
	return e, nil
}

// linkRequest is a request to one process's network agent about a single peer. One request
// per peer gives separate counters for each link.
type linkRequest struct {
	pod     *Pod
	peer    string // name of the peer process; "" means all peers
	request Request
}

func (o linkRequest) link() [2]string { return [2]string{o.pod.Name, o.peer} }

// requestOf returns the agent request that injects f, with Ref and Peers unset.
func requestOf(f faults.Fault, seed uint64) Request {
	switch f.Kind {
	case faults.PowerLoss:
		return Request{Op: Silence}
	case faults.Reset:
		return Request{Op: Reset}
	case faults.HalfOpen:
		return Request{Op: HalfOpen}
	case faults.CutConnection:
		return Request{Op: Cut, Count: int(f.Count), Seed: seed}
	case faults.Refuse:
		return Request{Op: Refuse}
	}
	if s, shapes := ShapingOf(f, seed); shapes {
		return Request{Op: Shape, Shaping: &s}
	}
	return Request{Op: Block}
}

// linkRequests translates f into one request per affected link. Agents act on incoming
// packets, so each request goes to the receiving end of its link. Requests that reset
// connections go only to the target's agent.
func (n Network) linkRequests(f faults.Fault, seed uint64) (list []linkRequest) {
	template, first := requestOf(f, seed), f.Ref<<8 // the low byte makes the ID unique for each peer
	for _, to := range n {
		if template.Op != Block && template.Op != Shape && to.Name != f.Target {
			continue
		}
		if template.Op == Silence {
			return []linkRequest{{to, "", Request{Op: Silence, Ref: first}}}
		}
		for i, from := range n {
			if !f.Hits(from.Name, to.Name) {
				continue
			}
			r := template
			r.Peers = append([]netip.Addr{from.Address}, from.Further...)
			if r.Op.Imposes() {
				r.Ref = first + i
			}
			list = append(list, linkRequest{to, from.Name, r})
		}
	}
	return list
}

// sendAll sends the requests to their agents concurrently and returns the responses in the
// same order.
func sendAll(ctx context.Context, orders []linkRequest) ([]Answer, error) {
	answers, errs := make([]Answer, len(orders)), make([]error, len(orders))
	var all sync.WaitGroup
	for i, o := range orders {
		all.Go(func() {
			var err error
			if answers[i], err = o.pod.Agent.Call(ctx, o.request); err != nil {
				errs[i] = fmt.Errorf("pod of %s: %w", o.pod.Name, err)
			}
		})
	}
	all.Wait()
	return answers, errors.Join(errs...)
}
