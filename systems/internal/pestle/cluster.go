package pestle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"pestle/history"
	"pestle/internal/brokerapi"
	"pestle/systems"
	"pestle/systems/internal/nsq"
	"pestle/systems/internal/web"
)

// nodeStats is one node's response to /stats.
type nodeStats struct {
	node  systems.Node
	stats nsq.Stats
}

// Survey implements systems.System. It polls all nodes concurrently, and waits for
// unresponsive nodes only until ctx is done.
func (s System) Survey(ctx context.Context, nodes []systems.Node, topic string) history.Survey {
	answers := make(chan *nodeStats, len(nodes))
	for _, n := range nodes {
		go func() {
			stats, err := nsq.Statistics(ctx, n, topic)
			if err != nil {
				answers <- nil
				return
			}
			answers <- &nodeStats{n, stats}
		}()
	}
	var list []*nodeStats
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
	size := s.resized.size(s.Size())
	found := summary(list, size, topic)
	found.Apart = apart
	caughtUp := s.applied.reached(list, size)
	for _, n := range nodes {
		if apart[n.Name] == "" && !slices.Contains(caughtUp, n.Name) {
			found.Behind = append(found.Behind, n.Name)
		}
	}
	return found
}

// watermark holds the highest applied index of each Raft group at an earlier status poll.
// Nodes are compared with it rather than with each other, because they respond at different
// times.
type watermark struct {
	mu      sync.Mutex
	applied map[uint32]uint64
}

// reached returns the names of the nodes that have applied, in every Raft group, the
// highest index seen at an earlier poll. It then saves this poll's highest indexes, but
// only if a majority responded, because a minority might consist entirely of lagging nodes.
func (m *watermark) reached(list []*nodeStats, size int) (names []string) {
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

// summary finds the leaders of the topic and of the metadata group. It takes the backlog
// from the topic's leader, the only node that knows which messages are in flight.
func summary(list []*nodeStats, size int, topic string) (s history.Survey) {
	lead := findLeader(list, size, func(a *nsq.Stats) (leads bool, term uint64) {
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
	if lead := findLeader(list, size, func(a *nsq.Stats) (bool, uint64) { return role(a, 0) }); lead != nil {
		s.Metadata = lead.node.Name
	}
	return s
}

func role(a *nsq.Stats, group uint32) (leads bool, term uint64) {
	for _, g := range a.Groups {
		if g.Group == group {
			return g.Role == brokerapi.RoleLeader, g.Term
		}
	}
	return false, 0
}

// findLeader returns the response of a group's leader, or nil if the leader is unknown.
// role extracts a node's role and term in that group. A partitioned or paused node may be a
// stale leader, so findLeader requires a majority of responses and accepts only a leader in
// the highest term. The node of a one-node cluster is always the leader.
func findLeader(list []*nodeStats, size int, role func(*nsq.Stats) (leads bool, term uint64)) (lead *nodeStats) {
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

// Operate implements systems.Operated. It adds the verbs "drain", which keeps a broker from
// leading, and "serve", which undoes that. For these verbs, channel is the broker's name.
func (s System) Operate(ctx context.Context, n systems.Node, verb, topic, channel string) error {
	if verb != "drain" && verb != "serve" {
		return s.System.Operate(ctx, n, verb, topic, channel)
	}
	return web.Post(ctx, n, "/cluster/drain", map[string]string{
		"node": strings.TrimPrefix(channel, "broker-"), "undo": strconv.FormatBool(verb == "serve"),
	})
}

// joinPollInterval is how often Replace checks whether the new node has joined.
const joinPollInterval = 100 * time.Millisecond

// Replace implements systems.System.
func (System) Replace(ctx context.Context, others []systems.Node, old, spare systems.Node) error {
	last := errors.New("no node was available to receive the replace request")
	for turn, asked := 0, false; ; turn++ {
		if !asked && len(others) > 0 {
			last = web.Post(ctx, others[turn%len(others)], "/cluster/replace", map[string]string{
				"node": strconv.Itoa(old.Number), "new": strconv.Itoa(spare.Number), "address": spare.Peer,
			})
			asked = last == nil
		} else if replacementDone(pollMembership(ctx, append(others, spare)), uint64(old.Number), uint64(spare.Number)) {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s has not replaced %s: %w", spare.Name, old.Name, cmp.Or(last, ctx.Err()))
		case <-time.After(joinPollInterval):
		}
	}
}

// pollMembership returns the membership reported by each node that responds.
func pollMembership(ctx context.Context, nodes []systems.Node) []brokerapi.ClusterStatus {
	var list []brokerapi.ClusterStatus
	for _, n := range nodes {
		var m brokerapi.ClusterStatus
		if err := web.Get(ctx, n, "/cluster", nil, &m); err == nil {
			list = append(list, m)
		}
	}
	return list
}

// replacementDone reports whether every group has a leader that lists the spare node
// as a voter and does not list the old node.
func replacementDone(list []brokerapi.ClusterStatus, old, spare uint64) bool {
	highest, done := map[uint32]uint64{}, map[uint32]bool{}
	for _, m := range list {
		for _, g := range m.Groups {
			if g.Term > highest[g.Group] {
				highest[g.Group], done[g.Group] = g.Term, false
			}
			if g.Role != brokerapi.RoleLeader || g.Term < highest[g.Group] {
				continue
			}
			voter, out := m.Node == spare, true
			for _, p := range g.Peers {
				voter = voter || p.Node == spare && !p.Learner
				out = out && p.Node != old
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
