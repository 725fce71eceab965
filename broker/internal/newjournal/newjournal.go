// Package newjournal writes a complete journal for a node that is not running, from a state
// and its messages.
//
// The result looks like a journal in which compaction has just moved every unfinished
// message. Each file starts with the node's state and the index of the previous file's
// messages. The last file has free space for the node to continue in.
//
//det:ring0
package newjournal

import (
	"maps"
	"slices"

	"pestle/broker/index"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/storage"
	"pestle/broker/journal"
	"pestle/broker/state"
)

const (
	batchBytes   = 1 << 20 // bytes of messages that are written at a time
	messageCost  = 64      // upper estimate of a message's overhead beyond its body, in bytes
	messageRatio = 48      // a file holds at most one message per this many bytes, so that its index stays small
	diskBlock    = 4 << 10 // bytes between the two copies of an index page
)

// Writer writes a journal. Set the exported fields, and then call StartFile, Add for each
// message, StartFile again, optionally WriteBatch, and Finish.
type Writer struct {
	FirstFile uint64 // number of the first file
	FileSize  int64  // approximate size of each file, in bytes
	Salt      uint64 // random value for the files' checksums

	Identity    journal.Record
	Checkpoints []journal.Record // each group's checkpoint and Raft hard state

	// Stamps holds, for each data group, the node's clock when the group last got a
	// timestamped record. LogTime and WallTime are the last readings of the node's clock
	// and the wall clock. From these, recovery computes how far each group's clock has
	// advanced since.
	Stamps            []int64
	LogTime, WallTime int64

	// Write writes to a file of the new journal. The calls are in ascending order of their
	// positions, without gaps.
	Write func(at journal.Position, data []byte) error
	// Copied is called after each write of messages, with their number.
	Copied func(messages int)

	end      journal.Position             // where the next batch goes
	bytes    int64                        // size of the messages in the current file
	messages int64                        // number of the messages in the current file
	indexes  map[storage.Key]*index.Index // messages in the current file
	buffer   []byte

	key          storage.Key  // partition of the pending messages
	pending      []state.Copy // messages that are not written yet
	pendingBytes int64
}

// Size returns about how many bytes a journal takes that has the given checkpoints, number
// of messages and bytes of bodies.
func Size(checkpoints []journal.Record, messages, bodies, fileSize int64) int64 {
	head := int64(2 * diskBlock)
	for _, r := range checkpoints {
		head += journal.RecordSize(len(r.Payload))
	}
	bytes := bodies + messages*messageCost
	return bytes + (bytes/fileSize+2)*head + fileSize
}

// write appends bytes to the current file.
func (w *Writer) write(data []byte) error {
	at := w.end
	w.end.Offset += int64(len(data))
	return w.Write(at, data)
}

// WriteBatch appends a batch that declares everything before it durable. That is true by
// the time a broker reads the file.
func (w *Writer) WriteBatch(logTime int64, records ...journal.Record) error {
	b := journal.Batch{Durable: w.end, LogTime: logTime, WallTime: w.WallTime, Records: records}
	w.buffer = journal.AppendBatch(w.buffer[:0], w.Salt, w.end, b)
	return w.write(w.buffer)
}

// StartFile starts the next file with the records that recovery expects there.
func (w *Writer) StartFile() error {
	if err := w.flush(); err != nil {
		return err
	}
	previous := w.end
	records := slices.Concat([]journal.Record{w.Identity}, w.listing(), w.Checkpoints)
	w.end = journal.Position{File: max(w.FirstFile, previous.File+1)}
	w.bytes, w.messages, w.indexes = 0, 0, map[storage.Key]*index.Index{}
	head := journal.AppendFileHeader(nil, w.end.File, w.Salt)
	return w.write(journal.AppendBatch(head, w.Salt, journal.Position{File: w.end.File, Offset: int64(len(head))},
		journal.Batch{Durable: previous, LogTime: w.LogTime, WallTime: w.WallTime, Records: records}))
}

// listing returns the records that index the current file's messages, in the format of
// storage.Writer.PutListing.
func (w *Writer) listing() []journal.Record {
	var x index.Listing
	for _, key := range slices.Sorted(maps.Keys(w.indexes)) {
		x.Add(w.indexes[key], uint64(key), w.end.File)
	}
	if len(x.Pages) > 0 {
		x.Pages = append(x.Pages, make([]byte, diskBlock)...)
	}
	payload := codec.AppendUint([]byte{state.Version}, uint64(len(w.Stamps)))
	for _, stamp := range w.Stamps {
		payload = codec.AppendInt(payload, stamp)
	}
	payload = append(codec.AppendUint(payload, uint64(len(x.Pages))), x.Directory...)
	records := []journal.Record{{Kind: state.RecordListing, Payload: payload}}
	if pages := (journal.Record{Kind: state.RecordPages, Payload: x.Pages}); len(x.Pages) > 0 {
		records = append(records, pages, pages)
	}
	return records
}

// Add adds a message, whose Content must not change afterwards. The messages of a partition
// must be added in the order of their offsets.
func (w *Writer) Add(group, partition uint32, x state.Copy) (err error) {
	key := storage.KeyOf(group, partition)
	if w.bytes >= w.FileSize || w.messages >= w.FileSize/messageRatio {
		err = w.StartFile()
	} else if key != w.key || w.pendingBytes >= batchBytes {
		err = w.flush()
	}
	size := int64(x.Size) + state.CopyOverhead
	w.key, w.pending, w.pendingBytes = key, append(w.pending, x), w.pendingBytes+size
	w.bytes, w.messages = w.bytes+size, w.messages+1
	return err
}

// flush writes the pending messages as a batch, and adds them to the index of the current
// file.
func (w *Writer) flush() error {
	if len(w.pending) == 0 {
		return nil
	}
	group, partition := w.key.Split()
	payload := state.AppendCopies(make([]byte, 0, w.pendingBytes), partition, w.pending)
	w.pending, w.pendingBytes = w.pending[:0], 0
	at := journal.Position{File: w.end.File, Offset: w.end.Offset + journal.BatchHeaderSize + journal.RecordHeaderSize}
	_, placed, err := state.DecodeCopies(payload, at, w.pending)
	if err != nil {
		return err
	}
	if w.indexes[w.key] == nil {
		w.indexes[w.key] = &index.Index{}
	}
	for _, x := range placed {
		w.indexes[w.key].Put(x.Message)
	}
	if err := w.WriteBatch(w.LogTime, journal.Record{Group: group, Kind: state.RecordMessages, Payload: payload}); err != nil {
		return err
	}
	w.Copied(len(placed))
	return nil
}

// Finish ends the last file with an empty batch that has the last clock readings, and fills
// the file's free space with zeros.
func (w *Writer) Finish() error {
	durable := w.end
	if err := w.WriteBatch(w.LogTime); err != nil {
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
