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
	Name      string // of the process
	Address   netip.Addr
	Agent     *Client
	Abilities []Ability // of its report
}

// Network is all pods of a run. It turns a fault into what each agent has to do, whoever
// has made the namespaces. Targets, peers and sides of its faults are processes.
type Network []*Pod

// Effect is what a fault has changed.
type Effect struct {
	Links    [][2]string // a process, and the peer whose packets or connections were met; "": whoever
	Evidence string      // for people, one line
}

// Can says why the agents cannot carry a fault out, or "". Its target may be a selector:
// they all have one kernel.
func (n Network) Can(f faults.Fault) (why string) {
	request := requestOf(f, 0)
	for _, need := range request.Needs() {
		for _, p := range n {
			i := slices.IndexFunc(p.Abilities, func(a Ability) bool { return a.Name == need })
			switch {
			case i < 0:
				return "the agent says nothing of " + need
			case !p.Abilities[i].OK:
				return fmt.Sprintf("the kernel has no %s for network namespaces: %s", need, p.Abilities[i].Why)
			}
		}
	}
	return ""
}

// Impose begins a fault of the network, or the silence of a power loss. The seed draws
// the packets that it is on. The effect has the connections that were torn.
func (n Network) Impose(ctx context.Context, f faults.Fault, seed uint64) (Effect, error) {
	orders := n.orders(f, seed)
	if len(orders) == 0 {
		return Effect{}, errors.New("it is on no link of this run")
	}
	answers, err := give(ctx, orders)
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
		e.Evidence += fmt.Sprintf(", %d connections torn", torn)
	}
	return e, nil
}

// Look asks what has become of the packets so far.
func (n Network) Look(ctx context.Context, f faults.Fault) (Effect, error) {
	return n.ask(ctx, f, Counters)
}

// Lift ends a fault, and tells all that it has changed.
func (n Network) Lift(ctx context.Context, f faults.Fault) (Effect, error) {
	return n.ask(ctx, f, Lift)
}

// ask asks the agents that have the orders of a fault, which answer with their counters.
func (n Network) ask(ctx context.Context, f faults.Fault, op Op) (Effect, error) {
	orders := n.orders(f, 0)
	for i := range orders {
		orders[i].request = Request{Op: op, Ref: orders[i].request.Ref}
	}
	answers, err := give(ctx, orders)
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
			all = all.And(hits)
		}
	}
	e.Evidence = "agents: " + all.Words()
	return e, nil
}

// order is a request to the agent of one pod, about one peer: so its counters tell what
// a fault has changed on each link.
type order struct {
	pod     *Pod
	peer    string // "": whoever it is
	request Request
}

func (o order) link() [2]string { return [2]string{o.pod.Name, o.peer} }

// requestOf is what a fault asks of an agent, without its peers.
func requestOf(f faults.Fault, seed uint64) Request {
	switch f.Kind {
	case faults.PowerLoss:
		return Request{Op: Silence}
	case faults.Reset:
		return Request{Op: Reset}
	case faults.HalfOpen:
		return Request{Op: HalfOpen}
	case faults.Refuse:
		return Request{Op: Refuse}
	}
	if s, shapes := ShapingOf(f, seed); shapes {
		return Request{Op: Shape, Shaping: &s}
	}
	return Request{Op: Block}
}

// orders translates a fault. An agent acts on what comes in, so every link is for the
// agent at its far end. What tears connections is for the target's agent alone.
func (n Network) orders(f faults.Fault, seed uint64) (list []order) {
	template, first := requestOf(f, seed), f.Ref<<8 // each peer has a ref of its own
	for _, to := range n {
		if template.Op != Block && template.Op != Shape && to.Name != f.Target {
			continue
		}
		if template.Op == Silence {
			return []order{{to, "", Request{Op: Silence, Ref: first}}}
		}
		for i, from := range n {
			if !f.Hits(from.Name, to.Name) {
				continue
			}
			r := template
			r.Peers = []netip.Addr{from.Address}
			if r.Op.Imposes() {
				r.Ref = first + i
			}
			list = append(list, order{to, from.Name, r})
		}
	}
	return list
}

// give sends orders to their agents, all at once, and returns an answer for each.
func give(ctx context.Context, orders []order) ([]Answer, error) {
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
