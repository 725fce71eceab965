package overload

import (
	"pestle/scenarios"
	"pestle/sim/invariant"
)

const (
	// MostPercent is the part of a bottleneck that stored message bodies must fill. The rest is left for
	// headers, heartbeats, the records of finishes, and the start of the load.
	MostPercent = 60
	// servedPercent is the part of its offer from which a topic counts as not held back.
	servedPercent = 90
)

// Usage adds up the bytes that each link or disk must have carried for the stored messages. It counts
// one copy for every member, and nothing that was sent twice or in vain.
type Usage struct {
	Bottleneck string // see scenarios.Overload
	Members    []uint64

	carried map[resource]int64
	flows   map[string]*flow // by topic
}

// resource is a link, or a node's disk or share of links. An end that does not matter is 0.
type resource struct{ from, to uint64 }

type flow struct {
	stored int64
	uses   map[resource]bool
}

// Store records that bytes of a topic came in at one node, and were stored by a group with the given leader.
func (u *Usage) Store(topic string, entry, leader uint64, bytes int64) {
	if u.flows == nil {
		u.carried, u.flows = map[resource]int64{}, map[string]*flow{}
	}
	f := u.flows[topic]
	if f == nil {
		f = &flow{uses: map[resource]bool{}}
		u.flows[topic] = f
	}
	f.stored += bytes
	carry := func(r resource) {
		u.carried[r] += bytes
		f.uses[r] = true
	}
	for _, node := range u.Members {
		switch {
		case u.Bottleneck == scenarios.BottleneckDisk:
			carry(resource{to: node})
		case node != leader:
			carry(u.link(leader, node))
		case entry != leader:
			carry(u.link(entry, leader))
		}
	}
}

func (u *Usage) link(from, to uint64) resource {
	switch u.Bottleneck {
	case scenarios.BottleneckIn:
		return resource{to: to}
	case scenarios.BottleneckOut:
		return resource{from: from}
	}
	return resource{from, to}
}

// Stored returns the bytes of a topic that were stored.
func (u *Usage) Stored(topic string) int64 {
	if f := u.flows[topic]; f != nil {
		return f.stored
	}
	return 0
}

// Fullest returns the bytes that the busiest link or disk on a topic's way has carried, for all topics.
func (u *Usage) Fullest(topic string) (bytes int64) {
	if f := u.flows[topic]; f != nil {
		//det:orderfree the result is a maximum
		for r := range f.uses {
			bytes = max(bytes, u.carried[r])
		}
	}
	return bytes
}

// HeldBack reports whether clearly less of a topic was stored than was offered.
func (u *Usage) HeldBack(topic string, offered int64) bool {
	return 100*u.Stored(topic) < servedPercent*offered
}

// IsFull reports whether some link or disk on a topic's way has carried most of a capacity, in bytes.
func (u *Usage) IsFull(topic string, capacity int64) bool {
	return 100*u.Fullest(topic) >= MostPercent*capacity
}

// Check requires that a topic was held back only by a link or disk that was mostly full. capacity is the
// number of bytes that each could carry meanwhile.
func (u *Usage) Check(topic string, offered, capacity int64) *invariant.Breach {
	if !u.HeldBack(topic, offered) || u.IsFull(topic, capacity) {
		return nil
	}
	return breach(invariant.OverloadThroughput, "the cluster stored %d of the %d KiB that were offered to topic %s, although stored messages filled no bottleneck (%s) on their way to more than %d%%",
		u.Stored(topic)>>10, offered>>10, topic, u.Bottleneck, 100*u.Fullest(topic)/capacity)
}
