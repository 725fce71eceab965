package journalv1

import (
	"fmt"
	"slices"

	"pestle/broker/index"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/newjournal"
	"pestle/broker/internal/replica"
	"pestle/broker/journal"
	"pestle/broker/state"
)

// Target describes the journal that Convert writes.
type Target struct {
	FirstFile uint64 // number of the first file
	FileSize  int64  // approximate size of each file, in bytes
	Salt      uint64 // random value for the files' checksums

	// Read returns size bytes of the original journal. They need to be valid only until the
	// next call.
	Read func(at journal.Position, size int64) ([]byte, error)
	// Write writes to a file of the new journal. The calls are in ascending order of their
	// positions, without gaps, and there are always at least two files.
	Write func(at journal.Position, data []byte) error
	// Copied is called after each write of messages, with their number.
	Copied func(messages int)
}

// Size returns the number of messages that Convert copies, and about how many bytes the new
// journal takes with files of the given size.
func (j *Journal) Size(fileSize int64) (messages, bytes int64) {
	for _, g := range j.groups[1:] {
		for _, p := range g.data.Partitions {
			p.Messages.Tally(func(_ uint64, n, size int64) { messages, bytes = messages+n, bytes+size })
		}
	}
	bytes = newjournal.Size(j.checkpoints(), messages, bytes, fileSize)
	for _, g := range j.groups {
		bytes += g.log.Size()
	}
	return messages, bytes
}

// Convert writes the journal's content in the current format. The journal must not be
// empty. Convert can be called only once, after Finish.
//
// The last file has the log entries that are not known to be committed.
func (j *Journal) Convert(t Target) error {
	w := &writer{read: t.Read, Writer: newjournal.Writer{
		FirstFile: t.FirstFile, FileSize: t.FileSize, Salt: t.Salt, Write: t.Write, Copied: t.Copied,
		Identity: j.identity.record(j.groups[0].meta.clusterID()), Checkpoints: j.checkpoints(),
		LogTime: j.tail.LogTime, WallTime: j.tail.WallTime,
	}}
	for _, g := range j.groups[1:] {
		w.Stamps = append(w.Stamps, g.stamp)
	}
	if err := w.StartFile(); err != nil {
		return err
	}
	for _, g := range j.groups[1:] {
		for _, p := range g.data.Partitions {
			if err := w.copyMessages(g.id, p); err != nil {
				return err
			}
		}
	}
	if err := w.StartFile(); err != nil {
		return err
	}
	for _, g := range j.groups {
		if err := w.copyLog(g); err != nil {
			return err
		}
	}
	return w.Finish()
}

// checkpoints returns each group's checkpoint and Raft hard state.
func (j *Journal) checkpoints() (list []journal.Record) {
	for _, g := range j.groups {
		h := g.log.Hard
		hard := codec.AppendUint(codec.AppendUint(codec.AppendUint([]byte{state.Version}, h.Term), h.Vote), g.applied)
		list = append(list,
			g.record(state.RecordCheckpoint, g.id, g.applied, g.appliedTerm),
			journal.Record{Group: g.id, Kind: state.RecordHard, Term: h.Term, Payload: hard})
	}
	return list
}

// writer writes the files of the new journal.
type writer struct {
	newjournal.Writer
	read func(at journal.Position, size int64) ([]byte, error) // see Target.Read
}

// copyMessages copies the unfinished messages of a partition.
func (w *writer) copyMessages(group uint32, p *state.Partition) (err error) {
	p.Messages.From(0, func(m index.Message) bool {
		x := state.Copy{Message: m}
		if x.Content, err = w.body(m); err == nil {
			err = w.Add(group, p.ID, x)
		}
		return err == nil
	})
	return err
}

// body returns a copy of a message's body.
//
// A snapshot can list a message without a body, if committed entries after the snapshot
// finish it. Such a message is never delivered, because the node must apply those entries
// before it can become the leader. It gets zeros, which do not match its checksum.
func (w *writer) body(m index.Message) ([]byte, error) {
	if m.Where.File == 0 {
		return make([]byte, m.Size), nil
	}
	body, err := w.read(m.Where, int64(m.Size))
	if err == nil && (len(body) != int(m.Size) || journal.Sum(body) != m.Sum) {
		err = fmt.Errorf("journal file %d is damaged at offset %d: a message does not match its checksum; nothing was changed: check the disk, and recover the intact messages with pestle broker salvage", m.Where.File, m.Where.Offset)
	}
	return slices.Clone(body), err
}

// copyLog translates and writes a group's entries that are not known to be committed. Their
// batch gets the time at which the node last wrote to the group. From that, recovery
// computes how far the group's clock has advanced since.
func (w *writer) copyLog(g *group) error {
	var records []journal.Record
	for g.applied < g.log.Last() {
		original := g.log.Record(g.id, g.applied+1)
		e, err := g.next()
		if err != nil {
			return fmt.Errorf("journal file %d is invalid at offset %d: entry %d of group %d: %w; nothing was changed: keep the data directory and report this", e.Where.File, e.Where.Offset, e.Index, g.id, err)
		}
		r := journal.Record{Group: g.id, Index: e.Index, Term: e.Term}
		// An entry that cannot be applied had no effect on any node, and becomes an empty one.
		switch applies := g.apply(e) == nil; {
		case e.Kind == replica.KindConf:
			r = original
		case applies && e.Kind != replica.KindEmpty:
			r.Kind, r.Payload = e.Kind, replica.EncodeEntry(e.Kind, e.Origin, e.Payload)[1:]
		}
		records = append(records, r)
	}
	if len(records) == 0 {
		return nil
	}
	return w.WriteBatch(g.stamp, records...)
}
