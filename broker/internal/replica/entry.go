package replica

import (
	"bytes"
	"encoding/binary"
	"fmt"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/journal"
)

// The entry kinds that this package defines. Kinds 2 to 31 belong to the caller.
const (
	KindEmpty uint8 = 0 // The empty entry with which a leader starts its term.
	KindConf  uint8 = 1 // A membership change.
)

// Origin identifies the proposal from which an entry came: the proposing node, that node's
// incarnation (Life), and the node's own ID for the proposal (Ticket).
type Origin struct {
	Node   uint64
	Life   uint64
	Ticket uint64
}

// Entry is one committed entry.
type Entry struct {
	Index   uint64
	Term    uint64
	Kind    uint8
	Origin  Origin
	Payload []byte
	Where   journal.Position // Position of Payload in this node's journal.
}

// EncodeEntry encodes an entry for Group.Propose.
func EncodeEntry(kind uint8, o Origin, payload []byte) []byte {
	data := make([]byte, 0, 1+2*binary.MaxVarintLen64+8+len(payload))
	data = binary.AppendUvarint(append(data, kind), o.Node)
	data = binary.LittleEndian.AppendUint64(data, o.Life)
	return append(binary.AppendUvarint(data, o.Ticket), payload...)
}

// decodeHeader decodes the header of an entry and returns the header's size in bytes.
func decodeHeader(data []byte) (kind uint8, o Origin, size int, err error) {
	if len(data) == 0 {
		return KindEmpty, Origin{}, 0, nil
	}
	kind, rest := data[0], data[1:]
	node, n := binary.Uvarint(rest)
	if n <= 0 || len(rest) < n+8 {
		return 0, Origin{}, 0, fmt.Errorf("truncated header in an entry of kind %d", kind)
	}
	life := binary.LittleEndian.Uint64(rest[n:])
	ticket, t := binary.Uvarint(rest[n+8:])
	if t <= 0 {
		return 0, Origin{}, 0, fmt.Errorf("truncated header in an entry of kind %d", kind)
	}
	return kind, Origin{Node: node, Life: life, Ticket: ticket}, 1 + n + 8 + t, nil
}

// ToRecord converts a Raft entry to a journal record.
func ToRecord(group uint32, e *pb.Entry) journal.Record {
	r := journal.Record{Group: group, Index: e.GetIndex(), Term: e.GetTerm()}
	switch {
	case e.GetType() != pb.EntryNormal:
		r.Kind, r.Payload = KindConf, e.GetData()
	case len(e.GetData()) > 0:
		r.Kind, r.Payload = e.GetData()[0], e.GetData()[1:]
	}
	return r
}

// FromRecord is the inverse of ToRecord.
func FromRecord(r journal.Record) *pb.Entry {
	all := &struct { // one allocation for the entry and the fields that it points to
		entry       pb.Entry
		index, term uint64
		kind        pb.EntryType
	}{index: r.Index, term: r.Term, kind: pb.EntryNormal}
	e := &all.entry
	e.Index, e.Term, e.Type = &all.index, &all.term, &all.kind
	switch {
	case r.Kind == KindConf:
		e.Type, e.Data = pb.EntryConfChangeV2.Enum(), bytes.Clone(r.Payload) // Copy, because the journal's buffer is modified later.
	case r.Kind != KindEmpty:
		e.Data = bytes.Join([][]byte{{r.Kind}, r.Payload}, nil)
	}
	return e
}

// ReadRecord decodes the entry in a journal record, given the journal position of the
// record's payload.
func ReadRecord(r journal.Record, where journal.Position) (Entry, error) {
	return decode(FromRecord(r), where)
}

// decode converts a Raft entry to an Entry. The record argument is the journal position of
// its record's payload.
func decode(e *pb.Entry, record journal.Position) (Entry, error) {
	out := Entry{Index: e.GetIndex(), Term: e.GetTerm(), Where: record}
	if e.GetType() != pb.EntryNormal {
		out.Kind, out.Payload = KindConf, e.GetData()
		return out, nil
	}
	kind, origin, size, err := decodeHeader(e.GetData())
	if err != nil {
		return Entry{}, err
	}
	out.Kind, out.Origin, out.Payload = kind, origin, e.GetData()[size:]
	if size > 0 {
		out.Where.Offset += int64(size - 1) // The kind byte is stored in the record's header, not in its payload.
	}
	return out, nil
}
