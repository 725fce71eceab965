package adminui

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"pestle/internal/brokerapi"
)

// Every node of a cluster reports every topic, so their figures cannot be added up. The figures
// of a partition come from its leader, which alone knows what is in flight or deferred. Only
// what happens on one node (connections, requeues and timeouts) is summed. Separate clusters
// are then added to each other.

// figures are the counts of a channel, or their sums over several channels.
type figures struct {
	Depth       int64 `json:"depth"` // waiting messages; for a topic, this includes Held
	InFlight    int64 `json:"in_flight"`
	Deferred    int64 `json:"deferred"`
	Messages    int64 `json:"message_count"` // received by the channels
	Requeued    int64 `json:"requeued"`
	TimedOut    int64 `json:"timed_out"`
	Expired     int64 `json:"expired"`
	DeadLetters int64 `json:"dead_letters"`
	DeadWaiting int64 `json:"dead_waiting"` // dead letters that still need attention
	DeadAtMost  bool  `json:"dead_at_most"` // DeadWaiting is only an upper bound
	Redriven    int64 `json:"redriven"`
	Retrying    int64 `json:"retrying"`
	Consumers   int64 `json:"consumers"`
	OldestAge   int64 `json:"oldest_age_ms"`
}

func (f *figures) add(x figures) {
	f.Depth += x.Depth
	f.InFlight += x.InFlight
	f.Deferred += x.Deferred
	f.Messages += x.Messages
	f.Requeued += x.Requeued
	f.TimedOut += x.TimedOut
	f.Expired += x.Expired
	f.DeadLetters += x.DeadLetters
	f.DeadWaiting += x.DeadWaiting
	f.DeadAtMost = f.DeadAtMost || x.DeadAtMost
	f.Redriven += x.Redriven
	f.Retrying += x.Retrying
	f.Consumers += x.Consumers
	f.OldestAge = max(f.OldestAge, x.OldestAge)
}

// volume are the counts of a topic, or their sums over several topics.
type volume struct {
	figures
	Held      int64 `json:"held"` // messages that have reached no channel
	Published int64 `json:"published"`
	Bytes     int64 `json:"published_bytes"`
	Stored    int64 `json:"stored_bytes"`
}

func (v *volume) add(x volume) {
	v.figures.add(x.figures)
	v.Held += x.Held
	v.Published += x.Published
	v.Bytes += x.Bytes
	v.Stored += x.Stored
}

type topic struct {
	volume
	Name       string       `json:"name"`
	Paused     bool         `json:"paused"`
	Exact      bool         `json:"exact"`  // the leader of every partition has answered
	Via        string       `json:"via"`    // the node to ask for messages and settings
	Pestle     bool         `json:"pestle"` // that node is not an nsqd
	Copies     int          `json:"copies"` // the number of separate clusters that have the topic
	Channels   []*channel   `json:"channels"`
	Partitions []*partition `json:"partitions"` // in the cluster of Via
	Hosts      []*host      `json:"hosts"`

	Deduplication *brokerapi.Deduplication `json:"deduplication,omitempty"`
}

// client is a consumer's connection, with where it is connected.
type client struct {
	brokerapi.Connection
	Node    string `json:"node"`
	Topic   string `json:"topic"`
	Channel string `json:"channel"`
}

type channel struct {
	figures
	Name    string          `json:"name"`
	Paused  bool            `json:"paused"`
	Policy  json.RawMessage `json:"policy,omitempty"`
	Clients []client        `json:"clients"`
	Hosts   []*host         `json:"hosts"`

	DeadShares []deadShare `json:"dead_shares,omitempty"` // its dead letters, by the topic that may hold them
	Denial     string      `json:"denial,omitempty"`      // why the visitor may not change it
}

// host is one node's share of a topic or channel: the partitions that it leads, and the
// consumers that are connected to it.
type host struct {
	volume
	Node    string `json:"node"`
	Leads   int    `json:"leads"`
	Latency any    `json:"latency,omitempty"`
}

func newHost(n *node, l brokerapi.Latency) *host {
	h := &host{Node: n.key}
	if len(l.Percentiles) > 0 {
		h.Latency = l.Percentiles
	}
	return h
}

type partition struct {
	volume
	Number   int               `json:"number"`
	Group    uint32            `json:"group"`
	Leader   string            `json:"leader"` // empty if none is known
	Exact    bool              `json:"exact"`
	Channels map[string]*share `json:"channels"`
}

// share is a channel on one partition.
type share struct {
	Depth      int64  `json:"depth"`
	InFlight   int64  `json:"in_flight"`
	Deferred   int64  `json:"deferred"`
	Owner      string `json:"owner,omitempty"` // the node of the consumer that owns the partition
	Connection uint64 `json:"connection,omitempty"`
}

// authority is the node that knows most about a group, and its view of the group.
type authority struct {
	node *node
	brokerapi.GroupStatus
}

func (a authority) leads() bool { return a.Role == brokerapi.RoleLeader }

// authorityOn returns the leader of a group, or the most advanced node if no leader has
// answered. A leader that has been replaced without noticing it does not count.
func (c *cluster) authorityOn(number uint32) (best authority) {
	if c.status == nil {
		return authority{c.entry, brokerapi.GroupStatus{Role: brokerapi.RoleLeader}}
	}
	rank := func(a authority) []uint64 {
		switch {
		case a.leads():
			return []uint64{a.Term, 1, a.Applied}
		case a.Lead != 0:
			return []uint64{a.Term, 0, a.Applied}
		}
		return []uint64{0, 0, a.Applied}
	}
	for _, n := range c.answered() {
		if a := (authority{n, brokerapi.FindGroup(n.stats.Groups, number)}); best.node == nil || slices.Compare(rank(a), rank(best)) > 0 {
			best = a
		}
	}
	return best
}

// answered returns the nodes whose statistics are known.
func (c *cluster) answered() []*node {
	return slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return n.stats == nil })
}

// topics returns the topics of all clusters, sorted by name.
func (f *fleet) topics() []*topic {
	byName := map[string]*topic{}
	for _, c := range f.clusters {
		for _, t := range c.topics() {
			if first := byName[t.Name]; first != nil {
				first.absorb(t)
			} else {
				byName[t.Name] = t
			}
		}
	}
	list := slices.SortedFunc(maps.Values(byName), func(a, b *topic) int { return cmp.Compare(a.Name, b.Name) })
	for _, t := range list {
		slices.SortFunc(t.Channels, func(a, b *channel) int { return cmp.Compare(a.Name, b.Name) })
	}
	return list
}

// absorb adds the topic of the same name in another cluster.
func (t *topic) absorb(other *topic) {
	t.add(other.volume)
	t.Paused, t.Exact, t.Copies = t.Paused || other.Paused, t.Exact && other.Exact, t.Copies+other.Copies
	t.Hosts = append(t.Hosts, other.Hosts...)
	if other.Pestle && !t.Pestle {
		t.Via, t.Pestle, t.Partitions = other.Via, true, other.Partitions
	}
	for _, x := range other.Channels {
		ch := t.channel(x.Name)
		if ch == nil {
			t.Channels = append(t.Channels, x)
			continue
		}
		ch.add(x.figures)
		ch.Paused, ch.Clients, ch.Hosts = ch.Paused || x.Paused, append(ch.Clients, x.Clients...), append(ch.Hosts, x.Hosts...)
		if t.Via == other.Via {
			ch.Policy = x.Policy
		}
	}
}

// channel returns the channel with a name, or nil.
func (t *topic) channel(name string) *channel {
	return find(t.Channels, func(ch *channel) bool { return ch.Name == name })
}

// merger merges the statistics of one cluster's nodes.
type merger struct {
	*cluster
	base        *node // its list of topics and channels is used
	reporters   []*node
	reports     map[*node]map[string]*brokerapi.Topic
	authorities map[uint32]authority
}

func (c *cluster) topics() (list []*topic) {
	m := merger{cluster: c, reporters: c.answered(), reports: map[*node]map[string]*brokerapi.Topic{}, authorities: map[uint32]authority{}}
	if len(m.reporters) == 0 {
		return nil
	}
	for _, n := range m.reporters {
		m.reports[n] = make(map[string]*brokerapi.Topic, len(n.stats.Topics))
		for i := range n.stats.Topics {
			m.reports[n][n.stats.Topics[i].Name] = &n.stats.Topics[i]
		}
	}
	// The node that serves the UI has left out what the visitor may not see.
	if m.base = c.entry; m.base.address != local {
		m.base = m.authority(brokerapi.MetadataGroup).node
	}
	for i := range m.base.stats.Topics {
		list = append(list, m.mergeTopic(&m.base.stats.Topics[i]))
	}
	c.countDeadLetters(list)
	return list
}

func (m *merger) authority(group uint32) authority {
	a, known := m.authorities[group]
	if !known {
		a = m.authorityOn(group)
		m.authorities[group] = a
	}
	return a
}

// draft is a topic that is being merged.
type draft struct {
	*topic
	channels map[string]*channel
}

func (m *merger) mergeTopic(base *brokerapi.Topic) *topic {
	best, via := base, m.base
	if a := m.authority(base.Group); m.reports[a.node][base.Name] != nil {
		best, via = m.reports[a.node][base.Name], a.node
	}
	t := draft{channels: map[string]*channel{}, topic: &topic{
		Name: base.Name, Paused: best.Paused, Exact: true, Via: via.key, Pestle: m.status != nil, Copies: 1, Channels: []*channel{},
	}}
	t.Stored, t.Deduplication = best.StoredBytes, best.Deduplication
	for _, x := range base.Channels {
		ch := &channel{Name: x.Name, Policy: x.Policy, Clients: []client{}}
		t.Channels, t.channels[x.Name] = append(t.Channels, ch), ch
	}
	for _, report := range []*brokerapi.Topic{base, best} { // base stands in for a channel that best lacks
		for _, x := range report.Channels {
			if ch := t.channels[x.Name]; ch != nil {
				ch.Paused = x.Paused
				ch.figures = figures{Messages: x.MessageCount, Expired: x.Expired, DeadLetters: x.DeadLetters, Redriven: x.Redriven, Retrying: x.Retrying, OldestAge: x.OldestAge}
			}
		}
	}
	for _, n := range m.reporters {
		if report := m.reports[n][t.Name]; report != nil {
			t.addNode(n, report)
		}
	}
	for number, p := range base.AllPartitions() {
		t.addPartition(m, number, p)
	}
	for _, ch := range t.Channels {
		t.figures.add(ch.figures)
	}
	return t.topic
}

// addNode adds what only one node knows.
func (t draft) addNode(n *node, report *brokerapi.Topic) {
	total := newHost(n, report.Latency)
	t.Hosts = append(t.Hosts, total)
	for _, x := range report.Channels {
		ch := t.channels[x.Name]
		if ch == nil {
			continue
		}
		h := newHost(n, x.Latency)
		h.figures = figures{Requeued: x.RequeueCount, TimedOut: x.TimeoutCount, Consumers: int64(x.ClientCount)}
		ch.add(h.figures)
		total.figures.add(h.figures)
		ch.Hosts = append(ch.Hosts, h)
		for _, c := range x.Clients {
			ch.Clients = append(ch.Clients, client{c, n.key, t.Name, ch.Name})
		}
	}
}

// addPartition adds a partition as its leader reports it. stats is the base node's report.
func (t draft) addPartition(m *merger, number int, stats brokerapi.Partition) {
	a := m.authority(stats.Group)
	p := &partition{Number: number, Group: stats.Group, Channels: map[string]*share{}}
	if leader := m.node(a.Lead); leader != nil {
		p.Leader = leader.key
	}
	if report := m.reports[a.node][t.Name]; report != nil && number < len(report.AllPartitions()) {
		stats, p.Exact = report.AllPartitions()[number], a.leads()
	}
	p.volume = volume{figures: figures{Depth: stats.Depth}, Held: stats.Depth, Published: stats.MessageCount, Bytes: stats.MessageBytes}
	t.add(p.volume)
	leads := func(h *host) bool { return h.Node == p.Leader }
	for _, x := range stats.Channels {
		ch := t.channels[x.Name]
		if ch == nil {
			continue
		}
		s := &share{Depth: x.Depth, InFlight: x.InFlight, Deferred: x.Deferred}
		if x.Owner != nil && m.node(x.Owner.Node) != nil {
			s.Owner, s.Connection = m.node(x.Owner.Node).key, x.Owner.Connection
		}
		p.Channels[x.Name] = s
		unfinished := figures{Depth: x.Depth, InFlight: x.InFlight, Deferred: x.Deferred}
		ch.add(unfinished)
		p.figures.add(unfinished)
		if h := find(ch.Hosts, leads); h != nil {
			h.figures.add(unfinished)
			h.Leads++
		}
	}
	if h := find(t.Hosts, leads); h != nil {
		h.add(p.volume)
		h.Leads++
	}
	t.Exact, t.Partitions = t.Exact && p.Exact, append(t.Partitions, p)
}
