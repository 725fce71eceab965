package backup

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"

	"pestle/broker/step"
)

// Ask submits a request to a node. It returns an error unless the request succeeded. Every
// backup request may be repeated.
type Ask func(step.Request) (step.Reply, error)

// Take writes a backup of a node's cluster to out. It writes nothing before the node has
// proved that it is up to date. If it fails later, the output ends with the reason instead
// of a trailer. The caller sets origin.Release and origin.Lossy.
//
// A no-op entry is committed before each group's checkpoint, so the checkpoint covers every
// publish that was acknowledged before the call. Messages are read afterwards, and those
// that every channel has finished by then are left out. The metadata comes last, so that it
// knows all topics and channels that the data groups refer to.
func Take(ask Ask, origin Origin, out io.Writer) error {
	meta, err := checkpoint(ask, 0)
	if err != nil {
		return err
	}
	askNode := ask
	ask = func(r step.Request) (step.Reply, error) {
		r.Backup = meta.Backup
		return askNode(r)
	}
	var groups []*step.Checkpoint
	for id := range meta.Groups {
		g, err := checkpoint(ask, id+1)
		if err != nil {
			return err
		}
		groups = append(groups, g)
	}
	w, err := newWriter(out)
	if err != nil {
		return err
	}
	origin.Started, origin.Node, origin.Groups = meta.Wall, meta.Node, meta.Groups
	if err := w.contents(ask, origin, groups); err != nil {
		return errors.Join(err, w.record(kindFailure, 0, []byte(err.Error())))
	}
	return w.finish()
}

// checkpoint returns a state of the group that includes everything committed before the
// call.
func checkpoint(ask Ask, group uint32) (*step.Checkpoint, error) {
	if _, err := ask(step.Request{Kind: step.ReqBarrier, Range: step.Range{Group: group}}); err != nil {
		return nil, err
	}
	reply, err := ask(step.Request{Kind: step.ReqCheckpoint, Range: step.Range{Group: group}})
	return reply.Checkpoint, err
}

// contents writes all records but the trailer.
func (w *writer) contents(ask Ask, origin Origin, groups []*step.Checkpoint) error {
	encoded, err := json.Marshal(origin)
	if err != nil {
		return err
	}
	if err := w.record(kindOrigin, 0, encoded); err != nil {
		return err
	}
	var ranges []step.Range
	for i, g := range groups {
		times := binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, uint64(max(0, g.Wall))), uint64(g.LogTime))
		if err := w.record(kindGroup, uint32(i+1), append(times, g.State...)); err != nil {
			return err
		}
		ranges, g.State = append(ranges, g.Ranges...), nil
	}
	for _, r := range ranges {
		if err := w.messages(ask, r, origin.Lossy); err != nil {
			return err
		}
	}
	meta, err := checkpoint(ask, 0)
	if err != nil {
		return err
	}
	return w.record(kindMetadata, 0, meta.State)
}

// messages copies the unfinished messages in a range.
func (w *writer) messages(ask Ask, r step.Range, lossy bool) error {
	for r.From < r.UpTo {
		reply, err := ask(step.Request{Kind: step.ReqCopy, Range: r, Lossy: lossy})
		if err == nil && reply.Copies.Count > 0 {
			err = w.record(kindMessages, r.Group, reply.Copies.Encoded)
		}
		if err != nil {
			return err
		}
		r.From = reply.Copies.UpTo
	}
	return nil
}
