package relay

import (
	"encoding/binary"
	"fmt"
	"math"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/delivery"
	"pestle/broker/nsq"
)

// sessionID identifies a session among those of one home node and one group.
type sessionID struct {
	term   uint64 // the leader's term
	life   uint64 // the home's incarnation (Config.Salt)
	number uint64 // increases with each session of that incarnation
}

// The kinds of segment.
const (
	toLeader = iota + 1
	toHome
	closed // the leader has closed the session
)

// segment is the body of a cluster.Relay item after its group:
//
//	kind, 1 byte · term · life, 8 bytes · number · acknowledged position · position · bytes
type segment struct {
	kind    byte
	session sessionID
	ack     uint64 // the sender has received all bytes below this position
	at      uint64 // position of data in the sender's stream
	data    []byte
}

func (s *segment) appendTo(dst []byte) []byte {
	dst = binary.LittleEndian.AppendUint64(codec.AppendUint(append(dst, s.kind), s.session.term), s.session.life)
	dst = codec.AppendUint(codec.AppendUint(codec.AppendUint(dst, s.session.number), s.ack), s.at)
	return append(dst, s.data...)
}

// decodeSegment decodes a segment, whose data aliases the input.
func decodeSegment(in []byte) (segment, error) {
	d := codec.Decoder{In: in}
	s := segment{kind: d.Byte(), session: sessionID{d.Uint(), d.Fixed64(), d.Uint()}, ack: d.Uint(), at: uint64(d.Int())}
	if s.data = d.In; s.kind < toLeader || s.kind > closed {
		d.Fail(fmt.Errorf("unknown kind %d of relay segment", s.kind))
	}
	return s, d.Err
}

// verb is the type of a record.
type verb byte

// The records that a home sends to a leader, each with the fields that it uses.
const (
	verbSubscribe  verb = iota + 1 // tap, key, conn, name, timeout, flag (the topic has other partitions)
	verbClaim                      // tap, claim: the consumer holds this message from an earlier session
	verbFinished                   // key, claim (epoch and first offset), count: finishes that may not be replicated
	verbReported                   // all claims and finishes from earlier sessions have been sent
	verbCredit                     // tap, ready, received, count, bytes
	verbRevoke                     // tap, received: the credit is void, and so are the later messages of this round
	verbFinish                     // tap, claim (offset)
	verbFinishLate                 // tap, claim (offset): a FIN for a message whose lease has ended at the home
	verbRequeue                    // tap, claim (offset), timeout (the delay)
	verbTimeOut                    // tap, claim (offset)
	verbLeave                      // tap, flag (the node ended the subscription, not the client)
	verbPing                       // keeps an idle session open
	verbPostpone                   // tap, claim (offset), timeout (the delay); needs feature level 3
	verbReject                     // tap, claim (offset), reason; needs feature level 3
	verbReferences                 // tap, flag (the leader may omit stored messages; see local.go); needs feature level 5
)

// The records that a leader sends to a home. A home also sends verbAlone, before the verbTimeOut of a
// message that may have to be delivered alone; see delivery.TimeOutInBatch.
// Before a verbPostpone, it says that the message keeps its place.
const (
	verbMessage verb = iota + 32 // tap, round, claim, reported, logTime, sum, stored (empty in a reference)
	verbHungry                   // tap, flag
	verbDropped                  // tap: the channel was emptied or repositioned
	verbLate                     // tap, claim (offset), flag (the late FIN was accepted)
	verbAlone                    // tap: the next message must be the only one that the client holds; needs feature level 3
)

// record is one message in a session's stream:
//
//	length of the rest, 4 bytes · verb, 1 byte · tap · the verb's fields
type record struct {
	verb  verb
	tap   uint64 // names a subscription's share of one partition; unique in the home's incarnation
	key   delivery.Key
	claim delivery.Claim
	flag  bool

	conn, name uint64
	timeout    int64 // in ms
	reason     string

	ready    int64 // the client's RDY count
	round    int64 // number of times that the tap's credit was revoked in this session
	received int64 // messages of this round that the home has received
	count    int64 // messages that the leader may send beyond those
	bytes    int64 // the leader may send a message while it has sent fewer bytes in this round

	reported uint16 // the attempt count that the client receives
	logTime  int64
	sum      uint32
	stored   []byte
}

func (r *record) appendTo(dst []byte) []byte {
	start := len(dst)
	dst = codec.AppendUint(append(dst, 0, 0, 0, 0, byte(r.verb)), r.tap)
	switch r.verb {
	case verbSubscribe:
		dst = codec.AppendUint(codec.AppendUint(codec.AppendUint(dst, uint64(r.key)), r.conn), r.name)
		dst = codec.AppendUint(codec.AppendInt(dst, r.timeout), codec.Bit(r.flag))
	case verbClaim:
		dst = appendClaim(dst, r.claim)
	case verbFinished:
		dst = codec.AppendInt(appendClaim(codec.AppendUint(dst, uint64(r.key)), r.claim), r.count)
	case verbCredit:
		dst = codec.AppendInt(codec.AppendInt(codec.AppendInt(codec.AppendInt(dst, r.ready), r.received), r.count), r.bytes)
	case verbRevoke:
		dst = codec.AppendInt(dst, r.received)
	case verbFinish, verbFinishLate, verbTimeOut:
		dst = codec.AppendUint(dst, r.claim.Offset)
	case verbReject:
		dst = codec.AppendWord(codec.AppendUint(dst, r.claim.Offset), r.reason)
	case verbRequeue, verbPostpone:
		dst = codec.AppendInt(codec.AppendUint(dst, r.claim.Offset), r.timeout)
	case verbMessage:
		dst = codec.AppendUint(appendClaim(codec.AppendInt(dst, r.round), r.claim), uint64(r.reported))
		dst = binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint64(dst, uint64(r.logTime)), r.sum)
		dst = append(dst, r.stored...)
	case verbHungry, verbLeave, verbReferences:
		dst = codec.AppendUint(dst, codec.Bit(r.flag))
	case verbLate:
		dst = codec.AppendUint(codec.AppendUint(dst, r.claim.Offset), codec.Bit(r.flag))
	}
	binary.LittleEndian.PutUint32(dst[start:], uint32(len(dst)-start-4))
	return dst
}

func appendClaim(dst []byte, x delivery.Claim) []byte {
	return codec.AppendUint(codec.AppendUint(codec.AppendUint(dst, uint64(x.Epoch)), x.Offset), uint64(x.Attempts))
}

// decodeRecord decodes a record without its length. The stored message aliases the input.
func decodeRecord(in []byte) (record, error) {
	d := &codec.Decoder{In: in}
	r := record{verb: verb(d.Byte()), tap: d.Uint()}
	switch r.verb {
	case verbSubscribe:
		r.key, r.conn, r.name, r.timeout, r.flag = delivery.Key(d.Uint()), d.Uint(), d.Uint(), d.Int(), d.Uint() != 0
	case verbClaim:
		r.claim = decodeClaim(d)
	case verbFinished:
		r.key, r.claim, r.count = delivery.Key(d.Uint()), decodeClaim(d), int64(upTo(d, maxRemembered))
	case verbCredit:
		r.ready, r.received, r.count, r.bytes = d.Int(), d.Int(), d.Int(), d.Int()
	case verbRevoke:
		r.received = d.Int()
	case verbFinish, verbFinishLate, verbTimeOut:
		r.claim.Offset = decodeOffset(d)
	case verbReject:
		r.claim.Offset, r.reason = decodeOffset(d), d.Text(nsq.MaxReason)
	case verbRequeue, verbPostpone:
		r.claim.Offset, r.timeout = decodeOffset(d), d.Int()
	case verbMessage:
		r.round, r.claim, r.reported, r.logTime, r.sum = d.Int(), decodeClaim(d), uint16(upTo(d, math.MaxUint16)), int64(d.Fixed64()), d.Fixed32()
		r.stored = d.Take(uint64(len(d.In)))
	case verbHungry, verbLeave, verbReferences:
		r.flag = d.Uint() != 0
	case verbLate:
		r.claim.Offset, r.flag = decodeOffset(d), d.Uint() != 0
	case verbReported, verbPing, verbDropped, verbAlone:
	default:
		d.Fail(fmt.Errorf("unknown relay record %d", r.verb))
	}
	return r, d.End()
}

func decodeClaim(d *codec.Decoder) delivery.Claim {
	return delivery.Claim{Epoch: d.Uint32(), Offset: decodeOffset(d), Attempts: uint16(upTo(d, math.MaxUint16))}
}

func decodeOffset(d *codec.Decoder) uint64 { return upTo(d, offsetMask) }

// upTo reads a uvarint that must not exceed most.
func upTo(d *codec.Decoder, most uint64) uint64 {
	x := d.Uint()
	if x > most {
		d.Fail(fmt.Errorf("number %d exceeds the maximum of %d", x, most))
		return 0
	}
	return x
}
