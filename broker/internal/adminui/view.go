package adminui

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"pestle/internal/brokerapi"
)

// pageSize is the number of topics in one response.
const pageSize = 50

// noTopic is an invalid name, with which GET /stats lists no topics.
const noTopic = "*"

// view is the response to GET api/view, from which every page is drawn.
type view struct {
	Time     int64         `json:"time"`    // in ms since the Unix epoch
	Sources  string        `json:"sources"` // changes when totals stop being comparable with earlier ones
	Identity identity      `json:"identity"`
	Denials  denials       `json:"denials"`
	Lookupds bool          `json:"lookupds"` // directories are configured
	Warnings []string      `json:"warnings"`
	Nodes    []nodeView    `json:"nodes"`
	Clusters []clusterView `json:"clusters"`

	Totals   volume `json:"totals"`
	Topics   int    `json:"topic_count"`
	Channels int    `json:"channel_count"`
	Exact    bool   `json:"exact"`

	Rows    []topicRow `json:"rows"`    // one page of the topics that match
	Matches int        `json:"matches"` // the number of topics that match
	Offset  int        `json:"offset"`

	Topic     *topic                 `json:"topic,omitempty"`     // with the parameter "topic", if it exists
	Consumers []client               `json:"consumers,omitempty"` // with the parameter "node"
	Producers []brokerapi.Connection `json:"producers,omitempty"`

	Connections *connections `json:"connections,omitempty"` // with the parameter "connections"
}

type topicRow struct {
	volume
	Name           string `json:"name"`
	Paused         bool   `json:"paused"`
	Channels       int    `json:"channels"`
	PausedChannels int    `json:"paused_channels"`
	Partitions     int    `json:"partitions"`
}

type nodeView struct {
	Key     string `json:"key"`
	ID      uint64 `json:"id,string"`
	Name    string `json:"name"`
	Cluster int    `json:"cluster"` // index in view.Clusters; -1 if it is in none
	Pestle  bool   `json:"pestle"`
	Local   bool   `json:"local"` // it serves this page
	// State is "up" if it has answered, "unreachable" if only the other nodes hear from it, and
	// otherwise "down".
	State    string `json:"state"`
	Problem  string `json:"problem"` // why it has not answered, or is not healthy
	Busy     bool   `json:"busy"`
	Draining bool   `json:"draining"`
	Joining  bool   `json:"joining"`

	TCPAddress   string            `json:"tcp_address"`
	PeerAddress  string            `json:"peer_address"`
	Version      string            `json:"version"`
	StartTime    int64             `json:"start_time"`
	JournalBytes int64             `json:"journal_bytes"`
	NeededBytes  int64             `json:"needed_bytes"`
	DiskFree     *int64            `json:"disk_free_bytes"` // nil if it is unknown
	DiskTotal    int64             `json:"disk_total_bytes"`
	Consumers    int64             `json:"consumers"`
	Topics       int               `json:"topics"` // those of which it leads a partition
	Memory       *brokerapi.Memory `json:"memory,omitempty"`
}

type clusterView struct {
	Via    string      `json:"via"` // the node that receives its changes
	Number int         `json:"number"`
	Level  int         `json:"level"`
	Groups []groupView `json:"groups"`
}

type groupView struct {
	Name     string        `json:"name"`
	State    string        `json:"state"`
	Leader   string        `json:"leader"`
	Term     uint64        `json:"term"`
	Commit   uint64        `json:"commit"`
	Replicas []replicaView `json:"replicas"` // empty unless the leader has answered
}

type replicaView struct {
	Node    string  `json:"node"`
	Lag     *uint64 `json:"lag"` // log entries that it lacks; nil if it has never answered this leader
	Active  bool    `json:"active"`
	Learner bool    `json:"learner"`
}

// statsQuery returns the parameters of GET /stats for a topic, or for all topics. Clients are
// listed only for one topic or one node, because there may be very many.
func statsQuery(topic, nodeKey string) func(*node) brokerapi.StatsQuery {
	return func(n *node) brokerapi.StatsQuery {
		return brokerapi.StatsQuery{Topic: topic, Clients: topic != "" && topic != noTopic || n.key == nodeKey, Memory: n.key == nodeKey}
	}
}

// view handles GET api/view. The parameter "topic", "node" or "connections" asks for details, and
// "brief" for no topics at all. "q", "only", "sort" and "offset" select the rows.
func (v *visit) view() (any, error) {
	query := v.request.URL.Query()
	out := &view{Time: time.Now().UnixMilli(), Lookupds: len(v.cfg.Lookupds) > 0, Exact: true}
	if query.Has("brief") {
		query.Set("topic", noTopic)
	}
	wanted := statsQuery(query.Get("topic"), query.Get("node"))
	if query.Has("connections") {
		wanted = func(*node) brokerapi.StatsQuery { return brokerapi.StatsQuery{Clients: true, Idle: true} }
	}
	f, err := v.surveyAnd(wanted, func(v *visit, f *fleet) {
		out.Identity = v.identityIn(f)
		for _, c := range f.clusters {
			v.findDeadLetterTopics(c, out.Identity, query.Get("topic"))
		}
	})
	if err != nil {
		return nil, err
	}
	if v.cfg.Local != nil && v.token() == "" && out.Identity.Protected {
		f.hideRemotePublishes()
	}
	topics := f.topics()
	out.Warnings, out.Topics = f.warnings, len(topics)
	out.describeFleet(f, topics)
	for _, t := range topics {
		out.Totals.add(t.volume)
		out.Channels, out.Exact = out.Channels+len(t.Channels), out.Exact && t.Exact
		if t.Name == query.Get("topic") {
			out.Topic = t
		}
	}
	out.Totals.DeadWaiting, out.Totals.DeadAtMost = f.totalDeadLetters()
	out.deny(v.rightsIn(f, out.Identity))
	if n := f.node(query.Get("node")); n != nil && n.stats != nil {
		for _, t := range topics {
			for _, ch := range t.Channels {
				out.Consumers = append(out.Consumers, ch.Clients...)
			}
		}
		out.Producers = n.stats.Producers
		topics = sharesOf(n, topics)
	}
	if query.Has("connections") {
		out.Connections, topics = listConnections(f, topics, query), nil
	}
	out.selectRows(topics, query)
	return out, nil
}

// hideRemotePublishes removes what the other nodes say about publishers. It is for a visitor
// without a token: those nodes have answered to this node's certificate, not to the visitor.
func (f *fleet) hideRemotePublishes() {
	for _, n := range f.nodes() {
		if n.address == local || n.stats == nil {
			continue
		}
		n.stats.Producers, n.stats.Idle = nil, nil
		for _, t := range n.stats.Topics {
			for _, ch := range t.Channels {
				for i := range ch.Clients {
					ch.Clients[i].PubCounts = nil
				}
			}
		}
	}
}

// sharesOf returns the topics of which a node leads partitions, reduced to those partitions.
func sharesOf(n *node, topics []*topic) (shares []*topic) {
	for _, t := range topics {
		if h := find(t.Hosts, func(h *host) bool { return h.Node == n.key && h.Leads > 0 }); h != nil {
			share := *t
			share.volume = h.volume
			share.Partitions = slices.DeleteFunc(slices.Clone(t.Partitions), func(p *partition) bool { return p.Leader != n.key })
			shares = append(shares, &share)
		}
	}
	return shares
}

func (out *view) describeFleet(f *fleet, topics []*topic) {
	out.Nodes, out.Clusters = []nodeView{}, []clusterView{}
	for _, c := range f.clusters {
		if len(c.answered()) > 0 {
			out.Sources += c.source()
		}
		index, groups := -1, c.groups()
		if c.status != nil {
			index, out.Clusters = len(out.Clusters), append(out.Clusters, clusterView{c.entry.key, c.status.Number, c.status.Level, groups})
		}
		for _, n := range c.nodes {
			out.Nodes = append(out.Nodes, describeNode(c, n, index, groups))
		}
	}
	for _, n := range f.lost {
		out.Nodes = append(out.Nodes, describeNode(&cluster{}, n, -1, nil))
	}
	byKey := map[string]*nodeView{}
	for i := range out.Nodes {
		n := &out.Nodes[i]
		if byKey[n.Key] = n; len(out.Clusters) > 1 && n.Pestle {
			n.Name += " (" + n.Key + ")"
		}
	}
	for _, t := range topics {
		for _, h := range t.Hosts {
			byKey[h.Node].Consumers += h.Consumers
			byKey[h.Node].Topics += min(h.Leads, 1)
		}
	}
}

func describeNode(c *cluster, n *node, index int, groups []groupView) nodeView {
	m := n.member
	out := nodeView{
		Key: n.key, ID: m.ID, Name: n.name(), Cluster: index, Pestle: c.status != nil, Local: n.located && n.address == local,
		State: "up", TCPAddress: m.TCPAddress, PeerAddress: m.Address, Version: m.Version,
	}
	if c.status != nil {
		out.Draining = slices.Contains(c.status.Draining, m.ID)
		for _, j := range c.status.Joining {
			out.Joining = out.Joining || j.Node == m.ID
		}
	}
	if s := n.stats; s != nil {
		out.Version, out.StartTime, out.Memory = cmp.Or(m.Version, s.Version), s.StartTime, s.Memory
		out.Busy = s.Busy
		out.JournalBytes, out.NeededBytes, out.DiskFree, out.DiskTotal = s.JournalBytes, s.NeededBytes, s.DiskFree, s.DiskTotal
		if s.Health != brokerapi.HealthOK {
			out.Problem = s.Health
		}
		return out
	}
	out.State, out.Problem = "down", n.err.Error()
	heard := slices.ContainsFunc(groups, func(g groupView) bool {
		return slices.ContainsFunc(g.Replicas, func(r replicaView) bool { return r.Node == n.key && r.Active })
	})
	if m.Serving || heard || denied(n.err) {
		out.State = "unreachable"
	}
	return out
}

// groups describes each group as its leader sees it.
func (c *cluster) groups() (list []groupView) {
	if c.status == nil {
		return nil
	}
	list = []groupView{}
	for _, fallback := range c.status.Groups {
		a := c.authorityOn(fallback.Group)
		if a.node == nil {
			a = authority{c.entry, fallback}
		}
		g := groupView{Name: fallback.Name(), State: a.State, Term: a.Term, Commit: a.Commit, Replicas: []replicaView{}}
		if leader := c.node(a.Lead); leader != nil {
			g.Leader = leader.key
		}
		if a.leads() {
			g.Replicas = append(g.Replicas, replicaView{Node: a.node.key, Lag: new(uint64), Active: true})
		}
		for _, p := range a.Peers {
			if n := c.node(p.Node); n != nil && n != a.node {
				replica := replicaView{Node: n.key, Active: p.Active, Learner: p.Learner}
				if p.Match > 0 {
					replica.Lag = new(a.Last - min(p.Match, a.Last))
				}
				g.Replicas = append(g.Replicas, replica)
			}
		}
		list = append(list, g)
	}
	return list
}

// topicFilters are the values of the parameter "only".
var topicFilters = map[string]func(*topic) bool{
	"backlog": func(t *topic) bool { return t.Depth > 0 },
	"paused": func(t *topic) bool {
		return t.Paused || slices.ContainsFunc(t.Channels, func(ch *channel) bool { return ch.Paused })
	},
	"dead": func(t *topic) bool { return t.DeadWaiting > 0 },
	"unconsumed": func(t *topic) bool {
		return len(t.Channels) == 0 || slices.ContainsFunc(t.Channels, func(ch *channel) bool { return ch.Consumers == 0 })
	},
}

// topicOrders are the values of the parameter "sort". The largest value comes first.
var topicOrders = map[string]func(*topic) int64{
	"depth":        func(t *topic) int64 { return t.Depth },
	"in_flight":    func(t *topic) int64 { return t.InFlight },
	"deferred":     func(t *topic) int64 { return t.Deferred },
	"dead_letters": func(t *topic) int64 { return t.DeadLetters },
	"dead_waiting": func(t *topic) int64 { return t.DeadWaiting },
	"consumers":    func(t *topic) int64 { return t.Consumers },
	"published":    func(t *topic) int64 { return t.Published },
	"stored_bytes": func(t *topic) int64 { return t.Stored },
}

// selectRows filters, sorts and pages the topics. The search text may match a topic or one of
// its channels.
func (out *view) selectRows(topics []*topic, query url.Values) {
	search, keep := strings.ToLower(strings.TrimSpace(query.Get("q"))), topicFilters[query.Get("only")]
	named := func(name string) bool { return strings.Contains(strings.ToLower(name), search) }
	topics = slices.DeleteFunc(slices.Clone(topics), func(t *topic) bool {
		return keep != nil && !keep(t) || !named(t.Name) && !slices.ContainsFunc(t.Channels, func(ch *channel) bool { return named(ch.Name) })
	})
	if value := topicOrders[query.Get("sort")]; value != nil {
		slices.SortStableFunc(topics, func(a, b *topic) int { return cmp.Compare(value(b), value(a)) })
	}
	out.Matches, out.Offset, out.Rows = len(topics), offsetIn(query, len(topics)), []topicRow{}
	for _, t := range topics[out.Offset:min(out.Offset+pageSize, len(topics))] {
		row := topicRow{volume: t.volume, Name: t.Name, Paused: t.Paused, Channels: len(t.Channels), Partitions: len(t.Partitions)}
		for _, ch := range t.Channels {
			if ch.Paused {
				row.PausedChannels++
			}
		}
		out.Rows = append(out.Rows, row)
	}
}
