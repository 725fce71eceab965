package replica

import (
	"encoding/binary"
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/internal/codec"
)

// The flags of an encoded Raft message. The encoding is as follows, with numbers as
// uvarints:
//
//	type, 1 byte · flags, 1 byte (1: reject, 2: a snapshot follows)
//	from · to · term · log term · index · commit · vote · reject hint
//	length and bytes of the context
//	number of entries, each: term · index · type (1 byte) · length · bytes
//	the snapshot: index · term · members (see AppendConf)
const (
	flagReject   = 1
	flagSnapshot = 2
)

// AppendMessage appends the encoding of m, which must be addressed to another node.
func AppendMessage(dst []byte, m *pb.Message) []byte {
	flags := byte(0)
	if m.GetReject() {
		flags |= flagReject
	}
	snapshot := m.GetType() == pb.MsgSnap
	if snapshot {
		flags |= flagSnapshot
	}
	dst = append(dst, byte(m.GetType()), flags)
	for _, x := range [...]uint64{
		m.GetFrom(), m.GetTo(), m.GetTerm(), m.GetLogTerm(), m.GetIndex(), m.GetCommit(), m.GetVote(), m.GetRejectHint(),
	} {
		dst = binary.AppendUvarint(dst, x)
	}
	dst = appendBytes(dst, m.GetContext())
	dst = binary.AppendUvarint(dst, uint64(len(m.GetEntries())))
	for _, e := range m.GetEntries() {
		dst = binary.AppendUvarint(binary.AppendUvarint(dst, e.GetTerm()), e.GetIndex())
		dst = appendBytes(append(dst, byte(e.GetType())), e.GetData())
	}
	if snapshot {
		s := m.GetSnapshot()
		dst = binary.AppendUvarint(binary.AppendUvarint(dst, s.GetMetadata().GetIndex()), s.GetMetadata().GetTerm())
		dst = AppendConf(dst, ConfOf(s.GetMetadata().GetConfState()))
	}
	return dst
}

func appendBytes(dst, b []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(b))), b...)
}

// AppendConf appends the encoding of a membership: four lists, each a count followed by the
// node IDs, and one byte for AutoLeave.
func AppendConf(dst []byte, c Conf) []byte {
	for _, list := range [...][]uint64{c.Voters, c.Learners, c.VotersOutgoing, c.LearnersNext} {
		dst = binary.AppendUvarint(dst, uint64(len(list)))
		for _, id := range list {
			dst = binary.AppendUvarint(dst, id)
		}
	}
	if c.AutoLeave {
		return append(dst, 1)
	}
	return append(dst, 0)
}

// DecodeConf reads what AppendConf wrote.
func DecodeConf(in *codec.Decoder) Conf {
	d := decoder{*in}
	c := d.conf()
	*in = d.Decoder
	return c
}

// DecodeMessage decodes a message from another node, or returns an error that describes why
// it is malformed. The message does not refer to the input.
func DecodeMessage(in []byte) (*pb.Message, error) {
	d := decoder{codec.Decoder{In: in}}
	kind, flags := pb.MessageType(d.Byte()), d.Byte()
	if d.Err == nil && !fromPeer(kind) {
		return nil, fmt.Errorf("unexpected Raft message type %d from a peer", kind)
	}
	m := &pb.Message{
		Type: kind.Enum(), From: new(d.Uint()), To: new(d.Uint()), Term: new(d.Uint()), LogTerm: new(d.Uint()),
		Index: new(d.Uint()), Commit: new(d.Uint()), Vote: new(d.Uint()), RejectHint: new(d.Uint()),
		Reject: new(flags&flagReject != 0), Context: slices.Clone(d.Bytes()),
	}
	if len(m.Context) == 0 {
		m.Context = nil
	}
	for n := d.Count(4); n > 0 && d.Err == nil; n-- {
		m.Entries = append(m.Entries, d.entry())
	}
	if flags&flagSnapshot != 0 {
		m.Snapshot = Snapshot(d.Uint(), d.Uint(), d.conf())
	}
	switch {
	case d.Err != nil:
		return nil, d.Err
	case len(d.In) > 0:
		return nil, fmt.Errorf("%d trailing bytes after the Raft message", len(d.In))
	case flags&^(flagReject|flagSnapshot) != 0 || (kind == pb.MsgSnap) != (m.Snapshot != nil):
		return nil, fmt.Errorf("invalid flags %#x for Raft message type %d", flags, kind)
	}
	return m, nil
}

// fromPeer reports whether messages of this type are sent between nodes.
func fromPeer(kind pb.MessageType) bool {
	switch kind {
	case pb.MsgApp, pb.MsgAppResp, pb.MsgVote, pb.MsgVoteResp, pb.MsgPreVote, pb.MsgPreVoteResp,
		pb.MsgSnap, pb.MsgHeartbeat, pb.MsgHeartbeatResp, pb.MsgTimeoutNow:
		return true
	}
	return false
}

// decoder decodes the parts of a Raft message.
type decoder struct{ codec.Decoder }

func (d *decoder) entry() *pb.Entry {
	e := &pb.Entry{Term: new(d.Uint()), Index: new(d.Uint())}
	kind := pb.EntryType(d.Byte())
	if d.Err == nil && kind != pb.EntryNormal && kind != pb.EntryConfChangeV2 {
		d.Fail(fmt.Errorf("unknown Raft entry type %d", kind))
	}
	// Copy the data: the log keeps entries for a long time, and the frame's buffer is reused.
	e.Type, e.Data = kind.Enum(), slices.Clone(d.Bytes())
	if len(e.Data) == 0 {
		e.Data = nil
	}
	return e
}

func (d *decoder) conf() Conf {
	var c Conf
	for _, list := range [...]*[]uint64{&c.Voters, &c.Learners, &c.VotersOutgoing, &c.LearnersNext} {
		for n := d.Count(1); n > 0; n-- {
			*list = append(*list, d.Uint())
		}
	}
	c.AutoLeave = d.Byte() != 0
	return c
}
