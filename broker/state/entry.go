package state

import (
	"encoding/binary"
	"fmt"

	"pestle/broker/internal/codec"
)

// The kinds of log entries, which are also the kinds of their journal records. Kinds 0 and
// 1 belong to package replica. An entry's payload is one version byte followed by the
// fields of its struct in order. Numbers are uvarints, and names and bodies are prefixed
// with their length.
const (
	KindTopicCreate   = 2 // for the metadata group
	KindChannelCreate = 3 // for the metadata group
	KindChannelLeave  = 4 // for the metadata group
	KindPartitionOpen = 5
	KindChannelOpen   = 6
	KindChannelClose  = 7
	KindPublish       = 8
	KindLedger        = 9
	KindMembers       = 10 // for the metadata group
	KindDelete        = 11 // for the metadata group; the payload is a Deletion
	KindControl       = 12 // the payload is a Control

	// The remaining entry kinds need feature level 2. New kinds may use numbers up to 30.
	KindLevel      = 13 // for the metadata group; the payload is a LevelRaise
	KindSetting    = 14 // for any group
	KindDeadLetter = 15
	KindSeek       = 16
)

// TopicCreate is the entry that creates a topic with one partition. It has no effect if a
// topic of that name exists.
type TopicCreate struct{ Name string }

// Encode returns the payload of the entry.
func (e TopicCreate) Encode() []byte { return codec.AppendWord([]byte{Version}, e.Name) }

func decodeTopicCreate(in []byte) (TopicCreate, error) {
	d := NewDecoder(in)
	e := TopicCreate{Name: d.Word()}
	return e, d.End()
}

// MembersChange is the entry that replaces or removes a node, or changes whether the node
// may be a leader. Applying it a second time has no effect.
type MembersChange struct {
	Verb    uint8
	Node    uint64
	NewNode uint64 // for MemberReplace: ID of the replacement, or 0 to only remove Node
	Address string // network address of NewNode
}

// The values of MembersChange.Verb.
const (
	MemberReplace = 1
	MemberDrain   = 2
	MemberServe   = 3 // undoes MemberDrain: the node may be a leader again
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
		d.Fail(fmt.Errorf("invalid membership operation %d on node %d", e.Verb, e.Node))
	}
	return e, d.End()
}

// ChannelCreate is the entry that adds a channel to a topic, unless a channel of that name
// exists. It assigns the channel's ID and its position among the topic's channels. For an
// ephemeral channel, it also records that Node has clients on it, once per incarnation
// (Life) of that node.
type ChannelCreate struct {
	Topic, Name string
	Node, Life  uint64
}

// Encode returns the payload of the entry.
func (e ChannelCreate) Encode() []byte {
	dst := codec.AppendWord(codec.AppendWord([]byte{Version}, e.Topic), e.Name)
	return codec.AppendUint(codec.AppendUint(dst, e.Node), e.Life)
}

// ChannelLeave is the entry that records that a node no longer has clients on an ephemeral
// channel. The channel is deleted if no other node has any. Join is the number that the
// node got when it registered its clients; the entry has no effect if that registration is
// gone.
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

// PartitionOpen is the entry that creates a partition in a data group. It has no effect if
// the group already has the partition.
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

// ChannelOpen is the entry that adds a channel to a partition. The first channel starts at
// the oldest stored message, and later channels start after the newest. The entry has no
// effect if the partition already has the channel.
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

// ChannelClose is the entry that removes a channel from a partition and discards the
// messages that only this channel needed. It has no effect if the partition has no such
// channel.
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

// Attempts records how many times the message at an offset was delivered.
type Attempts struct {
	Offset uint64
	Count  uint16
}

// DueTime is when a requeued message is to be delivered, on the Raft group's clock.
type DueTime struct {
	Offset uint64
	At     int64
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
			d.Fail(fmt.Errorf("offset ranges are out of order or too large"))
		}
		spans = append(spans, Span{lo, hi})
		from = hi
	}
	return spans
}

// decodeOffset reads the next offset of an ascending list that is encoded as gaps. The
// caller passes the previous offset plus 1.
func decodeOffset(d *codec.Decoder, from uint64) uint64 {
	o := from + d.Uint()
	if d.Err == nil && (o < from || o >= MaxOffset) {
		d.Fail(fmt.Errorf("offsets are out of order or too large"))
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

func decodeAttempts(d *codec.Decoder, least uint64) []Attempts {
	n := d.Count(2)
	list := make([]Attempts, 0, n)
	from := uint64(0)
	for range n {
		o, count := decodeOffset(d, from), d.Uint()
		if d.Err == nil && (count < least || count > MaxAttempts) {
			d.Fail(fmt.Errorf("attempt count %d must be between %d and %d", count, least, MaxAttempts))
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

// The kinds of journal records that are not log entries. Like an entry, each payload starts
// with a version byte.
const (
	RecordCheckpoint = 32 // a group's whole state; see Group.Checkpoint
	RecordHard       = 33 // Raft hard state of a group: term, vote and commit index
	RecordSnapshot   = 34 // a group's whole state, received from another node; replaces the local state
	RecordMessages   = 35 // messages fetched from another node or moved by compaction; see AppendCopies
	RecordIdentity   = 36 // this node's identity and the peers that it has met
	RecordListing    = 37 // directory of the on-disk index of the previous journal file's messages
	RecordPages      = 38 // pages of the on-disk message index, with the exact position of each message
)

// Stamp sets the timestamp of an encoded entry that stores messages, or that positions a channel
// from feature level 3 on, to the time at which the leader accepted it. Other kinds of
// entries are left unchanged.
func Stamp(kind uint8, payload []byte, log int64) {
	if (StoresMessages(kind) || (kind == KindSeek || kind == KindChannelOpen) && LevelOf(payload) >= Level3) && len(payload) >= publishBody {
		binary.LittleEndian.PutUint64(payload[1:], uint64(log))
	}
}

// IsEntry reports whether a journal record of the given kind is an entry of a group's log.
func IsEntry(kind uint8) bool { return kind < RecordCheckpoint || kind > RecordPages }

// StoresMessages reports whether entries of the given kind add messages to a partition.
func StoresMessages(kind uint8) bool {
	return kind == KindPublish || kind == KindDeadLetter || kind == KindRedrive
}

// IsStamped reports whether records of the given kind carry a timestamp from their Raft
// group's clock.
func IsStamped(kind uint8) bool {
	return StoresMessages(kind) || kind == KindLedger || kind == RecordSnapshot
}

// StampOf returns an entry's timestamp, or 0 if it has none.
func StampOf(kind uint8, payload []byte) int64 {
	switch kind {
	case KindPublish, KindDeadLetter, KindRedrive:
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

// MaxAddress is the maximum length of a node's address, in bytes.
const MaxAddress = 255

// CheckForwarded validates an entry that another node has forwarded. It refuses the kinds
// that only a group's leader proposes. The last argument is the maximum delay of a deferred
// publish, in ns.
func CheckForwarded(group uint32, kind uint8, payload []byte, longest int64) error {
	switch kind {
	case KindLedger, KindLevel, KindDeadLetter, KindRedrive, KindTrim:
		return fmt.Errorf("entries of kind %d are not forwarded", kind)
	}
	return CheckEntry(group, kind, payload, longest)
}

// CheckEntry validates an entry before a leader appends it to the log, so that a malformed
// entry is never committed. The entry must already have its timestamp. The last argument is
// the maximum delay of a deferred publish, in ns.
//
// It does not check that the entry's partition exists. The partition may be opened by an
// earlier entry that a leader with a slow disk has not applied yet.
func CheckEntry(group uint32, kind uint8, payload []byte, longest int64) error {
	var err error
	switch kind {
	case KindTopicCreate:
		switch LevelOf(payload) {
		case Level1:
			_, err = decodeTopicCreate(payload)
		case Level2:
			_, err = decodePartitionedCreate(payload)
		default:
			_, err = decodeFirstUse(payload)
		}
	case KindGrow:
		_, err = decodeGrow(payload)
	case KindChannelCreate:
		_, err = decodeChannelCreate(payload)
	case KindChannelLeave:
		_, err = DecodeChannelLeave(payload)
	case KindMembership:
		_, err = DecodeMembership(payload)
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
		if err == nil {
			err = e.checkDelay(longest)
		}
	case KindLedger:
		_, err = DecodeLedger(payload)
	case KindLevel:
		_, err = decodeLevelRaise(payload)
	case KindAccess:
		_, err = DecodeAccessChange(payload)
	case KindTombstone:
		_, err = decodeTombstoneEntry(payload)
	case KindSetting:
		_, err = decodeSettingEntry(payload)
	case KindDeadLetter:
		_, err = decodeDeadLetter(payload)
	case KindDeadLetterTopic:
		_, err = decodeDeadLetterTopic(payload)
	case KindRedrive:
		_, err = decodeRedrive(payload)
	case KindSeek:
		_, err = decodeSeek(payload)
	case KindTrim, KindRemoval:
		err = checkHistoryEntry(kind, payload)
	default:
		err = fmt.Errorf("entries of kind %d are not forwarded", kind)
	}
	if err == nil && kind != KindSetting && isMetadataKind(kind) != (group == 0) {
		err = fmt.Errorf("entries of kind %d are not for group %d", kind, group)
	}
	return err
}

// isMetadataKind reports whether entries of the given kind belong only in group 0.
func isMetadataKind(kind uint8) bool {
	return kind <= KindChannelLeave || kind == KindMembers || kind == KindMembership || kind == KindDelete || kind == KindLevel || kind == KindAccess || kind == KindDeadLetterTopic || kind == KindGrow
}
