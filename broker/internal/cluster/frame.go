package cluster

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/guard"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A frame carries all items that one node sends to another in one step, so the heartbeats
// of all groups travel together. Numbers with a stated width are little-endian; all others
// are uvarints.
//
//	magic, 1 byte · version, 1 byte
//	sender's cluster ID, 8 bytes; 0 if the sender is joining and does not know it
//	from · sender's instance number, 8 bytes
//	to · receiver's instance number as the sender has durably recorded it, 8 bytes; 0 if unknown
//	length and bytes of the sender's address
//	flags: 1 if the sender knows that the cluster has started, 2 if it cannot create its next journal file, 4 if it will need that file soon, 8 if it is behind in some group, 16 always (see sinceRelease090); bits 8 to 31 hold its Levels
//	items, each: kind, 1 byte · length · bytes
//	CRC-32C of all preceding bytes, 4 bytes
const (
	frameMagic   = 'P'
	frameVersion = 4

	// sinceRelease090 is the flag that only release 0.9.0 and later ones set. Earlier ones know
	// neither Piece nor Mark, and 0.10.0 ignores a frame without it.
	sinceRelease090 = 16
)

// ErrOldRelease is the error for a frame from a release that cannot share a cluster with this one.
var ErrOldRelease = errors.New("the frame is from a release older than 0.10.0")

// The kinds of items in a frame, each with the fields of its body. Hello, Welcome and
// Retired concern node identity, which this package manages.
const (
	// Hello asks the receiver to record the sender's instance number. Its body is empty or
	// holds the sender's version; see sendVersion.
	Hello = 1
	// Raft carries a Raft message. Its fields are the group, a time in nanoseconds and the
	// message (see package replica). In a heartbeat, the time is the leader's log time (the
	// group's clock). In an append response, it is how long the follower took to
	// acknowledge the entries.
	Raft = 2
	// Forward carries a proposal to the leader. Its fields are: group · term · sequence
	// number · sequence number up to which the sender has all responses · sender's
	// incarnation, 8 bytes · ticket (the proposal's ID) · kind, 1 byte · whether it may use
	// reserved disk space, 1 byte · payload.
	Forward = 3
	// Taken accepts a Forward: group · term · sequence number · incarnation, 8
	// bytes.
	Taken = 4
	// Fetch requests stored messages: group · partition · first offset · end offset
	// (exclusive) · maximum bytes · one extra byte if unreadable messages are wanted too.
	Fetch = 6
	// Messages is the response to Fetch. It omits messages that consumers have finished.
	// Its fields are: group · first offset · end offset (exclusive) · a log index by which
	// all omitted messages were finished · messages (see state.AppendCopies).
	Messages = 7
	// Transfer requests a leadership transfer: group · ID of the new leader.
	Transfer = 8
	// Welcome is the response to Hello. It needs no body, because the frame header carries
	// the instance numbers. As the first item of a frame, it may describe the sender's
	// cluster; see the introduction type.
	Welcome = 9
	// Retired tells the receiver that it is no longer a member of any group. It has no
	// body.
	Retired = 10
	// AskState requests the next chunk of a snapshot's state. Its fields are: group · log
	// index of the snapshot, or 0 to request a new one · bytes received so far.
	AskState = 11
	// GroupState is the response to AskState and carries one snapshot chunk. Its fields
	// are: group · index · term · members · hash of the applied entries, 8 bytes · total
	// size of the state · offset of this chunk · bytes.
	GroupState = 12
	// Relay carries a segment of a session between a consumer's node and a group's leader,
	// from feature level 2 on: group · segment (see package relay).
	Relay = 13
	// Refused refuses a Forward: group · term · sequence
	// number · incarnation, 8 bytes · cause (see proposal.Cause), 1 byte · text.
	Refused = 14
	// AskProgress requests a Progress. Its fields are: sender's incarnation, 8 bytes · sender's tick.
	AskProgress = 15
	// Progress is the response to AskProgress: the fields of the request · a step.Progress
	// (see consensus.appendProgress).
	Progress = 16
	// Answers carries a consumer's answers to the node that delivered the messages over HTTP,
	// from feature level 3 on. Package client has the format.
	Answers = 17
	// Answered is the response to Answers.
	Answered = 18
	// Piece carries a part of a long data item: the item's kind, 1 byte · its group · its number, 8 bytes ·
	// the length of its body · the offset of this part · bytes.
	Piece = 21
	// Mark asks for a Receipt: a number, 8 bytes.
	Mark = 22
	// Receipt says that the frame with a Mark has arrived: the number of that Mark, 8 bytes · the
	// sender's monotonic time in nanoseconds, 8 bytes.
	Receipt = 23
)

// Send queues one control item for a node. Flush sends it at the end of the step.
func (p *Peers) Send(to uint64, kind byte, body []byte) {
	p.Compose(to, kind, len(body), func(dst []byte) []byte { return append(dst, body...) })
}

// Compose is like Send, but the body callback appends the body directly to the output
// buffer. The size argument is an estimate of the body's length.
func (p *Peers) Compose(to uint64, kind byte, size int, body func(dst []byte) []byte) {
	const width = 4 // Bytes of the length field, a padded uvarint. Four are enough for any frame.
	dst := append(slices.Grow(p.out[to], 1+width+size), kind, 0, 0, 0, 0)
	from := len(dst)
	dst = body(dst)
	length := dst[from-width : from]
	for i := range length {
		length[i] = byte((len(dst)-from)>>(7*i)) | 0x80
	}
	length[width-1] &^= 0x80
	p.out[to] = dst
}

// Flush sends the queued items as frames. The frames carry the flag begun, which means that
// this node knows that the cluster has started.
//
// A node that is quarantined (excluded from Raft) discards all queued items instead. So
// does a new node whose identity is not durable yet, because a power loss would give it a
// different instance number.
func (p *Peers) Flush(begun bool, fx *step.Effects) {
	p.announce()
	p.serveLinks()
	const first = 1 // The journal's first batch, which holds the identity.
	if p.Quarantine != "" || p.freshIdentity && !p.writer.IsDurable(first) && !p.writer.Memory() {
		clear(p.out)
	}
	due := make([]uint64, 0, 8) // Flush runs after every step, and most steps send to few nodes.
	//det:orderfree the result is sorted
	for to, items := range p.out {
		if len(items) > 0 || p.introduceTo[to] {
			due = append(due, to)
		}
	}
	slices.Sort(due)
	for _, to := range due {
		address, others := p.addressesOf(to)
		if address == "" { // Drop the items so that they do not pile up. Important ones are resent.
			delete(p.out, to)
			continue
		}
		if p.introduceTo[to] || !p.Identity.Born && len(p.out[to]) > 0 {
			p.out[to] = append(p.ownIntroduction().item(), p.out[to]...)
			delete(p.introduceTo, to)
		}
		for items := p.out[to]; len(items) > 0; {
			n := cutItems(items, cmp.Or(p.Config.Thresholds.FrameBytes, frameBytes))
			p.Config.Guards.AddIf(guard.FrameBytes, n < len(items))
			from := len(fx.Frames)
			fx.Frames = Frame{
				Cluster: p.Identity.Cluster, From: p.Config.Node, Instance: p.Identity.Instance,
				To: to, Known: p.InstanceOf(to), Address: p.AddressOf(p.Config.Node), Begun: begun, Full: p.writer.Why != "", Short: p.writer.Short(), Behind: p.Behind, Items: items[:n],
				Levels: p.levels(),
			}.Append(fx.Frames)
			fx.Add(step.Effect{Kind: step.FxTell, Node: to, Text: address, Others: others, Data: slices.Clip(fx.Frames[from:])})
			items = items[n:]
		}
		large := cmp.Or(p.Config.Thresholds.RetainedItemBytes, maxRetainedItemBytes)
		if len(p.out[to]) > large {
			p.sentLargeAt = p.Ticks
		}
		p.out[to] = p.out[to][:0] // The frames hold copies of the items.
		if cap(p.out[to]) > large && p.Ticks-p.sentLargeAt > retainedTicks {
			p.Config.Guards.Add(guard.RetainedItemBytes)
			delete(p.out, to)
		}
	}
}

// Flush keeps an item buffer above maxRetainedItemBytes for retainedTicks after one was last needed.
const maxRetainedItemBytes, retainedTicks = 64 << 10, 8

// frameBytes is the maximum total size of the items in one frame, unless a single item is
// larger.
const frameBytes = 4 << 20

// cutItems returns how many leading bytes of the encoded items form the next frame. A frame ends at a Mark,
// unless little follows it.
func cutItems(items []byte, limit int) (n int) {
	if len(items) <= min(limit, minPiece) {
		return len(items)
	}
	for n < len(items) {
		kind := items[n]
		size, width := binary.Uvarint(items[n+1:])
		end := n + 1 + width + int(size)
		if n > 0 && end > limit {
			break
		}
		n = end
		if kind == Mark && len(items)-n > minPiece/8 {
			break
		}
	}
	return n
}

// Frame is one message from one node to another. See frameMagic for its fields and
// encoding.
type Frame struct {
	Cluster        uint64
	From, Instance uint64
	To, Known      uint64
	Address        string
	Begun          bool
	Full, Short    bool
	Behind         bool
	Levels         Levels
	Items          []byte
}

// Append appends the frame's encoding to data.
func (f Frame) Append(data []byte) []byte {
	from := len(data)
	data = append(slices.Grow(data, 64+len(f.Items)), frameMagic, frameVersion)
	data = binary.LittleEndian.AppendUint64(data, f.Cluster)
	data = binary.LittleEndian.AppendUint64(codec.AppendUint(data, f.From), f.Instance)
	data = binary.LittleEndian.AppendUint64(codec.AppendUint(data, f.To), f.Known)
	data = append(codec.AppendUint(codec.AppendWord(data, f.Address), codec.Bit(f.Begun)|codec.Bit(f.Full)<<1|codec.Bit(f.Short)<<2|codec.Bit(f.Behind)<<3|sinceRelease090|f.Levels.flags()), f.Items...)
	return binary.LittleEndian.AppendUint32(data, crc32.Checksum(data[from:], crc32.MakeTable(crc32.Castagnoli)))
}

// DecodeFrame decodes a frame that Frame.Append encoded. With ErrOldRelease, it returns as much of
// the header as it could read.
func DecodeFrame(in []byte) (Frame, error) {
	if len(in) < 2+4 || in[0] != frameMagic || in[1] > frameVersion {
		return Frame{}, fmt.Errorf("not a frame of version %d; the peer may run an incompatible release", frameVersion)
	}
	if in[1] < frameVersion {
		return Frame{}, ErrOldRelease
	}
	body, sum := in[:len(in)-4], binary.LittleEndian.Uint32(in[len(in)-4:])
	if sum != crc32.Checksum(body, crc32.MakeTable(crc32.Castagnoli)) {
		return Frame{}, fmt.Errorf("frame checksum mismatch")
	}
	d := codec.Decoder{In: body[2:]}
	f := Frame{Cluster: d.Fixed64(), From: d.Uint(), Instance: d.Fixed64(), To: d.Uint(), Known: d.Fixed64(), Address: d.Text(state.MaxAddress)}
	flags := d.Uint()
	f.Begun, f.Full, f.Short, f.Items = flags&1 != 0, flags&2 != 0, flags&4 != 0, d.In
	f.Behind = flags&8 != 0
	f.Levels = levelsOf(flags)
	if d.Err == nil && (f.From == 0 || f.Instance == 0) {
		d.Fail(fmt.Errorf("the frame has no sender ID or instance number"))
	}
	if d.Err == nil && flags&sinceRelease090 == 0 {
		return f, ErrOldRelease
	}
	return f, d.Err
}
