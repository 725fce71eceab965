package relay

import "pestle/broker/step"

// A subscription's RDY count is split into three parts: messages that the consumer holds,
// credit that is lent to leaders, and free credit. A leader sends one message for each unit
// of credit. The home can revoke credit at any time without waiting, because it then drops
// the messages that are still on their way, and the leader takes them back.

const (
	// clientWindow is the number of bytes that the leaders may send for a consumer whose
	// connection has room. It bounds the output that a stuck client makes its node buffer.
	clientWindow = 256 << 10
	// minTapWindow is the smallest share of clientWindow that one partition gets.
	minTapWindow = 4 << 10
)

// loans is a subscription's account of its credit.
type loans struct {
	lent    int64  // credit at all leaders
	spare   int64  // credit at the leaders that are not hungry
	hungry  []*tap // taps whose leaders have messages waiting, longest unserved first
	freedAt *tap   // the tap whose message was answered last
	next    int    // index of the tap that gets spare credit next
	review  []*tap // taps whose leaders may need a new credit record
	clogged []*tap // taps whose byte allowance waits for room in the connection
	changed bool   // the subscription is in Relay.changed

	usualSize int64 // moving average of the sizes of the relayed messages, or 0 before the first
	full      bool  // credit is held back until the connection has room
}

// loan is a tap's account of its credit in the current session.
type loan struct {
	lent          int64
	round         int64 // number of revocations
	received      int64 // messages received in this round
	receivedBytes int64
	told          allowance // the allowance that was last sent to the leader
	hungry        bool
	reviewed      bool // the tap is in loans.review
	clogged       bool // the tap is in loans.clogged

	takesReferences bool // the leader was last told that it may send references
}

// allowance is what a leader may send in one round, in total.
type allowance struct{ ready, messages, bytes int64 }

// change marks a subscription so that Run redistributes its credit.
func (r *Relay) change(s *Subscription) {
	if !s.changed {
		s.changed, r.changed = true, append(r.changed, s)
	}
}

// review marks a tap so that Run brings its leader up to date.
func (r *Relay) review(t *tap) {
	if r.change(t.sub); !t.reviewed {
		t.reviewed, t.sub.review = true, append(t.sub.review, t)
	}
}

func (r *Relay) setLent(t *tap, n int64) {
	if t.sub.lent += n - t.lent; !t.hungry {
		t.sub.spare += n - t.lent
	}
	t.lent = n
}

func (r *Relay) grant(t *tap, n int64) {
	r.setLent(t, t.lent+n)
	r.review(t)
}

func (r *Relay) setHungry(t *tap, hungry bool) {
	s := t.sub
	if t.hungry == hungry {
		return
	}
	if t.hungry = hungry; hungry {
		s.hungry, s.spare = append(s.hungry, t), s.spare-t.lent
	} else {
		s.hungry, s.spare = without(s.hungry, t), s.spare+t.lent
	}
	if hungry && len(s.hungry) == 2 {
		s.hungrySince = r.Now.Mono
	}
	if t.told.ready != s.ready {
		r.review(t)
	}
	r.change(s)
}

// revoke takes back a tap's credit, if it has any.
func (r *Relay) revoke(t *tap) {
	if t.lent > 0 {
		r.revokeNow(t)
	}
}

// revokeNow starts a new round, in which the tap has no credit.
func (r *Relay) revokeNow(t *tap) {
	t.group.stream.write(&record{verb: verbRevoke, tap: t.id, received: t.received})
	r.setLent(t, 0)
	t.round, t.received, t.receivedBytes, t.told = t.round+1, 0, 0, allowance{ready: t.told.ready}
	r.change(t.sub)
}

// wanted returns the number of messages that may be in flight to the client now.
func (r *Relay) wanted(s *Subscription) int64 {
	if r.Stopping != step.Serving || !s.client.Open() || s.outOfBytes() {
		return 0
	}
	most := s.own.Allowed(s.ready)
	if s.pulled {
		most = min(most, s.Relayed()+s.demand)
	}
	if s.singly > 0 && s.own.IsPool() {
		return min(most, s.Relayed()+int64(s.waiting.Len()))
	}
	if s.singly > 0 {
		return min(1, most)
	}
	return most
}

// lendAll redistributes the credit of all changed subscriptions.
func (r *Relay) lendAll() {
	step.Drain(r.Loop, &r.changed, func(s *Subscription) {
		if s.own != nil {
			r.lend(s)
			s.changed = false
		}
	})
}

// lend distributes a subscription's free credit, and tells the leaders.
func (r *Relay) lend(s *Subscription) {
	if r.Work++; s.direct() {
		r.delivery.SetReady(s.own, max(0, s.ready-s.Relayed()))
		return
	}
	limit := max(0, r.wanted(s)-s.Relayed())
	for i := 0; s.lent > limit; i++ {
		r.Work++
		r.revoke(s.taps[i])
	}
	free, room := r.lendable(s, s.withinBytes(limit-s.lent))
	if room && free == 0 && s.spare > 0 && len(s.hungry) > 0 && s.hungry[0].lent == 0 {
		free = r.reclaim(s)
	}
	if len(s.hungry) > 0 {
		r.feed(s, free)
	} else {
		r.park(s, free)
	}
	r.reviewUnused(s)
	for _, t := range s.review {
		if t.reviewed = false; t.open {
			r.offerLocalReads(t)
			r.tell(t)
		}
	}
	s.review = s.review[:0]
}

// reclaim frees half of the credit, rounded up, of the tap that has most and does not need
// it. It returns the amount.
func (r *Relay) reclaim(s *Subscription) int64 {
	var richest *tap
	r.Work.Add(len(s.taps))
	for _, t := range s.taps {
		if !t.hungry && (richest == nil || t.lent > richest.lent) {
			richest = t
		}
	}
	had := richest.lent
	r.revoke(richest)
	r.grant(richest, had/2)
	return had - had/2
}

// feed lends credit to the hungry taps in turn.
func (r *Relay) feed(s *Subscription, free int64) {
	for share := (free-1)/int64(len(s.hungry)) + 1; free > 0; free -= min(share, free) {
		t := s.hungry[0]
		s.hungry = append(s.hungry[1:], t)
		r.Work++
		r.grant(t, min(share, free))
	}
}

// park lends credit that no leader has asked for, so that the next message need not wait
// for it. Freed credit returns to its partition, and new credit is spread.
func (r *Relay) park(s *Subscription, free int64) {
	if t := s.freedAt; t != nil && t.open && free > 0 {
		s.freedAt = nil
		r.grant(t, free)
		return
	}
	share := (free-1)/int64(len(s.taps)) + 1
	for range s.taps {
		if r.Work++; free == 0 {
			return
		}
		if s.next = (s.next + 1) % len(s.taps); s.taps[s.next].open {
			r.grant(s.taps[s.next], min(share, free))
			free -= min(share, free)
		}
	}
}

// tell sends a tap's allowance to its leader if it has changed.
func (r *Relay) tell(t *tap) {
	s := t.sub
	now := allowance{ready: r.readyAt(t), messages: t.received + t.lent, bytes: t.told.bytes}
	shared := int64(min(clientWindow, r.window())) + s.client.ExtraWindow()/2
	if window := max(minTapWindow, shared/int64(len(s.taps))); now.bytes-t.receivedBytes < window/2 {
		if s.client.Takes(s.own.Framed) {
			now.bytes = t.receivedBytes + window
		} else if !t.clogged {
			t.clogged, s.clogged = true, append(s.clogged, t)
		}
	}
	if now != t.told {
		t.told = now
		t.group.stream.write(&record{verb: verbCredit, tap: t.id, ready: now.ready, received: t.received, count: t.lent, bytes: now.bytes})
	}
}
