package journalv1

import (
	"iter"

	"pestle/broker/index"
	"pestle/broker/internal/replica"
	"pestle/broker/journal"
	"pestle/broker/state"
)

// Upgrade yields today's equivalents of a version 1 record of a data group, for salvage. It
// needs no other record, so it also works on the remains of a damaged journal. Any other
// record is yielded unchanged, and an invalid version 1 record not at all.
//
// Each record comes with a file number. Together with the record's At, that number locates
// the message bodies in the original files, where they must be read: the bodies in the
// yielded payloads may be zeros.
func Upgrade(file uint64, r journal.Record) iter.Seq2[uint64, journal.Record] {
	return func(yield func(uint64, journal.Record) bool) {
		payload := r.Payload
		var e replica.Entry
		if r.Kind < state.RecordCheckpoint {
			e, _ = replica.ReadRecord(r, journal.Position{File: file, Offset: r.At}) // an invalid entry has no payload
			payload = e.Payload
		}
		if r.Group == 0 || r.Kind == replica.KindConf || len(payload) == 0 || payload[0] != version {
			yield(file, r)
			return
		}
		switch r.Kind {
		case recordBodies: // skipped: only a later snapshot record says which messages these bodies belong to
		case recordMoved, state.RecordHard:
			if r.Kind == recordMoved {
				r.Kind = state.RecordMessages
			}
			r.Payload, _ = relabel(payload) // cannot fail: the version is right
			yield(file, r)
		case state.RecordCheckpoint, state.RecordSnapshot:
			upgradeImage(file, r, yield)
		default:
			if convertDataEntry(&e) == nil {
				r.Payload = replica.EncodeEntry(e.Kind, e.Origin, e.Payload)[1:]
				r.At = e.Where.Offset - int64(len(r.Payload)-len(e.Payload))
				yield(file, r)
			}
		}
	}
}

// upgradeImage yields a checkpoint or snapshot record. The messages of a snapshot come
// first, as today's broker would write them.
func upgradeImage(file uint64, r journal.Record, yield func(uint64, journal.Record) bool) {
	im, err := decodeImage(r)
	if err != nil {
		return
	}
	more := true
	for _, p := range im.data.Partitions {
		p.Messages.From(0, func(m index.Message) bool {
			if more && m.Where.File != 0 {
				payload := state.AppendCopies(nil, p.ID, []state.Copy{{Message: m, Content: make([]byte, m.Size)}})
				at := m.Where.Offset - int64(len(payload)) + int64(m.Size)
				more = yield(m.Where.File, journal.Record{Group: r.Group, Kind: state.RecordMessages, Payload: payload, At: at})
			}
			return more
		})
	}
	if more {
		out := im.record(r.Kind, r.Group, r.Index, r.Term)
		out.At = r.At
		yield(file, out)
	}
}
