package backup

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"slices"

	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Ask submits a request to a node. It returns an error unless the request succeeded. Every
// backup request may be repeated.
type Ask func(step.Request) (step.Reply, error)

// cutTries is how often a backup starts before it gives up on a node that keeps falling behind.
const cutTries = 3

// Take writes a backup of a node's cluster to out. It writes nothing before the node has
// proved that it is up to date. If it fails later, the output ends with the reason instead
// of a trailer. The caller sets origin.Release and origin.Lossy.
func Take(ask Ask, origin Origin, out io.Writer) error {
	s := &session{node: ask}
	defer s.end()
	err := s.cut()
	for try := 1; try < cutTries && s.interrupted; try++ {
		s.end()
		err = s.cut()
	}
	if err != nil {
		return err
	}
	w, err := newWriter(out)
	if err != nil {
		return err
	}
	origin.Started, origin.Node, origin.Groups = s.start.Wall, s.start.Node, s.start.Groups
	if err := s.write(w, origin); err != nil {
		return errors.Join(err, w.record(kindFailure, 0, []byte(err.Error())))
	}
	return w.finish()
}

// session is one backup of a node.
type session struct {
	node        Ask
	start       step.Checkpoint
	groups      []*step.Checkpoint
	meta        *step.Checkpoint
	interrupted bool // the last request got step.CodeInterrupted
}

func (s *session) ask(r step.Request) (step.Reply, error) {
	r.Backup = s.start.Backup
	reply, err := s.node(r)
	s.interrupted = reply.Code == step.CodeInterrupted
	return reply, err
}

func (s *session) end() {
	if s.start.Backup != 0 {
		_, _ = s.ask(step.Request{Kind: step.ReqEndBackup}) // otherwise the node ends it after a while
	}
	*s = session{node: s.node}
}

// cut gets the checkpoints of all groups. The metadata comes last, so that it knows all topics and
// channels that the data groups refer to.
func (s *session) cut() error {
	reply, err := s.ask(step.Request{Kind: step.ReqStartBackup})
	if err != nil {
		return err
	}
	s.start = *reply.Checkpoint
	for id := range s.start.Groups {
		g, err := s.checkpoint(id + 1)
		if err != nil {
			return err
		}
		s.groups = append(s.groups, g)
	}
	s.meta, err = s.checkpoint(0)
	return err
}

// checkpoint returns a state of the group that has every message that was committed before the call.
func (s *session) checkpoint(group uint32) (*step.Checkpoint, error) {
	if _, err := s.ask(step.Request{Kind: step.ReqBarrier, Range: step.Range{Group: group}}); err != nil {
		return nil, err
	}
	reply, err := s.ask(step.Request{Kind: step.ReqCheckpoint, Range: step.Range{Group: group}})
	return reply.Checkpoint, err
}

// source is a partition as the backup has it.
type source struct {
	*state.Partition
	group  uint32
	length int64
}

// write writes all records but the trailer.
func (s *session) write(w *writer, origin Origin) error {
	encoded, err := json.Marshal(origin)
	if err != nil {
		return err
	}
	if err := w.record(kindOrigin, 0, encoded); err != nil {
		return err
	}
	var sources []source
	for i, x := range s.groups {
		times := binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, uint64(max(0, x.Wall))), uint64(x.LogTime))
		if err := w.record(kindGroup, uint32(i+1), append(times, x.State...)); err != nil {
			return err
		}
		g, err := state.LoadGroup(x.State, state.Nowhere{})
		if err != nil {
			return err
		}
		x.State = nil
		for _, p := range g.Partitions {
			sources = append(sources, source{p, uint32(i + 1), p.Lacks()})
		}
	}
	// A short queue is soon finished, and would then keep the node's journal files while a long one is copied.
	slices.SortStableFunc(sources, func(a, b source) int { return cmp.Compare(a.length, b.length) })
	for _, p := range sources {
		if err := s.copyMessages(w, p, origin.Lossy); err != nil {
			return err
		}
	}
	return w.record(kindMetadata, 0, s.meta.State)
}

// copyMessages writes every message that a partition needs.
func (s *session) copyMessages(w *writer, p source, lossy bool) error {
	for next := p.NextNeeded(0); next < p.Next; {
		reply, err := s.ask(step.Request{Kind: step.ReqCopy, Topic: p.Topic, Range: step.Range{Group: p.group, Partition: p.ID, From: next, UpTo: p.Next}, Lossy: lossy})
		if err != nil {
			return err
		}
		if reply.Copies.SkipTo != 0 {
			next = p.NextNeeded(reply.Copies.SkipTo)
			continue
		}
		_, received, err := state.DecodeCopies(reply.Copies.Encoded, journal.Position{}, nil)
		if err != nil {
			return err
		}
		needed := received[:0]
		for _, m := range received {
			if m.Offset == next {
				needed = append(needed, m)
				next = p.NextNeeded(next + 1)
			}
		}
		encoded := state.AppendCopies(make([]byte, 0, len(reply.Copies.Encoded)), p.ID, needed)
		if err := w.record(kindMessages, p.group, encoded); err != nil {
			return err
		}
	}
	return nil
}
