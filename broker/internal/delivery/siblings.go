package delivery

import (
	"slices"

	"pestle/broker/step"
)

// A stock client opens a connection to every node and merges what arrives. It sees a
// partition's messages in order only if they do not travel over several connections at
// once. The leader therefore treats the connections that have the same client identity as
// siblings, and serves one node's siblings at a time. It changes the node when the client
// has answered its latest message, which proves that all earlier ones have arrived.
//
// Separate processes on one host have the same identity by default, so no sibling may be
// starved, and the rule ends when the connections evidently belong to several processes.

const (
	// siblingTurn is how long one node's connection is served while a sibling waits, unless
	// the client is connected to every node.
	siblingTurn = 100 * step.Millisecond
	// siblingStall is how long siblings wait for a connection that has no credit and does not
	// answer.
	siblingStall = 1000 * step.Millisecond
	// siblingOverlap is how long two connections to one node may belong to one process: a
	// client can reconnect before the node has noticed that the old connection is dead.
	siblingOverlap = 2500 * step.Millisecond
	// maxSiblings is the number of connections above which they belong to several processes.
	maxSiblings = 16
)

// siblings holds a channel's consumers that have one client identity.
type siblings struct {
	core    *Delivery
	members []*Consumer
	nodes   int   // number of nodes that the members are connected to; 0 if they belong to several processes
	reach   int   // Delivery.Nodes, updated only while no member is aside, because it decides who is admitted
	doubled bool  // two members are connected to one node
	since   int64 // monotonic time since which doubled is true

	holder *Consumer // the member that received the latest message, or nil
	lastAt int64     // monotonic time of that delivery
	turnAt int64     // monotonic time of the first of the consecutive deliveries to the holder's node
	aside  []*Consumer
	timer  step.Deadline // fires when the members that were set aside may be admitted
}

func (ch *Channel) addSibling(cn *Consumer) {
	if cn.Name == 0 || cn.Passive {
		return
	}
	f := ch.siblings[cn.Name]
	if f == nil {
		if f = (&siblings{core: ch.core}); ch.siblings == nil {
			ch.siblings = map[uint64]*siblings{}
		}
		ch.siblings[cn.Name] = f
	}
	cn.siblings, cn.sibling = f, len(f.members)
	f.members = append(f.members, cn)
	f.count()
}

func (ch *Channel) removeSibling(cn *Consumer) {
	f := cn.siblings
	if f == nil {
		return
	}
	last := len(f.members) - 1
	f.members[cn.sibling], f.members[last].sibling = f.members[last], cn.sibling
	f.members[last], f.members, cn.siblings = nil, f.members[:last], nil
	if f.holder == cn {
		f.holder = nil
	}
	if f.count(); last == 0 {
		ch.core.Deadlines.Cancel(&f.timer)
		delete(ch.siblings, cn.Name)
	}
}

// count updates what the set of members says about the client.
func (f *siblings) count() {
	f.recall()
	if f.nodes = 0; len(f.members) > maxSiblings {
		return
	}
	most := 0
	for i, cn := range f.members {
		same := 1
		for _, earlier := range f.members[:i] {
			if earlier.Node == cn.Node {
				same++
			}
		}
		if most = max(most, same); same == 1 {
			f.nodes++
		}
	}
	if !f.doubled {
		f.since = f.core.Now.Mono
	}
	if f.doubled = most > 1; most > 2 {
		f.nodes = 0
	}
}

// recall returns the members that were set aside to the round-robin queue.
func (f *siblings) recall() {
	for _, cn := range f.aside {
		if cn.aside = false; cn.Channel != nil {
			cn.Channel.turns.add(cn)
			f.core.Wake(cn.Channel)
		}
	}
	clear(f.aside)
	f.aside, f.reach = f.aside[:0], f.core.Nodes
}

// Expire reconsiders the members that were set aside.
func (f *siblings) Expire(step.Time, *step.Effects) { f.recall() }

// served records a delivery to a member.
func (f *siblings) served(cn *Consumer) {
	now := f.core.Now.Mono
	if f.holder == nil || f.holder.Node != cn.Node {
		f.turnAt = now
	}
	if f.holder, f.lastAt = cn, now; len(f.aside) > 0 {
		f.watch()
	} else {
		f.reach = f.core.Nodes
	}
}

// watch sets the timer for the end of the wait for the holder.
func (f *siblings) watch() {
	if at := f.lastAt + siblingStall; !f.timer.IsSet() && at > f.core.Now.Mono {
		f.core.Deadlines.Set(&f.timer, at, f)
	}
}

// admits reports whether a consumer may receive the channel's next message, if it has
// credit.
func (c *Delivery) admits(ch *Channel, cn *Consumer) bool {
	if !cn.takesSuspect() && ch.isolates() {
		return false
	}
	if ch.Policy.Ordered {
		return ch.owns(cn)
	}
	f, now := cn.siblings, c.Now.Mono
	if f == nil || f.nodes < 2 || f.doubled && now >= f.since+siblingOverlap {
		return true
	}
	h, everywhere := f.holder, f.nodes >= f.reach && !f.doubled
	yields := h != nil && !everywhere && now >= f.turnAt+siblingTurn &&
		slices.ContainsFunc(f.members, func(x *Consumer) bool { return x.Node != h.Node && x.hasCredit() })
	switch {
	case yields && cn.Node == h.Node:
		return false
	case h != nil && h.InFlight > 0 && !h.caughtUp && (now < f.lastAt+siblingStall || !yields && h.hasCredit()):
		return cn.Node == h.Node
	case !everywhere:
		return true
	}
	// Prefer the leader's own connection, which needs no relay, and then the one in use.
	if slices.ContainsFunc(f.members, func(x *Consumer) bool { return x.Node == ch.core.Config.Node && x.hasCredit() }) {
		return cn.Node == c.Config.Node
	}
	return h == nil || cn == h || !h.hasCredit()
}

// setAside takes a consumer that is not admitted out of the round-robin queue.
func (c *Delivery) setAside(ch *Channel, cn *Consumer) {
	ch.turns.remove(cn)
	ch.sate(cn)
	if f := cn.siblings; f != nil && f.nodes > 1 && !cn.aside {
		if cn == f.holder {
			f.recall()            // the holder yields, so the siblings that waited for it must get their turn
			if c.admits(ch, cn) { // the recall has noticed a change in the number of nodes
				c.Resume(cn)
				return
			}
		}
		cn.aside, f.aside = true, append(f.aside, cn)
		f.watch()
	}
}

// awaitsMessage reports whether a consumer would have received a deliverable message by
// now. A sibling that was set aside waits for a timer or for another sibling.
//
// A consumer whose output is being written may wait for the end of that write. A message can
// take fewer bytes on the wire than were reserved for it, which frees room without a wake-up.
func (cn *Consumer) awaitsMessage() bool {
	if w, ok := cn.Client.(interface{ Writing() bool }); ok && w.Writing() && !cn.Channel.turns.has(cn) {
		return false
	}
	return cn.hasCredit() && !cn.aside && cn.Channel.core.admits(cn.Channel, cn)
}
