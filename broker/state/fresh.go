package state

import (
	"math/bits"

	"pestle/broker/internal/codec"
)

// A restored cluster must not give out the message IDs that the original gave out after the backup,
// nor those of an earlier restore of that backup. Its nodes are restored separately and must start
// with equal states, so the restore cannot choose the new offsets. Instead, each partition skips
// ahead before it stores its first message, by more the later that happens.

const (
	// marginShare is the inverse of the part of the unused offsets that a restore always skips.
	marginShare = 4096
	// periodShare is the inverse of the part that it skips for each period since the backup. The
	// first period is a day, which gives 1.5 million offsets a second. Each further one is twice as
	// long, so that no backup is too old.
	periodShare = 128
	firstPeriod = 24 * 3600 * 1_000_000_000
)

// freshOffsets says where the partitions of a restored group continue. It is zero in any other.
type freshOffsets struct {
	floor uint64 // a partition that ends below this offset has yet to skip
	since int64  // log time of the backup
}

// at returns the offset to which a partition skips at a log time.
func (f freshOffsets) at(now int64) uint64 {
	if f.floor == 0 {
		return 0
	}
	perPeriod := (MaxOffset - f.floor) / periodShare
	offset, elapsed, period := f.floor, uint64(max(0, now-f.since)), uint64(firstPeriod)
	for ; elapsed >= period; period *= 2 {
		elapsed -= period
		offset += perPeriod
	}
	hi, lo := bits.Mul64(perPeriod, elapsed)
	part, _ := bits.Div64(hi, lo, period)
	return offset + part
}

// WithFreshOffsets returns the data groups of a backup, changed so that they skip the offsets which
// may have been used since. It needs feature level 5. The argument has, for each group, the log
// time up to which the backup knows it. The results share their partitions with s.
func (s *Shared) WithFreshOffsets(times []int64) []*Group {
	used := uint64(0)
	for i, g := range s.Groups {
		used = max(used, g.fresh.at(times[i]))
		for _, p := range g.Partitions {
			used = max(used, p.Next)
		}
	}
	var groups []*Group
	for i, original := range s.Groups {
		g := *original
		g.Level = max(g.Level, Level2) // an older checkpoint has no sections
		g.fresh = freshOffsets{floor: used + (MaxOffset-used)/marginShare, since: times[i]}
		groups = append(groups, &g)
	}
	return groups
}

// IsRestoreJump reports whether a partition that continues at an offset in place of the expected one has
// skipped as far as it does after a restore. That is billions of offsets, unless few are left.
func IsRestoreJump(expected, offset uint64) bool {
	return offset > expected && offset-expected >= (MaxOffset-expected)/marginShare
}

// skipUsed is called before a partition stores messages. It returns the number of offsets that the
// partition has skipped, which count as finished in every channel.
func (g *Group) skipUsed(p *Partition) uint64 {
	if p.Next >= g.fresh.floor {
		return 0
	}
	s := Span{p.Next, g.fresh.at(g.LogTime)}
	p.unused.Add(s)
	if p.keptFrom() <= s.Lo {
		p.gaps.Add(s)
	}
	g.work.Add(len(p.Channels))
	for _, ch := range p.Channels {
		ch.Finished.Add(s)
	}
	if p.Paused && p.pausedAt == s.Lo {
		p.pausedAt = s.Hi
	}
	p.Next = s.Hi
	return s.Hi - s.Lo
}

// Published returns the number of messages that the partition has ever stored with offsets in [lo, hi).
func (p *Partition) Published(lo, hi uint64) int64 {
	return int64(hi-lo) - p.unused.countIn(Span{lo, hi})
}

// Extent returns the number of offsets that a channel has finished or may deliver. Besides the visible
// ones from its start on, those are the offsets that the partition has skipped while it was paused.
func (p *Partition) Extent(ch *Channel) int64 {
	return int64(p.End()-ch.Start) + p.unused.countIn(Span{p.End(), p.Next})
}

// tagFresh marks the checkpoint section of a restored group, which has one record: the floor and the
// time of freshOffsets, and for each partition that has skipped offsets, its ID and those offsets.
const tagFresh = 17

func (g *Group) freshSection() section {
	s := section{tag: tagFresh}
	if g.fresh.floor == 0 {
		return s
	}
	s.data = appendUints(nil, g.fresh.floor, uint64(g.fresh.since))
	for _, p := range g.Partitions {
		if p.unused.Count() > 0 {
			s.data = appendSpans(appendUints(s.data, uint64(p.ID), 0), p.unused.Spans())
		}
	}
	return s
}

func (g *Group) loadFresh(d *codec.Decoder) {
	g.fresh = freshOffsets{floor: min(d.Uint(), MaxOffset), since: d.Int()}
	for len(d.In) > 0 && d.Err == nil {
		p, _ := g.decodeOwner(d)
		if p != nil {
			p.unused = offsetsOf(decodeSpans(d), 0)
		}
	}
}
