package client

import (
	"cmp"
	"fmt"
	"slices"

	"pestle/broker/state"
	"pestle/broker/step"
)

// A backup is a checkpoint, followed by the messages that the checkpoint refers to and that
// are still stored when their turn comes. A message that becomes a dead letter in between, or
// is redriven, would be in neither of its two places. The node therefore keeps such messages
// in memory until the backup has copied them, and they are restored where the checkpoint has
// them.

const (
	maxMovedBytes = 256 << 20                  // memory for the moved messages of one backup and group
	movedOverhead = 160                        // approximate memory of a moved message besides its content
	backupIdle    = 360_000 * step.Millisecond // time without a request after which a backup counts as abandoned
)

// backupMoves holds the messages of one group that were moved during one backup.
type backupMoves struct {
	admin  *admin
	backup uint64
	group  uint32
	// left holds, by partition, the offsets that the backup has yet to copy.
	left    map[uint32]state.Span
	moved   map[uint32]*state.ByOffset[state.Copy] // by partition
	copying uint32                                 // the partition that the backup asked for last
	bytes   int
	broken  string // why some moved message may be missing; empty if none is
	timer   step.Deadline
}

// watchMoves starts to keep the messages in the given ranges that are moved.
func (c *admin) watchMoves(backup uint64, group uint32, ranges []step.Range) {
	c.endWatches(func(w *backupMoves) bool { return w.backup == backup && w.group == group }) // the request was repeated
	w := &backupMoves{admin: c, backup: backup, group: group, left: map[uint32]state.Span{}, moved: map[uint32]*state.ByOffset[state.Copy]{}}
	for _, r := range ranges {
		w.left[r.Partition] = state.Span{Lo: r.From, Hi: r.UpTo}
	}
	c.backups = append(c.backups, w)
	c.Deadlines.Set(&w.timer, c.Now.Mono+backupIdle, w)
}

func (c *admin) endWatches(ends func(*backupMoves) bool) {
	c.backups = slices.DeleteFunc(c.backups, func(w *backupMoves) bool {
		if ends(w) {
			c.Deadlines.Cancel(&w.timer)
		}
		return ends(w)
	})
}

// Expire forgets an abandoned backup.
func (w *backupMoves) Expire(step.Time, *step.Effects) {
	w.admin.endWatches(func(other *backupMoves) bool { return other == w })
}

// movesFor returns the moved messages that a ReqCopy must include, or nil if they are not
// known. It releases those that the backup has copied.
func (c *admin) movesFor(r *step.Request) (found *backupMoves) {
	for _, w := range c.backups {
		if w.backup != r.Backup {
			continue
		}
		if c.Deadlines.Set(&w.timer, c.Now.Mono+backupIdle, w); w.group == r.Range.Group {
			found = w
		}
	}
	if found != nil {
		found.release(r.Range)
	}
	return found
}

// release forgets the messages that precede a range. A backup copies a group's partitions
// one after the other.
func (w *backupMoves) release(r step.Range) {
	if w.copying != r.Partition {
		w.releaseBelow(w.copying, state.MaxOffset)
		w.copying = r.Partition
	}
	w.releaseBelow(r.Partition, r.From)
}

func (w *backupMoves) releaseBelow(partition uint32, offset uint64) {
	w.left[partition] = state.Span{Lo: offset, Hi: w.left[partition].Hi}
	if moved := w.moved[partition]; moved != nil {
		for o, x := range moved.From(0) {
			if w.admin.Work++; o >= offset {
				break
			}
			w.bytes -= len(x.Content) + movedOverhead
		}
		moved.Delete(state.Span{Hi: offset})
	}
}

// Moved keeps a message that an applied entry has moved for the backups that still need it.
func (c *admin) Moved(group uint32, m *state.Move) {
	for _, w := range c.backups {
		if m == nil || w.group != group || w.broken != "" {
			continue
		}
		if left := w.left[m.Partition]; m.Offset < left.Lo || m.Offset >= left.Hi {
			continue
		}
		if w.moved[m.Partition] == nil {
			w.moved[m.Partition] = &state.ByOffset[state.Copy]{}
		}
		if moved := w.moved[m.Partition]; !moved.Has(m.Offset) {
			x := m.Original()
			moved.Set(m.Offset, x)
			w.bytes += len(x.Content) + movedOverhead
		}
		if w.bytes > maxMovedBytes {
			w.broken = fmt.Sprintf("more than %d MiB of messages became dead letters or were redriven before the backup could copy them; pause those channels or stop the redrive, and try again", maxMovedBytes>>20)
			clear(w.moved)
		}
	}
}

// MovesUnknown fails the backups that may have missed a move, because a snapshot has
// replaced the state of a group.
func (c *admin) MovesUnknown(group uint32) {
	hasMoves := func(p *state.Partition) bool {
		return slices.ContainsFunc(p.Channels, func(ch *state.Channel) bool { return ch.Dead > 0 || ch.Redriven > 0 })
	}
	for _, w := range c.backups {
		if w.group == group && slices.ContainsFunc(c.Group(group).Partitions, hasMoves) {
			w.broken = "this node fell behind its cluster during the backup, so it may have missed dead letters; try again"
		}
	}
}

// merge adds the moved messages from an offset on to the stored messages that were read,
// which cover the offsets below upTo. It returns a lower bound if it has to leave some out.
func (w *backupMoves) merge(partition uint32, stored []state.Copy, from, upTo uint64) ([]state.Copy, uint64) {
	if w == nil || w.moved[partition] == nil {
		return stored, upTo
	}
	all, size := stored, 0
	for o, x := range w.moved[partition].From(from) {
		if o >= upTo || size >= maxCopyBytes {
			upTo = min(upTo, o)
			break
		}
		all, size = append(all, x), size+len(x.Content)+movedOverhead
	}
	w.admin.Work.Add(len(all))
	slices.SortStableFunc(all, func(a, b state.Copy) int { return cmp.Compare(a.Offset, b.Offset) })
	all = slices.CompactFunc(all, func(a, b state.Copy) bool { return a.Offset == b.Offset })
	return slices.DeleteFunc(all, func(x state.Copy) bool { return x.Offset >= upTo }), upTo
}
