package journalv1

import (
	"fmt"
	"maps"
	"slices"

	"pestle/broker/codec"
	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/replica"
	"pestle/broker/state"
	"pestle/broker/storage"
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

const (
	batchBytes   = 1 << 20 // bytes of messages that are written at a time
	messageCost  = 64      // bytes that a message usually takes beyond its body, at most
	messageRatio = 48      // bytes of a file per message at least, so that its index stays small
	diskBlock    = 4 << 10 // bytes between the two copies of an index page
)

// Size returns the number of messages that Convert copies, and about how many bytes the new
// journal takes with files of the given size.
func (j *Journal) Size(fileSize int64) (messages, bytes int64) {
	for _, g := range j.groups[1:] {
		for _, p := range g.data.Partitions {
			p.Messages.Tally(func(_ uint64, n, size int64) { messages, bytes = messages+n, bytes+size+n*messageCost })
		}
	}
	head := int64(2 * diskBlock)
	for _, r := range j.checkpoints() {
		head += journal.RecordSize(len(r.Payload))
	}
	bytes += (bytes/fileSize+2)*head + fileSize
	for _, g := range j.groups {
		bytes += g.log.Size()
	}
	return messages, bytes
}

// Convert writes the content of a journal that is not empty in today's format. It can be
// called only once, after Finish.
//
// The result looks like a journal in which compaction has just moved every unfinished
// message. Each file starts with the node's state and the index of the previous file's
// messages. The last file has the log entries that are not known to be committed, and free
// space for the node to continue in.
func (j *Journal) Convert(t Target) error {
	w := &writer{Target: t, source: j, checkpoints: j.checkpoints()}
	if err := w.startFile(); err != nil {
		return err
	}
	for _, g := range j.groups[1:] {
		for _, p := range g.data.Partitions {
			if err := w.copyMessages(g.id, p); err != nil {
				return err
			}
		}
	}
	if err := w.startFile(); err != nil {
		return err
	}
	for _, g := range j.groups {
		if err := w.copyLog(g); err != nil {
			return err
		}
	}
	return w.finish()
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
	Target
	source      *Journal
	checkpoints []journal.Record

	end      journal.Position             // where the next batch goes
	bytes    int64                        // size of the messages in the current file
	messages int64                        // number of the messages in the current file
	indexes  map[storage.Key]*index.Index // messages in the current file
	buffer   []byte
}

// write appends bytes to the current file.
func (w *writer) write(data []byte) error {
	at := w.end
	w.end.Offset += int64(len(data))
	return w.Write(at, data)
}

// writeBatch appends a batch that declares everything before it durable. That is true by
// the time a broker reads the file.
func (w *writer) writeBatch(logTime int64, records ...journal.Record) error {
	b := journal.Batch{Durable: w.end, LogTime: logTime, WallTime: w.source.tail.WallTime, Records: records}
	w.buffer = journal.AppendBatch(w.buffer[:0], w.Salt, w.end, b)
	return w.write(w.buffer)
}

// startFile starts the next file with the records that recovery expects there.
func (w *writer) startFile() error {
	j, previous := w.source, w.end
	records := []journal.Record{j.identity.record(j.groups[0].meta.clusterID())}
	records = append(append(records, w.listing()...), w.checkpoints...)
	w.end = journal.Position{File: max(w.FirstFile, previous.File+1)}
	w.bytes, w.messages, w.indexes = 0, 0, map[storage.Key]*index.Index{}
	head := journal.AppendFileHeader(nil, w.end.File, w.Salt)
	return w.write(journal.AppendBatch(head, w.Salt, journal.Position{File: w.end.File, Offset: int64(len(head))},
		journal.Batch{Durable: previous, LogTime: j.tail.LogTime, WallTime: j.tail.WallTime, Records: records}))
}

// listing returns the records that index the current file's messages, in the format of
// storage.Writer.PutListing.
func (w *writer) listing() []journal.Record {
	var x index.Listing
	for _, key := range slices.Sorted(maps.Keys(w.indexes)) {
		x.Add(w.indexes[key], uint64(key), w.end.File)
	}
	if len(x.Pages) > 0 {
		x.Pages = append(x.Pages, make([]byte, diskBlock)...)
	}
	groups := w.source.groups[1:]
	payload := codec.AppendUint([]byte{state.Version}, uint64(len(groups)))
	for _, g := range groups {
		payload = codec.AppendInt(payload, g.stamp)
	}
	payload = append(codec.AppendUint(payload, uint64(len(x.Pages))), x.Directory...)
	records := []journal.Record{{Kind: state.RecordListing, Payload: payload}}
	if pages := (journal.Record{Kind: state.RecordPages, Payload: x.Pages}); len(x.Pages) > 0 {
		records = append(records, pages, pages)
	}
	return records
}

// copyMessages copies the unfinished messages of a partition.
func (w *writer) copyMessages(group uint32, p *state.Partition) (err error) {
	var list []state.Copy
	pending := int64(0) // size of the messages in list
	flush := func() error {
		defer func() { list, pending = list[:0], 0 }()
		return w.writeMessages(group, p.ID, list)
	}
	p.Messages.From(0, func(m index.Message) bool {
		if w.bytes >= w.FileSize || w.messages >= w.FileSize/messageRatio {
			if err = flush(); err == nil {
				err = w.startFile()
			}
		} else if pending >= batchBytes {
			err = flush()
		}
		if err != nil {
			return false
		}
		x := state.Copy{Message: m}
		x.Content, err = w.body(m)
		size := int64(m.Size) + state.CopyOverhead
		list, pending, w.bytes, w.messages = append(list, x), pending+size, w.bytes+size, w.messages+1
		return err == nil
	})
	if err != nil {
		return err
	}
	return flush()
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
	body, err := w.Read(m.Where, int64(m.Size))
	if err == nil && (len(body) != int(m.Size) || journal.Sum(body) != m.Sum) {
		err = fmt.Errorf("journal file %d is damaged at offset %d: a message does not match its checksum; nothing was changed: check the disk, and recover the intact messages with pestle broker salvage", m.Where.File, m.Where.Offset)
	}
	return slices.Clone(body), err
}

// writeMessages writes messages of one partition as a batch, and adds them to the index of
// the current file.
func (w *writer) writeMessages(group, partition uint32, list []state.Copy) error {
	if len(list) == 0 {
		return nil
	}
	payload := state.AppendCopies(nil, partition, list)
	at := journal.Position{File: w.end.File, Offset: w.end.Offset + journal.BatchHeaderSize + journal.RecordHeaderSize}
	_, placed, err := state.DecodeCopies(payload, at, list[:0])
	if err != nil {
		return err
	}
	key := storage.KeyOf(group, partition)
	if w.indexes[key] == nil {
		w.indexes[key] = &index.Index{}
	}
	for _, x := range placed {
		w.indexes[key].Put(x.Message)
	}
	if err := w.writeBatch(w.source.tail.LogTime, journal.Record{Group: group, Kind: state.RecordMessages, Payload: payload}); err != nil {
		return err
	}
	w.Copied(len(list))
	return nil
}

// copyLog translates and writes a group's entries that are not known to be committed. The
// batch has the log time at which the node last wrote to the group, from which recovery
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
	return w.writeBatch(g.stamp, records...)
}

// finish ends the last file with an empty batch that has the original journal's last clock
// readings, and fills the file's free space with zeros.
func (w *writer) finish() error {
	durable := w.end
	if err := w.writeBatch(w.source.tail.LogTime); err != nil {
		return err
	}
	size := w.end.Offset + w.FileSize
	witness := journal.Position{File: w.end.File, Offset: journal.WitnessAt(w.end.Offset)}
	err := w.write(journal.AppendWitness(make([]byte, witness.Offset-w.end.Offset), w.Salt, witness, durable))
	zeros := make([]byte, min(batchBytes, w.FileSize))
	for err == nil && w.end.Offset < size {
		err = w.write(zeros[:min(int64(len(zeros)), size-w.end.Offset)])
	}
	return err
}
