package delivery

import (
	"pestle/broker/internal/guard"
	"pestle/broker/internal/policy"
	"pestle/broker/internal/proposal"
	"pestle/broker/internal/storage"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A redrive is a setting of the channel, so it outlives the leader. The leader of each group
// scans the group's dead-letter partition once for all of the channel's partitions there, and
// proposes a state.Redrive for each of their dead letters. A new leader scans from the start
// again. The dead letters that were moved are gone by then, so none is moved twice.

const (
	scanMessages = 512                   // dead letters that one read covers
	scanBytes    = 512 << 10             // their size, unless a single one is larger
	redriveBurst = 20 * step.Millisecond // how much lost time a redrive makes up for
)

// redriver performs a channel's redrive in one group while this node leads it.
type redriver struct {
	core           *Delivery
	group, channel uint32
	partition      uint32 // ID of one of the topic's partitions
	job            policy.Redrive
	revision       uint64
	timer          step.Deadline

	// The partitions that the current scan serves, and their recorded progress by partition ID.
	// A partition that joins the redrive later is served by another scan.
	served   []*Channel
	progress map[uint32]policy.Progress
	source   uint32   // ID of the dead-letter partition
	next     uint64   // offset at which the scan continues
	end      uint64   // offset at which it ends
	found    []letter // scanned dead letters that are not proposed yet
	reading  bool
	proposed []uint64 // offsets of the dead letters that were proposed since the last read
	pending  int      // entries that are not applied yet
	warned   bool     // the log says that a dead letter is unreadable

	pace redrivePace
	proposal.Share
}

// letter is a dead letter and the channel to which it returns.
type letter struct {
	state.Copy
	to *Channel
}

// redriveKey identifies a redriver.
type redriveKey struct{ group, channel uint32 }

// startRedrive starts, replaces or stops the redriver of the channel's group, according to the
// channel's setting.
func (c *Delivery) startRedrive(ch *Channel) {
	key := redriveKey{ch.group, ch.State.ID}
	x := c.Group(ch.group).Settings.Find(ch.part.ID, ch.State.ID, policy.RedriveName)
	if r := c.redrivers[key]; r != nil && r.revision >= x.Revision {
		return
	}
	if c.stopRedrive(key); ch.leads && x.Value != nil {
		r := &redriver{core: c, group: ch.group, channel: ch.State.ID, partition: ch.part.ID, job: policy.MustDecodeRedrive(x.Value), revision: x.Revision}
		r.pace.nextAt, c.redrivers[key] = c.Now.Mono, r
		r.continueIn(1)
	}
}

func (c *Delivery) stopRedrive(key redriveKey) {
	if r := c.redrivers[key]; r != nil {
		c.Deadlines.Cancel(&r.timer)
		delete(c.redrivers, key)
	}
}

func (r *redriver) key() redriveKey { return redriveKey{r.group, r.channel} }

func (r *redriver) isStopped() bool { return r.core.redrivers[r.key()] != r }

// continueIn sets the timer, unless the redriver has been stopped.
func (r *redriver) continueIn(ns int64) {
	if c := r.core; !r.isStopped() {
		c.Deadlines.Set(&r.timer, c.Now.Mono+ns, r)
	}
}

// RedriveProgress returns the progress of a channel's redrive on a partition. It is zero
// until the redrive with the given revision has started there.
func (c *Delivery) RedriveProgress(at state.Placement, channel uint32, revision uint64) policy.Progress {
	c.Work++
	if p := policy.MustDecodeProgress(c.Group(at.Group).Settings.Get(at.Partition, channel, policy.ProgressName)); p.Revision == revision {
		return p
	}
	return policy.Progress{}
}

// Expire does the next part of the redrive.
func (r *redriver) Expire(now step.Time, fx *step.Effects) {
	c := r.core
	source := c.Group(r.group).Partition(r.source)
	switch {
	case c.Stopping != step.Serving:
		c.stopRedrive(r.key())
	case len(r.found) > 0 && source != nil:
		r.proposeFound(now, source)
	case r.reading || r.pending > 0: // their completion sets the timer
	case r.served == nil:
		r.plan()
	case source != nil && r.rewind(source) < r.end:
		r.scan(fx)
	default:
		for _, ch := range r.served {
			progress := r.progress[ch.part.ID]
			progress.Done = true
			r.record(ch, progress)
		}
		r.served, r.progress, r.found, r.proposed = nil, nil, nil, nil
	}
}

// plan prepares a scan for the partitions that are not done, or ends the redriver if there are
// none. It first records, for each partition, which dead letters the redrive takes.
func (r *redriver) plan() {
	c := r.core
	channels, agreed := r.channels()
	if !agreed {
		c.Config.Guards.Add(guard.RedriveNotAgreed)
		r.continueIn(ledgerDelay)
		return
	}
	if t := c.Meta.TopicOf(r.partition); t == nil || c.Meta.Settings.Find(t.Partition, r.channel, policy.RedriveName).Revision < r.revision {
		r.continueIn(moveRetry) // this node's metadata is behind, and may lack the dead-letter topic
		return
	}
	start := r.startingPoint(channels)
	r.progress, r.next, r.end = map[uint32]policy.Progress{}, 0, 0
	for _, ch := range channels {
		switch progress := c.RedriveProgress(state.Placement{Partition: ch.part.ID, Group: r.group}, r.channel, r.revision); {
		case progress.Revision == 0:
			start.Base = ch.State.Redriven
			r.record(ch, start)
		case !progress.Done && (r.served == nil || progress.Source == r.source):
			r.served, r.progress[ch.part.ID] = append(r.served, ch), progress
			r.source, r.end = progress.Source, max(r.end, progress.End)
		}
	}
	switch {
	case r.pending > 0:
		r.served = nil
	case r.served == nil:
		c.stopRedrive(r.key())
	default:
		r.continueIn(1)
	}
}

// channels returns the channel on each of its partitions in the group, and whether all of them
// have received the redrive's setting.
func (r *redriver) channels() (list []*Channel, agreed bool) {
	g := r.core.Group(r.group)
	r.core.Work.Add(len(g.Partitions))
	for _, p := range g.Partitions {
		if ch := r.core.Channel(p.ID, r.channel); ch != nil {
			if g.Settings.Find(p.ID, r.channel, policy.RedriveName).Revision != r.revision {
				return nil, false
			}
			list = append(list, ch)
		}
	}
	return list, true
}

// startingPoint returns the progress of a partition whose redrive starts now, without its Base.
// A partition that was added meanwhile takes the same dead letters as the others in its group.
func (r *redriver) startingPoint(channels []*Channel) policy.Progress {
	c, progress := r.core, policy.Progress{Revision: r.revision}
	for _, ch := range channels {
		if begun := c.RedriveProgress(state.Placement{Partition: ch.part.ID, Group: r.group}, r.channel, r.revision); begun.Revision != 0 {
			progress.Source, progress.End = begun.Source, begun.End
			return progress
		}
	}
	if from := c.Meta.ByName[r.job.From]; from != nil {
		if at, exists := from.FirstIn(r.group); exists && c.PartitionAt(at) != nil {
			progress.Source, progress.End = at.Partition, c.PartitionAt(at).Next
		}
	}
	return progress
}

func (r *redriver) record(ch *Channel, progress policy.Progress) {
	e := state.Setting{Partition: ch.part.ID, Channel: r.channel, Name: policy.ProgressName, Value: progress.Encode()}
	r.pending++
	r.core.Work++
	r.core.proposeAsLeader(ch, state.KindSetting, e.Encode(), r)
}

// rewind moves the scan back to the first proposed dead letter that is still stored, because
// its entry was refused or had no effect. It returns the offset at which the scan continues.
func (r *redriver) rewind(source *state.Partition) uint64 {
	r.core.Work.Add(len(r.proposed))
	for _, offset := range r.proposed {
		if source.Needs(offset) {
			r.core.Config.Guards.Add(guard.RedriveRewound)
			r.next = min(r.next, offset)
		}
	}
	r.proposed = r.proposed[:0]
	return r.next
}

// scan reads the next dead letters.
func (r *redriver) scan(fx *step.Effects) {
	f := &storage.Fetch{Group: r.group, Partition: r.source, From: r.next, UpTo: r.end, Most: scanMessages, Bytes: scanBytes, Intact: true}
	f.Done = func(fx *step.Effects) { r.scanned(f, fx) }
	r.reading = true
	r.core.writer.Fetch(f, fx)
}

// scanned keeps those of the dead letters that were read which the redrive takes.
func (r *redriver) scanned(f *storage.Fetch, fx *step.Effects) {
	c := r.core
	t := c.Meta.TopicOf(r.partition)
	if r.reading = false; r.isStopped() || t == nil {
		r.continueIn(moveRetry) // unless the redrive was stopped; this node's metadata may be behind
		return
	}
	fx.Point(step.PointRedriveScanned)
	c.Work.Add(len(f.Items))
	from, wait := r.next, int64(1)
	r.next = f.UpTo
	for _, x := range f.Items {
		if x.Content == nil {
			r.next = x.Offset
			c.consensus.StartRepair(r.group, f.Partition, x.Message, false, fx)
			break
		}
		if !r.job.IDs.Includes(state.PositionOf(f.Partition, x.Offset)) {
			continue
		}
		if ch := r.destination(t, state.Open(x.Content, x.Sum).Origin()); ch != nil && x.Offset < r.progress[ch.part.ID].End {
			r.found = append(r.found, letter{x, ch})
		}
	}
	if r.next == from {
		if wait = readRetry; !r.warned {
			r.warned = true
			fx.Error("a redrive waits for a dead letter that cannot be read from the journal", step.String("topic", r.job.From), step.Int("offset", from),
				step.Advice("if this persists, delete the message or replace the node"))
		}
	}
	r.continueIn(wait)
}

// destination returns the channel on the partition to which a dead letter of this group returns,
// or nil if it comes from another channel. If its partition no longer exists, because the topic
// was recreated or salvaged, it goes to the topic's first partition in the group.
func (r *redriver) destination(t *state.Topic, o state.Origin) *Channel {
	if o.Topic != t.Name || o.Channel != r.served[0].State.Name {
		return nil
	}
	id, _ := o.ID.Position()
	if n, exists := t.NumberOfMessage(id); exists && t.At(n).Group == r.group {
		return r.core.Channel(t.At(n).Partition, r.channel)
	}
	r.core.Config.Guards.Add(guard.RedrivePartitionGone)
	first, _ := t.FirstIn(r.group)
	return r.core.Channel(first.Partition, r.channel)
}

// proposeFound proposes as many of the scanned dead letters as the rate allows.
func (r *redriver) proposeFound(now step.Time, source *state.Partition) {
	c, pace := r.core, &r.pace
	r.countSharers()
	if wait := pace.untilTurn(now.Mono); wait > 0 {
		r.continueIn(min(wait, moveRetry))
		return
	}
	pace.nextAt = max(pace.nextAt, now.Mono-redriveBurst)
	for ; len(r.found) > 0 && pace.nextAt <= now.Mono; r.found, pace.nextAt = r.found[1:], pace.nextAt+pace.interval {
		x := r.found[0]
		if !r.canReturn(x, source) {
			c.Config.Guards.Add(guard.RedriveHeldUp)
			r.continueIn(moveRetry)
			return
		}
		original, death := state.Open(x.Content, x.Sum).Unwrap()
		e := state.Redrive{Partition: source.ID, Offset: x.Offset, Published: x.LogTime, Death: death, Target: x.to.part.ID, Channel: r.channel, Level: c.consensus.LevelFor(r.group)}
		e.Stored, e.Sum = original.Seal()
		r.pending, r.proposed = r.pending+1, append(r.proposed, x.Offset)
		c.Work++
		c.proposeAsLeader(x.to, state.KindRedrive, e.Encode(), r)
	}
	if len(r.found) == 0 {
		r.found = nil
	}
	r.continueIn(max(pace.nextAt-now.Mono, step.Millisecond))
}

// canReturn reports whether a dead letter can be proposed now. One that was stored while its
// topic was paused is not visible yet.
func (r *redriver) canReturn(x letter, source *state.Partition) bool {
	p, level := x.to.part, r.core.consensus.LevelFor(r.group)
	room := min(p.RedriveRoom(x.to.State, level), p.RedriveRoom(x.to.State, state.Level3)) // level 2 would let drop_oldest drop messages
	return x.Offset < source.End() && room > int64(r.pending) && r.core.consensus.Admits(r.group, int(x.Size), false) != storage.Full
}

// Committed continues the redrive after one of its entries was applied.
func (r *redriver) Committed(*step.Effects) {
	if r.pending--; r.pending == 0 {
		r.continueIn(1)
	}
}

// Failed continues the redrive a little later, after one of its entries was refused.
func (r *redriver) Failed(string, *step.Effects) {
	r.pending--
	r.continueIn(moveRetry)
}

// Unknown does nothing: the node no longer leads, so it has stopped the redrive.
func (r *redriver) Unknown(string, *step.Effects) {}

// GiveUp does nothing, for the same reason as Unknown.
func (r *redriver) GiveUp(*step.Effects) {}

// Redriven handles an applied state.Redrive. It takes the dead letter away from the channels
// of its topic, and makes the message available to the channel that it returns to.
func (c *Delivery) Redriven(group uint32, done state.Applied) {
	if done.Moved == nil {
		return
	}
	c.Removed(state.Applied{Partition: c.Group(group).Partition(done.Moved.Partition), From: done.Moved.Offset, Affected: done.Affected})
	c.Work.Add(len(done.Partition.Channels))
	for _, shared := range done.Partition.Channels {
		if ch := c.Channel(done.Partition.ID, shared.ID); shared.ID == done.Moved.Channel {
			c.Wake(ch)
		} else if ch.leads {
			ch.done++
		}
	}
}
