package pestle

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"pestle/history"
	"pestle/systems"
	"pestle/systems/internal/web"
	"pestle/systems/nsq"
)

// said is what a node answered.
type said struct {
	node  systems.Node
	stats nsq.Stats
}

// Survey implements systems.System. Nobody waits for a node that says nothing
// longer than ctx allows.
func (s System) Survey(ctx context.Context, nodes []systems.Node, topic string) history.Survey {
	answers := make(chan *said, len(nodes))
	for _, n := range nodes {
		go func() {
			stats, err := nsq.Statistics(ctx, n, topic)
			if err != nil {
				answers <- nil
				return
			}
			answers <- &said{n, stats}
		}()
	}
	var list []*said
	apart := map[string]string{}
	for range nodes {
		switch a := <-answers; {
		case a == nil:
		case strings.TrimSpace(a.stats.Quarantine) != "":
			apart[a.node.Name] = strings.TrimSpace(a.stats.Quarantine)
		default:
			list = append(list, a)
		}
	}
	found := summary(list, s.Size(), topic)
	found.Apart = apart
	level := s.applied.reached(list, s.Size())
	for _, n := range nodes {
		if apart[n.Name] == "" && !slices.Contains(level, n.Name) {
			found.Behind = append(found.Behind, n.Name)
		}
	}
	return found
}

// mark is the most that any node had applied of each group at an earlier survey. Nodes
// are held to that, and not to each other: they do not answer at the same moment.
type mark struct {
	mu      sync.Mutex
	applied map[uint32]uint64
}

// reached names the nodes that have applied as much as the mark, and moves it on if a
// majority has answered: a minority may be just those that are behind.
func (m *mark) reached(list []*said, size int) (names []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	next := map[uint32]uint64{}
	for _, a := range list {
		has := map[uint32]uint64{}
		for _, g := range a.stats.Groups {
			has[g.Group], next[g.Group] = g.Applied, max(next[g.Group], g.Applied)
		}
		lacks := false
		for group, applied := range m.applied {
			lacks = lacks || has[group] < applied
		}
		if !lacks {
			names = append(names, a.node.Name)
		}
	}
	if len(list) > size/2 {
		m.applied = next
	}
	return names
}

// summary tells who leads, and what that node says of the topic: only it knows
// what is in flight.
func summary(list []*said, size int, topic string) (s history.Survey) {
	lead := leading(list, size, func(a *nsq.Stats) (leads bool, term uint64) {
		for _, t := range a.Topics {
			if t.Name == topic {
				_, term := role(a, t.Group)
				return t.Leads, term
			}
		}
		return false, 0
	})
	if lead != nil {
		s.Leader, s.Left = lead.node.Name, lead.stats.Left(topic)
	}
	if lead := leading(list, size, func(a *nsq.Stats) (bool, uint64) { return role(a, 0) }); lead != nil {
		s.Metadata = lead.node.Name
	}
	return s
}

func role(a *nsq.Stats, group uint32) (leads bool, term uint64) {
	for _, g := range a.Groups {
		if g.Group == group {
			return g.Role == "leader", g.Term
		}
	}
	return false, 0
}

// leading returns the answer of the node that leads a group, of which role tells
// what an answer says; nil: none is known to. One that was cut off or paused may
// still believe that it leads: the highest term is right, and of any majority one
// knows it. A node alone leads, whatever it says.
func leading(list []*said, size int, role func(*nsq.Stats) (leads bool, term uint64)) (lead *said) {
	if size == 1 && len(list) == 1 {
		return list[0]
	}
	if len(list) <= size/2 {
		return nil
	}
	var highest uint64
	for _, a := range list {
		leads, term := role(&a.stats)
		if term > highest {
			lead, highest = nil, term
		}
		if leads && term == highest {
			lead = a
		}
	}
	return lead
}

// Operate implements systems.Operated. A broker can be kept from leading, too: drain and
// serve take its name for that of a channel.
func (s System) Operate(ctx context.Context, n systems.Node, verb, topic, channel string) error {
	if verb != "drain" && verb != "serve" {
		return s.System.Operate(ctx, n, verb, topic, channel)
	}
	return web.Post(ctx, n, "/cluster/drain", map[string]string{
		"node": strings.TrimPrefix(channel, "broker-"), "undo": strconv.FormatBool(verb == "serve"),
	})
}

// joinEvery is how often the others are asked whether a new node has joined.
const joinEvery = 100 * time.Millisecond

// Replace implements systems.System.
func (System) Replace(ctx context.Context, others []systems.Node, gone, come systems.Node) error {
	last := fmt.Errorf("no node was asked")
	for turn, asked := 0, false; ; turn++ {
		if !asked && len(others) > 0 {
			last = web.Post(ctx, others[turn%len(others)], "/cluster/replace", map[string]string{
				"node": strconv.Itoa(gone.Number), "new": strconv.Itoa(come.Number), "address": come.Peer,
			})
			asked = last == nil
		} else if taken(lookAt(ctx, append(others, come)), uint64(gone.Number), uint64(come.Number)) {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s has not taken the place of %s; what became of asking for it: %w", come.Name, gone.Name, last)
		case <-time.After(joinEvery):
		}
	}
}

// membership is the part of GET /cluster that tells who is in which group.
type membership struct {
	Node   uint64 `json:"node"` // that was asked
	Groups []struct {
		Group uint32 `json:"group"`
		Role  string `json:"role"`
		Term  uint64 `json:"term"`
		Peers []struct {
			Node    uint64 `json:"node"`
			Learner bool   `json:"learner"`
		} `json:"peers"` // the others, as the group's leader knows them
	} `json:"groups"`
}

// lookAt collects what those nodes say that answer.
func lookAt(ctx context.Context, nodes []systems.Node) []membership {
	var list []membership
	for _, n := range nodes {
		var m membership
		if err := web.Get(ctx, n, "/cluster", nil, &m); err == nil {
			list = append(list, m)
		}
	}
	return list
}

// taken tells whether every group has a leader that counts the node come as a
// voter and gone not at all.
func taken(list []membership, gone, come uint64) bool {
	highest, done := map[uint32]uint64{}, map[uint32]bool{}
	for _, m := range list {
		for _, g := range m.Groups {
			if g.Term > highest[g.Group] {
				highest[g.Group], done[g.Group] = g.Term, false
			}
			if g.Role != "leader" || g.Term < highest[g.Group] {
				continue
			}
			voter, out := m.Node == come, true
			for _, p := range g.Peers {
				voter = voter || p.Node == come && !p.Learner
				out = out && p.Node != gone
			}
			done[g.Group] = voter && out
		}
	}
	for group := range highest {
		if !done[group] {
			return false
		}
	}
	return len(highest) > 0
}
