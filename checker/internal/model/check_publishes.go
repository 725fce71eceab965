package model

import (
	"encoding/binary"
	"slices"
	"strings"

	"pestle/history/queue"
)

// checkPublishes checks where the topic has stored its messages.
func (t *topic) checkPublishes() {
	var placed []*storedCopy
	byKey := map[string]*storedCopy{}
	for _, c := range t.copies {
		if c.origin != published || !c.placed {
			continue
		}
		placed = append(placed, c)
		if key := c.sent.Key; c.checkPartition() && key != "" && c.sent.Partition == 0 {
			c.checkKey(byKey[key])
			byKey[key] = c
		}
	}
	sortBy(placed, func(c *storedCopy) int64 { return int64(c.pos) })
	for i := 1; i < len(placed); i++ {
		if a, b := placed[i-1], placed[i]; a.mayShare(b) && b.precedes(a) {
			t.report(KeyOutOfOrder, max(a.seenAt, b.seenAt), "%s was stored in %s ahead of %s, which was acked or sent on the same connection before it", a, t.name, b)
		}
	}
}

// precedes reports whether a published copy must be stored before another one.
func (c *storedCopy) precedes(o *storedCopy) bool {
	together := c.sent == o.sent || c.sent.TCP != 0 && c.sent.TCP == o.sent.TCP && c.tries[0].sure
	return c.stored.to < o.stored.from || together && len(c.tries) == 1 && len(o.tries) == 1 && (c.sent.N < o.sent.N || c.sent == o.sent && c.number < o.number)
}

// checkPartition checks the choice of the partition, and reports whether it may be right.
func (c *storedCopy) checkPartition() bool {
	t, key := c.topic, c.sent.Key
	if key == "" {
		key = c.sent.IdempotencyKey
	}
	key, readable := strings.CutPrefix(key, "=")
	got := t.numbers[c.partition()]
	least, most := t.partitions(c.routedFrom(), c.stored.to)
	right := got == 0 || got == c.sent.Partition || c.sent.Partition == 0 && !readable && got <= most
	for n := least; n <= most && !right && readable && c.sent.Partition == 0; n++ {
		right = int(murmur2([]byte(key))&0x7fffffff)%n == got-1
	}
	if !right {
		t.report(WrongPartition, c.seenAt, "%s is in partition %d of %s, which its publish does not select among %d to %d partitions", c, got-1, t.name, least, most)
	}
	return right
}

// routedFrom returns the time of the oldest partition count with which a node may have routed the
// message.
func (m *message) routedFrom() int64 { return m.home.knownFrom(m.tries[0].from) }

// checkKey compares the partition with that of the previous message with the same key.
func (c *storedCopy) checkKey(previous *storedCopy) {
	if previous == nil || c.mayShare(previous) {
		return
	}
	t := c.topic
	from, to := min(c.routedFrom(), previous.routedFrom()), max(c.stored.to, previous.stored.to)
	if least, most := t.partitions(from, to); least == most && firstPossible(from, t.deletions) > to {
		t.report(KeySplit, c.seenAt, "%s and %s have the same key, but are in different partitions of %s", c, previous, t.name)
	}
}

// murmur2 is the hash of Kafka's default partitioner.
func murmur2(key []byte) uint32 {
	const seed, factor = 0x9747b28c, 0x5bd1e995
	h := seed ^ uint32(len(key))
	for word := range slices.Chunk(key, 4) {
		var padded [4]byte
		copy(padded[:], word)
		if k := binary.LittleEndian.Uint32(padded[:]); len(word) < 4 {
			h = (h ^ k) * factor
		} else {
			k *= factor
			h = h*factor ^ (k^k>>24)*factor
		}
	}
	h = (h ^ h>>13) * factor
	return h ^ h>>15
}

// checkDuplicate checks whether a successful publish was rightly taken for a repeated or a new one.
func (t *topic) checkDuplicate(r *request) {
	explained := false
	for _, o := range t.publishes[r.IdempotencyKey] {
		if o == r || o.result.Duplicate || o.from > r.to {
			continue
		}
		hasReceipt := o.result.Partition > 0
		if !r.result.Duplicate && r.result.Partition > 0 && hasReceipt && o.First != r.First && o.to <= r.from && t.mustRemember(span{o.from, r.to}) {
			t.report(StoredTwice, r.to, "%s stored its messages, although %s had used the same idempotency key", r, o)
		}
		_, window := t.deduplication.bounds(o.from, r.to, func(d deduplication) int64 { return orNever(d.window) })
		forgotten := firstCertain(o.to, t.deletions) < r.from || window < never && t.latest(o.to, window) < r.from
		explained = explained || !forgotten && (!hasReceipt || o.result.Pos == r.result.Pos)
	}
	if r.result.Duplicate && !explained {
		t.report(WrongDuplicate, r.to, "%s was answered as a duplicate of the ID %016x, but no publish with its idempotency key was stored there within the window", r, r.result.Pos)
	}
}

// refusingAt returns the length at which limits refuse a publish, or never.
func refusingAt(r queue.Retention) int64 {
	if r.DropOldest {
		return never
	}
	return orNever(int64(r.MaxLength))
}

// checkRoom checks that a publish which was stored did fit under max_length.
func (t *topic) checkRoom(r *request) {
	_, limit := t.retention.bounds(r.from, r.to, refusingAt)
	m := t.messages.byKey[r.First]
	if limit == never || m == nil || len(m.tries) > 1 || r.result.Duplicate {
		return
	}
	i := slices.IndexFunc(m.copies, func(c *storedCopy) bool { return c.origin == published && c.placed })
	for _, ch := range t.channels.all {
		if i < 0 || r.Channel != "" && r.Channel != ch.name {
			continue
		}
		n := countIf(ch.tracks, func(k *track) bool {
			s := k.mustHold(r.to, r.to)
			return s != nil && s.seek == nil && k.placed && k.mayShare(m.copies[i]) && k.pos < m.copies[i].pos && (s.since <= r.from || ch.exists.must(r.from, r.to, isSet))
		})
		if int64(n+r.Count) > limit {
			t.report(WronglyAccepted, r.to, "%s stored %d messages at %s, although %s had %d unfinished ones in that partition and max_length is %d", r, r.Count, moment(r.to), ch, n, limit)
			return
		}
	}
}

// mayBeFull reports whether some channel may have had too little room for a publish.
func (t *topic) mayBeFull(r *request, from int64) bool {
	limit, _ := t.retention.bounds(from, r.to, refusingAt)
	current := t.levelAt(from).Least >= 3
	return limit < never && slices.ContainsFunc(t.channels.all, func(ch *channel) bool {
		if current && r.Channel != "" && r.Channel != ch.name {
			return false
		}
		unplaced, longest, lengths := 0, 0, map[uint64]int{}
		for _, k := range ch.tracks {
			counts := k.stored.from <= r.to && k.visible.to >= from || slices.ContainsFunc(k.stays, func(s *stay) bool {
				return s.entered.from <= r.to && from <= s.goneBy && (s.seek == nil || t.levelAt(s.seek.from).Least < 3 || !s.fresh)
			})
			if may, _ := k.isIn(r.Partition); !may || !counts {
				continue
			}
			if !k.placed {
				unplaced++
				continue
			}
			lengths[k.partition()]++
			longest = max(longest, lengths[k.partition()])
		}
		return int64(unplaced+longest+ch.mostUnseen(r.to)+r.Count) > limit
	})
}

// mostUnseen returns how many copies that no client has seen the channel may hold at a time.
func (ch *channel) mostUnseen(at int64) (n int) {
	const unlimited = 1 << 30
	switch {
	case ch.topic.lettersFrom <= at:
		return unlimited
	case ch.unseenFrom() > at:
		return 0
	}
	return ch.countStays(func(_ *track, s *stay) bool { return s.mayDie <= min(at, s.goneBy) })
}

func (ch *channel) countStays(meets func(*track, *stay) bool) (n int) {
	for _, k := range ch.tracks {
		n += countIf(k.stays, func(s *stay) bool { return meets(k, s) })
	}
	return n
}
