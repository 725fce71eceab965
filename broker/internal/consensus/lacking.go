package consensus

import "pestle/broker/state"

// A node with a full disk has little room left in its journal file, and needs it to free the disk.
// It must not spend that room on a part of a snapshot whose other messages will not fit.

// lacking is an estimate of the messages that an incoming snapshot needs and this node lacks.
type lacking struct {
	index uint64 // of the snapshot; 0 if there is no estimate yet
	bytes int64  // their size when the estimate was made, or some size above the room at that time
	room  int64  // the room in the journal file at that time
}

// wouldWasteRoom reports whether the disk is full, and too small for the rest of the incoming snapshot. A
// node that stands in for an absent one can lengthen its file.
func (c *Consensus) wouldWasteRoom(s *Replica) bool {
	a, w := s.Incoming, c.writer
	if canGrow := w.Fits(w.Room() + 1); canGrow || s.standsIn() || a.pieces[0].payload == nil {
		return false
	}
	if a.lacking.index != a.index || a.lacking.room < w.Room() {
		a.lacking = lacking{index: a.index, room: w.Room()}
		for _, p := range a.parts {
			a.lacking.bytes += c.lackedBytes(s, p, a.lacking.room-a.lacking.bytes)
		}
	}
	return a.lacking.bytes > a.lacking.room
}

// lackedBytes estimates the size of the messages that this node lacks in a partition of the incoming
// snapshot, from the average size of those since its own last one. It stops counting above limit.
func (c *Consensus) lackedBytes(s *Replica, p *state.Partition, limit int64) (bytes int64) {
	count, total := p.Published(0, p.Next), p.Bytes
	if own := c.Group(s.ID).Partition(p.ID); own != nil {
		count, total = count-own.Published(0, own.Next), total-own.Bytes
	}
	for at := c.nextMissing(s, p); at < p.Next && bytes <= limit; at = p.NextNeeded(at + 1) {
		bytes += total/count + state.CopyOverhead
	}
	return bytes
}
