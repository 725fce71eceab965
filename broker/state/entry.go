package state

import (
	"encoding/binary"
	"fmt"

	"pestle/broker/codec"
	"pestle/broker/journal"
)

// Kinds of entries, which are the journal's record kinds too; the first two are
// those of package replica. What an entry holds is one version byte and then the
// fields of its struct in order: numbers as uvarints, names and bodies with their
// length before them.
const (
	KindTopicCreate   = 2 // group 0
	KindChannelCreate = 3 // group 0
	KindChannelLeave  = 4 // group 0
	KindPartitionOpen = 5
	KindChannelOpen   = 6
	KindChannelClose  = 7
	KindPublish       = 8
	KindLedger        = 9
	KindMembers       = 10 // group 0
	KindDelete        = 11 // group 0; see control.go
	KindControl       = 12 // see control.go
)

// TopicCreate makes a topic of one partition. It does nothing when there is
// one of the name.
type TopicCreate struct{ Name string }

// Encode returns the payload of the entry.
func (e TopicCreate) Encode() []byte { return codec.AppendWord([]byte{Version}, e.Name) }

func decodeTopicCreate(in []byte) (TopicCreate, error) {
	d := NewDecoder(in)
	e := TopicCreate{Name: d.Word()}
	return e, d.End()
}

// MembersChange changes who is in the cluster, or who may lead. It does nothing
// when that is so already.
type MembersChange struct {
	Verb    uint8
	Node    uint64
	NewNode uint64 // MemberReplace: who comes instead; 0: nobody
	Address string // of NewNode
}

// The verbs of a MembersChange.
const (
	MemberReplace = 1
	MemberDrain   = 2
	MemberServe   = 3 // the opposite
)

// Encode returns the payload of the entry.
func (e MembersChange) Encode() []byte {
	dst := codec.AppendUint(codec.AppendUint([]byte{Version, e.Verb}, e.Node), e.NewNode)
	return codec.AppendWord(dst, e.Address)
}

func decodeMembersChange(in []byte) (MembersChange, error) {
	d := NewDecoder(in)
	e := MembersChange{Verb: d.Byte(), Node: d.Uint(), NewNode: d.Uint(), Address: d.Text(MaxAddress)}
	if d.Err == nil && (e.Verb < MemberReplace || e.Verb > MemberServe || e.Node == 0) {
		d.Fail(fmt.Errorf("it does %d to node %d, which there is not", e.Verb, e.Node))
	}
	return e, d.End()
}

// ChannelCreate gives a channel its id and its place in the topic's order,
// unless the topic has one of the name. An ephemeral one is joined by the node,
// unless it has been in that life.
type ChannelCreate struct {
	Topic, Name string
	Node, Life  uint64
}

// Encode returns the payload of the entry.
func (e ChannelCreate) Encode() []byte {
	dst := codec.AppendWord(codec.AppendWord([]byte{Version}, e.Topic), e.Name)
	return codec.AppendUint(codec.AppendUint(dst, e.Node), e.Life)
}

func decodeChannelCreate(in []byte) (ChannelCreate, error) {
	d := NewDecoder(in)
	e := ChannelCreate{Topic: d.Word(), Name: d.Word(), Node: d.Uint(), Life: d.Uint()}
	return e, d.End()
}

// ChannelLeave ends a node's join of an ephemeral channel, which goes when no
// other node has joined it. It does nothing when there is no such join.
type ChannelLeave struct {
	Topic         string
	Channel, Join uint32
}

// Encode returns the payload of the entry.
func (e ChannelLeave) Encode() []byte {
	dst := codec.AppendUint(codec.AppendWord([]byte{Version}, e.Topic), uint64(e.Channel))
	return codec.AppendUint(dst, uint64(e.Join))
}

// DecodeChannelLeave reads the payload of a KindChannelLeave.
func DecodeChannelLeave(in []byte) (ChannelLeave, error) {
	d := NewDecoder(in)
	e := ChannelLeave{Topic: d.Word(), Channel: d.Uint32(), Join: d.Uint32()}
	return e, d.End()
}

// PartitionOpen makes a partition in the group it is proposed to. It does
// nothing when the group has it.
type PartitionOpen struct {
	Partition uint32
	Topic     string
}

// Encode returns the payload of the entry.
func (e PartitionOpen) Encode() []byte {
	return codec.AppendWord(codec.AppendUint([]byte{Version}, uint64(e.Partition)), e.Topic)
}

func decodePartitionOpen(in []byte) (PartitionOpen, error) {
	d := NewDecoder(in)
	e := PartitionOpen{Partition: d.Uint32(), Topic: d.Word()}
	return e, d.End()
}

// ChannelOpen starts a channel in a partition: the first one at the beginning of
// what is stored, any other behind it. It does nothing when the partition has it.
type ChannelOpen struct {
	Partition uint32
	Channel   uint32
	Name      string
}

// Encode returns the payload of the entry.
func (e ChannelOpen) Encode() []byte {
	dst := codec.AppendUint(codec.AppendUint([]byte{Version}, uint64(e.Partition)), uint64(e.Channel))
	return codec.AppendWord(dst, e.Name)
}

func decodeChannelOpen(in []byte) (ChannelOpen, error) {
	d := NewDecoder(in)
	e := ChannelOpen{Partition: d.Uint32(), Channel: d.Uint32(), Name: d.Word()}
	return e, d.End()
}

// ChannelClose ends a channel in a partition; what only it needed is
// forgotten. It does nothing when the partition has no such channel.
type ChannelClose struct{ Partition, Channel uint32 }

// Encode returns the payload of the entry.
func (e ChannelClose) Encode() []byte {
	return codec.AppendUint(codec.AppendUint([]byte{Version}, uint64(e.Partition)), uint64(e.Channel))
}

func decodeChannelClose(in []byte) (ChannelClose, error) {
	d := NewDecoder(in)
	e := ChannelClose{Partition: d.Uint32(), Channel: d.Uint32()}
	return e, d.End()
}

// publish stores messages: what one or more PUBs, MPUBs or DPUBs that waited for
// the partition at the same time had, in their order. The log time stands first,
// in 8 bytes, for the leader to write. The messages go on to the entry's end;
// each has its length, the CRC-32C of its body (4 bytes) and its body.
type publish struct {
	Partition uint32
	LogTime   int64 // log time at which the leader took it, ns: the messages' timestamp
	delay     int64 // that long after it they are delivered, ns; 0: at once
	count     uint64
	entry     []byte
	first     int // where in it the messages begin
}

// publishBody is where a publish goes on behind its log time.
const publishBody = 1 + 8

// Due is the log time before which the messages are not delivered; 0: at once.
func (e publish) Due() int64 {
	if e.delay == 0 {
		return 0
	}
	return e.LogTime + e.delay
}

// published is one message of a publish entry.
type published struct {
	Body []byte
	Sum  uint32
	At   int // where the body stands in the entry
}

// PublishHead begins a publish entry, which AppendMessage goes on with.
func PublishHead(partition uint32, delay int64) []byte {
	dst := append(make([]byte, 0, 256), Version)
	dst = binary.LittleEndian.AppendUint64(dst, 0)
	return codec.AppendInt(codec.AppendUint(dst, uint64(partition)), delay)
}

// MessageHead is the most that an entry has in front of a body, in bytes.
const MessageHead = binary.MaxVarintLen32 + 4

// AppendMessage adds a message to a publish entry.
func AppendMessage(dst, body []byte) []byte {
	dst = binary.LittleEndian.AppendUint32(codec.AppendUint(dst, uint64(len(body))), journal.Sum(body))
	return append(dst, body...)
}

// DecodePublish leaves the bodies where they are in the entry.
func DecodePublish(in []byte) (publish, error) {
	d := NewDecoder(in)
	e := publish{LogTime: int64(d.Fixed64()), Partition: d.Uint32(), delay: d.Int()}
	if d.Err == nil && (e.LogTime < 0 || e.LogTime+e.delay < e.LogTime) {
		d.Fail(fmt.Errorf("its log time is %d and its delay %d", e.LogTime, e.delay))
	}
	for e.entry, e.first = in, len(in)-len(d.In); len(d.In) > 0; e.count++ {
		e.next(d)
	}
	if d.Err == nil && e.count == 0 {
		d.Fail(fmt.Errorf("it has no messages"))
	}
	return e, d.End()
}

// Messages yields them in their order.
func (e *publish) Messages(yield func(published) bool) {
	for d := (codec.Decoder{In: e.entry[e.first:]}); len(d.In) > 0 && yield(e.next(&d)); {
	}
}

// next reads a message from the rest of the entry.
func (e *publish) next(rest *codec.Decoder) published {
	size, sum := rest.Uint(), rest.Fixed32()
	at := len(e.entry) - len(rest.In)
	return published{Body: rest.Take(size), Sum: sum, At: at}
}

// Ledger is what happened on one channel of a partition since its last
// ledger entry.
type Ledger struct {
	Partition uint32
	Channel   uint32
	AsOf      int64      // log time at which it was proposed, ns
	Watermark uint64     // every message that was delivered once has a lower offset
	Finished  []Span     // ascending, as gaps and lengths
	Attempts  []Attempts // ascending, as gaps; only where 2 or more
	Due       []DueTime  // ascending, as gaps; of what was requeued
}

// Attempts is how often a message was delivered.
type Attempts struct {
	Offset uint64
	Count  uint16
}

// DueTime is when a requeued message is to be delivered, in log time.
type DueTime struct {
	Offset uint64
	At     int64
}

// Encode returns the payload of the entry.
func (e Ledger) Encode() []byte {
	dst := codec.AppendUint(codec.AppendUint([]byte{Version}, uint64(e.Partition)), uint64(e.Channel))
	dst = codec.AppendUint(codec.AppendInt(dst, e.AsOf), e.Watermark)
	dst = appendSpans(dst, e.Finished)
	dst = appendAttempts(dst, e.Attempts)
	return appendDueTimes(dst, e.Due)
}

// DecodeLedger reads the payload of a KindLedger.
func DecodeLedger(in []byte) (Ledger, error) {
	d := NewDecoder(in)
	e := Ledger{Partition: d.Uint32(), Channel: d.Uint32(), AsOf: d.Int(), Watermark: d.Uint()}
	e.Finished = decodeSpans(d)
	e.Attempts = decodeAttempts(d)
	e.Due = decodeDueTimes(d)
	return e, d.End()
}

func appendSpans(dst []byte, spans []Span) []byte {
	dst = codec.AppendUint(dst, uint64(len(spans)))
	from := uint64(0)
	for _, s := range spans {
		dst = codec.AppendUint(codec.AppendUint(dst, s.Lo-from), s.Hi-s.Lo)
		from = s.Hi
	}
	return dst
}

func decodeSpans(d *codec.Decoder) []Span {
	n := d.Count(2)
	spans := make([]Span, 0, n)
	from := uint64(0)
	for i := range n {
		gap, length := d.Uint(), d.Uint()
		lo := from + gap
		hi := lo + length
		if d.Err == nil && (lo < from || hi <= lo || i > 0 && gap == 0 || hi > MaxOffset) {
			d.Fail(fmt.Errorf("its spans of offsets are out of order or range"))
		}
		spans = append(spans, Span{lo, hi})
		from = hi
	}
	return spans
}

// offset reads one of an ascending list of offsets, of which from-1 was the
// last.
func decodeOffset(d *codec.Decoder, from uint64) uint64 {
	o := from + d.Uint()
	if d.Err == nil && (o < from || o >= MaxOffset) {
		d.Fail(fmt.Errorf("its offsets are out of order or range"))
	}
	return o
}

func appendAttempts(dst []byte, list []Attempts) []byte {
	dst = codec.AppendUint(dst, uint64(len(list)))
	from := uint64(0)
	for _, x := range list {
		dst = codec.AppendUint(codec.AppendUint(dst, x.Offset-from), uint64(x.Count))
		from = x.Offset + 1
	}
	return dst
}

func decodeAttempts(d *codec.Decoder) []Attempts {
	n := d.Count(2)
	list := make([]Attempts, 0, n)
	from := uint64(0)
	for range n {
		o, count := decodeOffset(d, from), d.Uint()
		if d.Err == nil && (count < 2 || count > MaxAttempts) {
			d.Fail(fmt.Errorf("a number of attempts is %d, which is not in 2..%d", count, MaxAttempts))
		}
		list = append(list, Attempts{o, uint16(count)})
		from = o + 1
	}
	return list
}

func appendDueTimes(dst []byte, list []DueTime) []byte {
	dst = codec.AppendUint(dst, uint64(len(list)))
	from := uint64(0)
	for _, x := range list {
		dst = codec.AppendInt(codec.AppendUint(dst, x.Offset-from), x.At)
		from = x.Offset + 1
	}
	return dst
}

func decodeDueTimes(d *codec.Decoder) []DueTime {
	n := d.Count(2)
	list := make([]DueTime, 0, n)
	from := uint64(0)
	for range n {
		o := decodeOffset(d, from)
		list = append(list, DueTime{o, d.Int()})
		from = o + 1
	}
	return list
}

// Kinds of records that are no entries. What they hold begins with a version
// byte, like an entry.
const (
	RecordCheckpoint = 32 // a group's whole state, see groupState
	RecordHard       = 33 // term, vote and commit index of a group
	RecordSnapshot   = 34 // the same, from another node: what the node had before gives way
	RecordMessages   = 35 // messages from another node, or whose file is to go, see AppendCopies
	RecordIdentity   = 36 // who this node is, and whom it has met
	RecordListing    = 37 // which messages are in the file before, see package storage
	RecordPages      = 38 // where exactly, see package index
)

// Stamp gives an entry the log time at which the leader took it.
func Stamp(kind uint8, payload []byte, log int64) {
	if kind == KindPublish && len(payload) >= publishBody {
		binary.LittleEndian.PutUint64(payload[1:], uint64(log))
	}
}

// IsStamped reports that records of a kind carry the log time of their group.
func IsStamped(kind uint8) bool {
	return kind == KindPublish || kind == KindLedger || kind == RecordSnapshot
}

// StampOf is the log time that an entry carries; 0: none.
func StampOf(kind uint8, payload []byte) int64 {
	switch kind {
	case KindPublish:
		if len(payload) >= publishBody {
			return int64(binary.LittleEndian.Uint64(payload[1:]))
		}
	case KindLedger:
		if e, err := DecodeLedger(payload); err == nil {
			return e.AsOf
		}
	}
	return 0
}

// MaxAddress is the longest address of a node in bytes.
const MaxAddress = 255

// CheckEntry looks whether an entry of another node is one at all: what is
// committed must be one. The partition that it is for may not be here yet: that is
// in the log before it, and a leader whose disk is slow applies later than others.
// Longest is that of a deferral in ns.
func CheckEntry(group uint32, kind uint8, payload []byte, longest int64) error {
	var err error
	switch kind {
	case KindTopicCreate:
		_, err = decodeTopicCreate(payload)
	case KindChannelCreate:
		_, err = decodeChannelCreate(payload)
	case KindChannelLeave:
		_, err = DecodeChannelLeave(payload)
	case KindMembers:
		_, err = decodeMembersChange(payload)
	case KindDelete:
		_, err = DecodeDeletion(payload)
	case KindControl:
		_, err = DecodeControl(payload)
	case KindPartitionOpen:
		_, err = decodePartitionOpen(payload)
	case KindChannelOpen:
		_, err = decodeChannelOpen(payload)
	case KindChannelClose:
		_, err = decodeChannelClose(payload)
	case KindPublish:
		var e publish
		e, err = DecodePublish(payload)
		if err == nil && e.delay > longest {
			err = fmt.Errorf("its delay is %d ns, which is more than %d", e.delay, longest)
		}
	default:
		err = fmt.Errorf("entries of kind %d are not forwarded", kind)
	}
	if meta := kind <= KindChannelLeave || kind == KindMembers || kind == KindDelete; err == nil && meta != (group == 0) {
		err = fmt.Errorf("entries of kind %d are not for group %d", kind, group)
	}
	return err
}

// Version is the first byte of every entry.
const Version = 3

// NewDecoder begins to read a payload behind its version.
func NewDecoder(in []byte) *codec.Decoder {
	d := &codec.Decoder{In: in}
	if v := d.Byte(); d.Err == nil && v != Version {
		d.Fail(fmt.Errorf("its version is %d and this program reads %d", v, Version))
	}
	return d
}
