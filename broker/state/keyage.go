package state

import (
	"cmp"
	"slices"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/guard"
)

// This file has the rules of feature level 5 for the idempotency keys of topics without a window.

const (
	second = 1_000_000_000

	// MinKeyAge is the time for which such a key is surely remembered, in ns. It covers the 10 s in
	// which the libraries notice a silent node, a failed connection attempt and an election.
	MinKeyAge = 30 * second

	// youngKeyFactor times MaxProducers is the number of younger keys from which a group paces new ones.
	youngKeyFactor = 32
	// keyCountInterval is the time for which HasRoomForKey relies on its last count.
	keyCountInterval = second / 20
)

// limitOldKeys enforces MaxProducers among the keys that are at least MinKeyAge old. The topics that
// have the most forget their oldest, until they have equal shares of what the others leave.
func (g *Group) limitOldKeys() {
	g.work.Add(len(g.Partitions))
	total := 0
	for _, p := range g.Partitions {
		if !p.hasWindow() {
			total += p.keys.count
		}
	}
	if total <= g.maxProducers() {
		return
	}
	upTo := g.LogTime - MinKeyAge
	topics, room := g.listOldKeys(upTo), g.maxProducers()
	for i, t := range topics {
		share := max(1, room/(len(topics)-i))
		if t.count > share {
			g.guards().Add(guard.MaxProducers)
			t.thinOut(upTo)
			g.forgetOldest(t.logs, t.count-share, upTo)
		}
		room -= min(t.count, share)
	}
}

// oldKeys describes the keys of one topic up to some log time.
type oldKeys struct {
	logs  []*keyLog
	count int
}

// listOldKeys returns the topics without a window that have keys up to a log time, by ascending count.
func (g *Group) listOldKeys(upTo int64) (topics []*oldKeys) {
	byName := map[string]*oldKeys{}
	for _, p := range g.Partitions {
		if p.hasWindow() {
			continue
		}
		n := p.keys.countUpTo(upTo)
		if n == 0 {
			continue
		}
		t := byName[p.Topic]
		if t == nil {
			t = &oldKeys{}
			byName[p.Topic] = t
			topics = append(topics, t)
		}
		t.logs = append(t.logs, &p.keys)
		t.count += n
	}
	slices.SortStableFunc(topics, func(a, b *oldKeys) int { return cmp.Compare(a.count, b.count) })
	return topics
}

// thinOut makes all partitions forget the same fraction of their keys if a burst has left too many to
// sort in one step. More than MaxProducers remain.
func (t *oldKeys) thinOut(upTo int64) {
	fraction := t.count / (2 * MaxProducers)
	if fraction < 2 {
		return
	}
	for _, l := range t.logs {
		n := l.countUpTo(upTo)
		t.count -= l.forget(n-1-n/fraction, upTo)
	}
}

// forgetOldest makes some partitions forget the oldest n of their keys. They must have more than that
// up to the given log time.
func (g *Group) forgetOldest(logs []*keyLog, n int, upTo int64) {
	var times []int64
	for _, l := range logs {
		for x := range l.all {
			if x.logTime > upTo {
				break
			}
			times = append(times, x.logTime)
		}
	}
	g.work.Add(len(times) / valuesPerWork)
	slices.Sort(times)
	for _, last := range []int64{times[n] - 1, times[n]} { // of equal times, the first partition's go first
		for _, l := range logs {
			n -= l.forget(n, last)
		}
	}
}

// keyCount is a node's last count of a group's young keys. It is not replicated.
type keyCount struct {
	at    int64 // log time
	share int   // if the group had too many, the number that a partition may have anyway; otherwise 0
}

// keyPace counts the keys that a partition has gained since a log time. It is not replicated.
type keyPace struct {
	since int64
	added int
}

// HasRoomForKey reports whether a partition should get another idempotency key at a log time. Young
// keys are never forgotten, so only refusing new ones bounds their memory. Above the limit, a
// partition that has at least an equal share of it may gain only another share in each MinKeyAge. That
// at most doubles the keys, and no publisher has to wait for the old ones to age.
func (g *Group) HasRoomForKey(p *Partition, now int64) bool {
	limit := youngKeyFactor * g.maxProducers()
	if g.Level < Level5 || p.hasWindow() || p.keys.count < limit/len(g.Partitions) {
		return true
	}
	if now < g.young.at || now >= g.young.at+keyCountInterval {
		g.young = g.countYoungKeys(now, limit)
	}
	share := g.young.share
	if share == 0 || p.keys.countAfter(now-MinKeyAge) < share {
		return true
	}
	pace := &p.keys.pace
	if now < pace.since || now >= pace.since+second {
		*pace = keyPace{since: now}
	}
	return pace.added <= share/(MinKeyAge/second)
}

func (g *Group) countYoungKeys(now int64, limit int) keyCount {
	g.work.Add(len(g.Partitions))
	total, partitions := 0, 0
	for _, p := range g.Partitions {
		if n := p.keys.countAfter(now - MinKeyAge); n > 0 && !p.hasWindow() {
			total += n
			partitions++
		}
	}
	if total < limit {
		return keyCount{at: now}
	}
	return keyCount{at: now, share: max(1, limit/partitions)}
}

// MayHaveForgotten reports whether the partition, at the log time now, may no longer know a key that
// it stored at or after the log time since. It needs feature level 5.
func (p *Partition) MayHaveForgotten(since, now int64) bool {
	return p.keys.forgotUpTo >= since || p.HasExpiredKeys(now) && now-since >= p.deduplication.Window
}

// assumeForgottenKeys is called when the group reaches feature level 5. Earlier checkpoints do not say
// which keys a partition has forgotten.
func (g *Group) assumeForgottenKeys() {
	g.work.Add(len(g.Partitions))
	for _, p := range g.Partitions {
		p.keys.forgotUpTo = g.LogTime
		if p.keys.count > 0 {
			p.keys.forgotUpTo = p.keys.oldest()
		}
	}
}

// tagForgotten marks the checkpoint section whose records hold a partition, 0 and the log time of the
// newest key that the partition has forgotten.
const tagForgotten = 18

func (g *Group) forgottenSection() section {
	s := section{tag: tagForgotten}
	for _, p := range g.Partitions {
		if g.Level >= Level5 && p.keys.forgotUpTo != 0 {
			s.data = appendUints(s.data, uint64(p.ID), 0, uint64(p.keys.forgotUpTo))
		}
	}
	return s
}

func (g *Group) loadForgotten(d *codec.Decoder) {
	p, _ := g.decodeOwner(d)
	if p != nil {
		p.keys.forgotUpTo = d.Int()
	}
}
