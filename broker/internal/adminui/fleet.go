package adminui

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"pestle/internal/brokerapi"
)

// fleet is every broker that the UI knows of. An nsqd counts as a cluster of one node.
type fleet struct {
	clusters []*cluster
	lost     []*node  // configured brokers that do not answer, and belong to no known cluster
	warnings []string // about directories
}

type cluster struct {
	status *brokerapi.ClusterStatus // nil for an nsqd
	nodes  []*node
	entry  *node // a node that has just answered; it receives the cluster's changes

	deadLetterTopics map[string]*deadLetterTopic // by name; see findDeadLetterTopics
	deadLetters      figures                     // has only DeadWaiting and DeadAtMost; see countDeadLetters
}

// source is the cluster's part of view.Sources.
func (c *cluster) source() string { return c.nodes[0].key + " " }

type node struct {
	key      string                 // identifies the node in the UI; normally its advertised HTTP address
	member   brokerapi.MemberStatus // zero for an nsqd
	address  string                 // where it is asked
	located  bool                   // address is known
	answered bool                   // it has given the status of its cluster
	stats    *brokerapi.Stats
	err      error // why it has not answered
}

func (n *node) name() string {
	if n.member.ID == 0 {
		return n.key
	}
	return "node " + strconv.FormatUint(n.member.ID, 10)
}

// answer is the response of a host to GET /cluster. Status and err are nil for an nsqd.
type answer struct {
	address string
	status  *brokerapi.ClusterStatus
	err     error
}

// seeds returns the addresses at which the search for brokers starts.
func (v *visit) seeds() (addresses []string, failures []error) {
	if v.cfg.Local != nil {
		return []string{local}, nil
	}
	addresses = slices.Clone(v.cfg.Brokers)
	for _, d := range inParallel(v.cfg.Lookupds, v.readDirectory) {
		if d.err != nil {
			failures = append(failures, fmt.Errorf("the directory %s: %w", d.address, d.err))
		}
		for _, p := range d.producers {
			addresses = append(addresses, httpAddress(p))
		}
	}
	slices.Sort(addresses)
	return slices.Compact(addresses), failures
}

// probe asks a host for its cluster. One that has not answered the last time gets less time.
func (v *visit) probe(address string) answer {
	if v.recall(address).silent {
		return v.probeWithin(suspectTimeout, address)
	}
	return v.probeWithin(v.cfg.Timeout, address)
}

// probeBriefly is like probe, but hardly waits for a node whose cluster has others to ask.
func (v *visit) probeBriefly(address string) answer {
	if address != local && len(v.recall(address).siblings) > 0 {
		return v.probeWithin(briefTimeout, address)
	}
	return v.probe(address)
}

func (v *visit) probeWithin(timeout time.Duration, address string) answer {
	a := answer{address: address, status: &brokerapi.ClusterStatus{}}
	a.err = v.getWithin(min(timeout, v.cfg.Timeout), address, "/cluster", nil, a.status)
	silent := a.err != nil && statusOf(a.err) == 0 && address != local
	if !silent || timeout > briefTimeout {
		v.remember(address, func(m *memory) { m.silent = silent })
	}
	switch {
	case statusOf(a.err) == http.StatusNotFound:
		a.status, a.err = nil, nil
	case a.err == nil && !slices.ContainsFunc(a.status.Members, func(m brokerapi.MemberStatus) bool { return m.ID == a.status.Node }):
		a.err = errors.New(cmp.Or(a.status.Health, "it is not a member of a cluster")) // it is joining, or was removed
		if address == local {
			a.status.Members, a.err = append(a.status.Members, brokerapi.MemberStatus{ID: a.status.Node}), nil
		}
	}
	return a
}

// findBrokers asks the seeds for their clusters. It fails if no broker can be asked.
func (v *visit) findBrokers() (*fleet, error) {
	seeds, failures := v.seeds()
	f := &fleet{}
	for _, err := range failures {
		f.warnings = append(f.warnings, "Cannot read "+err.Error())
	}
	answers := inParallel(seeds, v.probeBriefly)
	for _, a := range answers {
		v.add(f, a)
	}
	for _, a := range answers {
		if a.err == nil {
			continue
		}
		v.replaceSeed(f, a.address)
		if !f.accountsFor(a.address, v.recall(a.address).status) {
			f.lost = append(f.lost, &node{key: a.address, address: a.address, err: a.err})
		}
		failures = append(failures, fmt.Errorf("%s: %w", cmp.Or(a.address, "this node"), a.err))
	}
	v.separateClusters(f)
	if len(f.clusters) > 0 || len(failures) == 0 {
		return f, nil
	}
	if at := slices.IndexFunc(failures, denied); at >= 0 {
		return nil, failures[at]
	}
	return nil, fmt.Errorf("no broker answers: %s", failures[0].Error())
}

// separateClusters gives distinct keys to the nodes of different clusters that advertise one address. A node
// keeps that address only if its own cluster answers there, so that no request reaches the wrong one.
func (v *visit) separateClusters(f *fleet) {
	type member struct {
		*node
		of *cluster
	}
	uses := map[string]int{}
	for _, n := range f.nodes() {
		uses[n.key]++
	}
	var ambiguous []member
	for _, c := range f.clusters {
		for _, n := range c.nodes {
			if c.status != nil && uses[n.key] > 1 {
				ambiguous = append(ambiguous, member{n, c})
			}
		}
	}
	answersThere := inParallel(ambiguous, func(m member) bool {
		if m.answered || !m.located {
			return m.answered
		}
		a := v.probe(m.address)
		return a.err == nil && a.status != nil && a.status.SameCluster(*m.of.status)
	})
	for i, m := range ambiguous {
		m.key, m.located = m.address, answersThere[i]
		if !m.located {
			m.key = fmt.Sprintf("node-%d@%s", m.member.ID, m.of.entry.address)
		}
	}
}

// replaceSeed lets the other nodes of its cluster stand in for a seed that has not answered. If none
// answers at once either, all get their full time.
func (v *visit) replaceSeed(f *fleet, address string) {
	known := v.recall(address)
	ask := func(addresses []string, probe func(string) answer) {
		if len(known.siblings) > 0 && !f.hasMember(known.status) {
			for _, a := range inParallel(addresses, probe) {
				v.add(f, a)
			}
		}
	}
	ask(known.siblings, func(sibling string) answer { return v.probeWithin(briefTimeout, sibling) })
	ask(append(slices.Clone(known.siblings), address), v.probe)
}

// add adds the host that gave an answer, and the other members of its cluster.
func (v *visit) add(f *fleet, a answer) {
	if a.err != nil {
		return
	}
	if a.status == nil {
		n := &node{key: a.address, address: a.address, located: true}
		f.clusters = append(f.clusters, &cluster{nodes: []*node{n}, entry: n})
		return
	}
	at := slices.IndexFunc(f.clusters, func(c *cluster) bool { return c.status != nil && c.status.SameCluster(*a.status) })
	if at < 0 {
		at, f.clusters = len(f.clusters), append(f.clusters, &cluster{status: a.status})
	}
	c := f.clusters[at]
	var siblings []string
	var self *node
	for _, m := range a.status.Members {
		n := c.node(m.ID)
		if n == nil {
			n = &node{key: "node-" + strconv.FormatUint(m.ID, 10), member: m}
			c.nodes = append(c.nodes, n)
		}
		if !n.located && m.HTTPAddress != "" {
			n.key, n.member, n.address, n.located = m.HTTPAddress, m, withSchemeOf(a.address, m.HTTPAddress), true
		}
		if m.ID == a.status.Node {
			self, n.member, n.address, n.located, n.answered = n, m, a.address, true, true
			n.key = cmp.Or(m.HTTPAddress, a.address, n.key)
		} else if n.located {
			siblings = append(siblings, n.address)
		}
	}
	if c.entry == nil || fitter(a.status, c.status) {
		c.status, c.entry = a.status, self
	}
	v.remember(a.address, func(m *memory) { m.status, m.siblings = a.status, siblings })
}

// fitter reports whether the node with status s is a better receiver of changes than the other:
// it is healthy while the other is not, or it has newer metadata.
func fitter(s, other *brokerapi.ClusterStatus) bool {
	if healthy := s.Health == brokerapi.HealthOK; healthy != (other.Health == brokerapi.HealthOK) {
		return healthy
	}
	return brokerapi.FindGroup(s.Groups, brokerapi.MetadataGroup).Applied > brokerapi.FindGroup(other.Groups, brokerapi.MetadataGroup).Applied
}

// withSchemeOf makes an address use HTTPS if the seed that named it does, so that a token is
// not sent in plain text.
func withSchemeOf(seed, address string) string {
	if strings.HasPrefix(seed, "https://") {
		return "https://" + address
	}
	return address
}

// hasMember reports whether the node that once had a status is a member of a known cluster. Its key
// cannot tell, because nodes that have restarted since it stopped do not know its HTTP address.
func (f *fleet) hasMember(status *brokerapi.ClusterStatus) bool {
	return status != nil && slices.ContainsFunc(f.clusters, func(c *cluster) bool {
		return c.status != nil && c.status.SameCluster(*status) && c.node(status.Node) != nil
	})
}

// accountsFor reports whether a seed that does not answer is a member of a known cluster. If it has
// never given a status, the port decides, because the seed may spell the host differently from the member.
func (f *fleet) accountsFor(address string, status *brokerapi.ClusterStatus) bool {
	if status != nil {
		return f.hasMember(status)
	}
	port := func(address string) string {
		_, port, _ := net.SplitHostPort(strings.TrimPrefix(strings.TrimPrefix(address, "http://"), "https://"))
		return port
	}
	return slices.ContainsFunc(f.nodes(), func(n *node) bool {
		return n.key == address || n.member.ID != 0 && !n.member.Serving && (!n.located || port(n.address) == port(address))
	})
}

func (f *fleet) nodes() (all []*node) {
	for _, c := range f.clusters {
		all = append(all, c.nodes...)
	}
	return all
}

// node returns the node with a key, or nil.
func (f *fleet) node(key string) *node {
	return find(f.nodes(), func(n *node) bool { return n.key == key })
}

// node returns the member with an ID, or nil.
func (c *cluster) node(id uint64) *node {
	return find(c.nodes, func(n *node) bool { return n.member.ID == id })
}

// find returns the first item that matches, or nil.
func find[T any](items []*T, matches func(*T) bool) *T {
	if at := slices.IndexFunc(items, matches); at >= 0 {
		return items[at]
	}
	return nil
}

// identityIn asks a Pestle node who the visitor is.
func (v *visit) identityIn(f *fleet) (who identity) {
	if c := find(f.clusters, func(c *cluster) bool { return c.status != nil }); c != nil {
		_ = v.get(c.entry.address, "/whoami", nil, &who) // without an answer, the visitor is shown as anonymous
	}
	return who
}
