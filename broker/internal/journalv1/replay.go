package journalv1

import (
	"errors"
	"fmt"

	"pestle/broker/index"
	"pestle/broker/internal/replica"
	"pestle/broker/journal"
	"pestle/broker/state"
)

// Journal is the replayed content of a version 1 journal. It holds the positions of the
// unfinished messages, but not their bodies. The zero value is ready to use.
type Journal struct {
	reader         journal.Reader
	tail           journal.Tail
	oldest, newest uint64 // first and last file with records, or 0
	identity       identity
	groups         []*group // by ID
}

// Feed replays the whole content of the next journal file. After an error, which names the
// file and the offset, the Journal must not be used any more.
func (j *Journal) Feed(file uint64, data []byte) error {
	j.reader.Old = true
	batches, err := j.reader.Feed(file, data)
	if err != nil || len(batches) == 0 {
		return err
	}
	if j.newest = file; j.oldest == 0 {
		j.oldest = file
	}
	for _, b := range batches {
		for _, r := range b.Records {
			if err := j.replay(r, b.LogTime, file == j.oldest && b.At == journal.FileHeaderSize); err != nil {
				return fmt.Errorf("journal file %d is invalid at offset %d: %w; nothing was changed: keep the data directory and report this", file, r.At-journal.RecordHeaderSize, err)
			}
		}
	}
	return nil
}

// replay processes one record of the file that is being fed. logTime is the node's clock
// when it wrote the record. The flag initial is set for the oldest file's first batch,
// which has the initial state.
func (j *Journal) replay(r journal.Record, logTime int64, initial bool) (err error) {
	switch {
	case r.Kind == state.RecordIdentity:
		j.identity, err = decodeIdentity(r.Payload)
		return err
	case j.identity.instance == 0:
		return errors.New("the journal does not start with the node's identity")
	case r.Group > state.MaxGroups:
		return fmt.Errorf("there is no group %d", r.Group)
	case logTime < 0:
		return errors.New("the log time is negative")
	}
	g, at := j.group(r.Group), journal.Position{File: j.newest, Offset: r.At}
	if r.Kind == state.KindPublish || r.Kind == state.KindLedger || r.Kind == state.RecordSnapshot {
		g.stamp = logTime
	}
	switch r.Kind {
	case recordBodies:
		return nil
	case recordMoved:
		return g.replayMoved(r.Payload, at)
	case state.RecordHard:
		d := newDecoder(r.Payload)
		g.log.Hard = replica.Hard{Term: d.Uint(), Vote: d.Uint(), Commit: d.Uint()}
		if err := d.End(); err != nil {
			return err
		}
		return g.applyUpTo(g.log.Hard.Commit)
	case state.RecordCheckpoint, state.RecordSnapshot:
		return g.replayImage(r, initial)
	}
	if r.Index <= g.applied {
		return fmt.Errorf("entry %d of group %d replaces a committed entry", r.Index, g.id)
	}
	return g.log.Put(replica.FromRecord(r), at)
}

// group returns the group with the given ID, and creates it if necessary.
func (j *Journal) group(id uint32) *group {
	for n := uint32(len(j.groups)); n <= id; n++ {
		g := &group{id: n, moved: map[uint32]*index.Index{}}
		if n == 0 {
			g.meta = newMetadata()
		} else {
			g.data = &state.Group{Keep: state.Nowhere{}}
		}
		j.groups = append(j.groups, g)
	}
	return j.groups[id]
}

func (g *group) replayMoved(payload []byte, at journal.Position) error {
	payload, err := relabel(payload)
	if err != nil {
		return err
	}
	partition, list, err := state.DecodeCopies(payload, at, nil)
	if err != nil {
		return err
	}
	if g.moved[partition] == nil {
		g.moved[partition] = &index.Index{}
	}
	for _, x := range list {
		g.moved[partition].Put(x.Message)
	}
	return nil
}

// replayImage processes a checkpoint or snapshot record. A checkpoint other than the
// initial one only repeats the result of the preceding records.
func (g *group) replayImage(r journal.Record, initial bool) error {
	im, err := decodeImage(r)
	if err != nil {
		return err
	}
	if initial || r.Kind == state.RecordSnapshot {
		g.restore(im, r)
		return nil
	}
	if err := g.applyUpTo(r.Index); err != nil {
		return err
	}
	if g.applied != r.Index || g.chain != im.chain {
		return fmt.Errorf("the checkpoint of group %d at entry %d does not match the preceding records", g.id, r.Index)
	}
	return nil
}

// Finish completes the replay after the last file. It returns an error if files are
// missing.
func (j *Journal) Finish() (err error) {
	if j.tail, err = j.reader.Finish(); err != nil || j.oldest == 0 {
		return err
	}
	if j.identity.instance == 0 {
		return fmt.Errorf("journal file %d is invalid at offset %d: the journal does not start with the node's identity", j.oldest, journal.FileHeaderSize)
	}
	j.group(0)
	for _, g := range j.groups {
		if err := g.applyUpTo(g.committedBy(j.identity.node)); err != nil {
			return fmt.Errorf("journal file %d is invalid before offset %d: %w; nothing was changed: keep the data directory and report this", j.newest, j.tail.End.Offset, err)
		}
	}
	for _, g := range j.groups[1:] {
		if err := g.locateMessages(j.oldest, j.newest); err != nil {
			return err
		}
		g.recordDeliveries()
	}
	return nil
}

// IsEmpty reports whether the journal has no records, because the node was stopped during
// its very first start.
func (j *Journal) IsEmpty() bool { return j.oldest == 0 }

// Node returns the ID of the node that wrote the journal.
func (j *Journal) Node() uint64 { return j.identity.node }

// Clustered reports whether the node belongs to a cluster with other nodes.
func (j *Journal) Clustered() bool {
	return len(j.groups) > 0 && len(j.groups[0].meta.Members) != 1
}
