package consensus

import (
	"cmp"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/guard"
	"pestle/broker/internal/storage"
	"pestle/broker/state"
	"pestle/broker/step"
)

// fetch is a response to another node's request for messages, while the messages are being
// read from disk.
type fetch struct {
	*storage.Fetch
	to    uint64
	lossy bool // The requester also accepts unreadable messages, with zeros for their bodies.
}

// receiveFetch handles a request for a range of a partition's messages. It starts to read
// them, and answerFetch sends the response.
func (c *Consensus) receiveFetch(from uint64, group uint32, d *codec.Decoder, fx *step.Effects) error {
	f := &fetch{Fetch: c.writer.NewFetch(group, d.Uint32()), to: from}
	f.From, f.UpTo, f.Bytes, f.Most = d.Uint(), d.Uint(), min(d.Uint(), uint64(c.pieceBytes())), cmp.Or(c.Config.Thresholds.PieceMessages, pieceMessages)
	f.MostGuard, f.BytesGuard = guard.PieceMessages, guard.PieceBytes
	f.Done = func(*step.Effects) { c.answerFetch(f) }
	f.lossy = len(d.In) > 0
	f.Placeholders = f.lossy && c.Meta.Level >= state.Level2 // Level 1 has no entry that repairs them.
	if d.Err != nil || group == 0 || group >= uint32(len(c.Replicas)) {
		return d.Err
	}
	s, p := c.Replicas[group], c.Group(group).Partition(f.Partition)
	if u := s.laggards[from]; u != nil {
		u.silent = 0
	}
	if p == nil && s.Leads {
		c.answerFetch(f) // The partition's topic was deleted.
		return nil
	}
	if p == nil || f.From >= min(f.UpTo, p.Next) {
		return nil
	}
	f.UpTo = min(f.UpTo, p.Next)
	c.writer.Fetch(f.Fetch, fx)
	return nil
}

// answerFetch sends the fetched messages. It stops at the first unreadable message, unless
// f.lossy is set; then it sends zeros for each unreadable body.
func (c *Consensus) answerFetch(f *fetch) {
	size := 64
	for i := range f.Items {
		x := &f.Items[i]
		if x.Content == nil && !f.lossy {
			f.UpTo, f.Items = x.Offset, f.Items[:i]
			break
		}
		if x.Content == nil {
			x.Content = make([]byte, x.Size)
		}
		size += len(x.Content) + state.CopyOverhead
	}
	if f.UpTo <= f.From {
		return // The requester will retry with another node.
	}
	s := c.Replicas[f.Group]
	whole := max(s.Applied, s.whole) // Any message missing from the response was finished by consumers at or before this log index.
	c.peers.SendData(f.to, s.messageStream(), size, func(body []byte) []byte {
		body = codec.AppendUint(codec.AppendUint(body, uint64(f.Group)), f.From)
		body = codec.AppendUint(codec.AppendUint(body, f.UpTo), whole)
		return state.AppendCopies(body, f.Partition, f.Items)
	})
	c.writer.Release(f.Fetch)
}
