package state

import (
	"encoding/binary"
	"fmt"
	"math"

	"pestle/broker/index"
	"pestle/broker/internal/codec"
	"pestle/broker/journal"
)

// publish is the entry that stores messages. It batches, in order, one or more PUB, MPUB or
// DPUB commands that were pending for the partition at the same time. The log time has a
// fixed position and 8 bytes, so that the leader can fill it in.
//
//	level 1   version · log time · partition · delay · message…
//	level 2   version · log time · partition · run…
//	run       flags · [delay] · [producer · epoch · first sequence number] · [channel] · [width] · [since] · count · message…
//	message   length · checksum, 4 bytes · stored bytes (see Content)
//
// A run holds the messages of one command, which are stored all or not at all. A level 1
// entry is read as a single run. An entry that has a run with a width needs feature level 3,
// and one with Run.Since level 5.
type publish struct {
	Partition uint32
	LogTime   int64 // the messages' timestamp: the group's clock when the leader accepted the entry, in ns
	level     Level
	delay     int64  // in the format of feature level 1, the delay of all messages, in ns
	longest   int64  // longest delay of any message in the entry, in ns
	count     uint64 // total number of messages in the entry
	entry     []byte
	first     int // byte offset in the encoded entry at which its header ends
}

// publishBody is the byte offset in a publish entry of the fields after the version and the
// timestamp.
const publishBody = 1 + 8

// Run is the header of the messages of one publish command.
type Run struct {
	Delay    int64 // time from the entry's timestamp until delivery, in ns; 0 means no delay
	Count    uint64
	Sequence Sequence // zero unless the publish is idempotent
	Channel  uint32   // ID of the only channel that receives the messages, or 0 for all
	// Width is the partition count with which an idempotent publish was routed, or
	// MaxTopicPartitions if it named its partition. It is 0 below feature level 3.
	Width int
	// Since is, for a retry of an idempotent publish, a log time before which no attempt was stored.
	// It is 0 for any other publish, and below feature level 5.
	Since int64
}

// The flags in the header of a publish command (a Run). Each says that an optional field is
// present.
const (
	hasDelay = 1 << iota
	hasSequence
	hasChannel
	hasWidth
	hasSince
	runFlags = 1<<iota - 1
)

// published is one message of a publish entry.
type published struct {
	Body []byte // the message as stored, including any key and headers; Open decodes it
	Sum  uint32
	At   int   // byte offset of Body in the entry
	Due  int64 // earliest delivery time on the group's clock, or 0 if the message is not deferred

	Channel uint32 // see Run.Channel; only publish.Messages sets it
}

// due returns the earliest time, on the group's clock, at which messages with the given
// delay may be delivered, or 0 if they are not deferred.
func (e *publish) due(delay int64) int64 {
	if delay == 0 {
		return 0
	}
	return e.LogTime + min(delay, latestDue-e.LogTime)
}

// latestDue is the due time of a message whose delay would overflow. Release 0.2.0 could
// commit such an entry. The margin leaves room for the arithmetic of timers.
const latestDue = math.MaxInt64 - 1e12

// PublishHead returns the header of a publish entry in the format of the given feature
// level. Level 2 ignores the delay, because it stores a delay for each publish command
// instead.
func PublishHead(level Level, partition uint32, delay int64) []byte {
	dst := append(make([]byte, 0, publishBody+2*binary.MaxVarintLen64), entryVersion(level))
	dst = codec.AppendUint(binary.LittleEndian.AppendUint64(dst, 0), uint64(partition))
	if level == Level1 {
		dst = codec.AppendInt(dst, delay)
	}
	return dst
}

const (
	// MessageHead is the maximum size in bytes of the length and checksum that precede each
	// body in a publish entry.
	MessageHead = binary.MaxVarintLen32 + 4
	// RunHead is the maximum size in bytes of the header of a publish command (a Run) that
	// is not idempotent and names no channel.
	RunHead = 1 + binary.MaxVarintLen64 + binary.MaxVarintLen32
)

// Append adds the header of one publish command to an entry in the format of feature level
// 2. Exactly r.Count messages must follow.
func (r Run) Append(dst []byte) []byte {
	idempotent := r.Sequence.Producer != ""
	dst = codec.AppendUint(dst, codec.Bit(r.Delay != 0)*hasDelay|codec.Bit(idempotent)*hasSequence|codec.Bit(r.Channel != 0)*hasChannel|codec.Bit(r.Width != 0)*hasWidth|codec.Bit(r.Since != 0)*hasSince)
	if r.Delay != 0 {
		dst = codec.AppendInt(dst, r.Delay)
	}
	if idempotent {
		dst = r.Sequence.append(dst)
	}
	if r.Channel != 0 {
		dst = codec.AppendUint(dst, uint64(r.Channel))
	}
	if r.Width != 0 {
		dst = codec.AppendUint(dst, uint64(r.Width))
	}
	if r.Since != 0 {
		dst = codec.AppendInt(dst, r.Since)
	}
	return codec.AppendUint(dst, r.Count)
}

// AppendMessage adds a message that has only a body to a publish entry.
func AppendMessage(dst, body []byte) []byte { return AppendStored(dst, body, journal.Sum(body)) }

// AppendStored adds a message that Content.Seal has encoded to a publish entry. A message
// with more than a body needs feature level 2.
func AppendStored(dst, stored []byte, sum uint32) []byte {
	dst = binary.LittleEndian.AppendUint32(codec.AppendUint(dst, uint64(len(stored))), sum)
	return append(dst, stored...)
}

// DecodePublish decodes a publish entry in the format of any feature level. It does not
// copy the bodies: the result refers to the input.
func DecodePublish(in []byte) (publish, error) {
	d := &codec.Decoder{In: in}
	level := readEntryLevel(d)
	e := publish{LogTime: int64(d.Fixed64()), Partition: d.Uint32(), level: level, entry: in}
	if level == Level1 {
		e.delay = d.Int()
	}
	e.first, e.longest = len(in)-len(d.In), e.delay
	for len(d.In) > 0 {
		n := uint64(1)
		if level > Level1 {
			r := e.nextRun(d)
			n, e.longest = r.Count, max(e.longest, r.Delay)
		}
		for e.count += n; n > 0; n-- {
			if m := e.next(d); len(m.Body) > 0 && m.Body[0] == index.EnvelopeMagic {
				e.checkEnvelope(d, m)
			}
		}
	}
	checkTimestamp(d, e.LogTime)
	if d.Err == nil && e.count == 0 {
		d.Fail(fmt.Errorf("the entry has no messages"))
	}
	return e, d.End()
}

// checkTimestamp records a decoding error in d if the timestamp is negative.
func checkTimestamp(d *codec.Decoder, logTime int64) {
	if d.Err == nil && logTime < 0 {
		d.Fail(fmt.Errorf("timestamp %d is out of range", logTime))
	}
}

// checkDelay returns an error if a delay in the entry exceeds the given limit, or overflows
// when it is added to the timestamp. The old release 0.2.0 cannot apply an entry that
// overflows.
func (e *publish) checkDelay(longest int64) error {
	switch {
	case e.longest > longest:
		return fmt.Errorf("its delay is %d ns, which is more than %d", e.longest, longest)
	case e.LogTime+e.longest < e.LogTime:
		return fmt.Errorf("timestamp %d with delay %d is out of range", e.LogTime, e.longest)
	}
	return nil
}

// checkEnvelope validates a message that has more than a body, such as a key or headers. It
// records an error in d if the message is malformed, or if the entry has the format of
// feature level 1, which allows only bodies.
func (e *publish) checkEnvelope(d *codec.Decoder, m published) {
	if !index.IsEnvelope(m.Body, m.Sum) {
		return
	}
	if _, err := decodeEnvelope(m.Body); err != nil {
		d.Fail(err)
	} else if e.level == Level1 {
		d.Fail(fmt.Errorf("a message with a key or headers needs feature level %d", Level2))
	}
}

// Messages yields the entry's messages in order, including those that applying the entry
// would skip as duplicates.
func (e *publish) Messages(yield func(published) bool) {
	for d := e.runs(); len(d.In) > 0; {
		r := e.nextRun(&d)
		for range r.Count {
			m := e.next(&d)
			if m.Due, m.Channel = e.due(r.Delay), r.Channel; !yield(m) {
				return
			}
		}
	}
}

// runs returns a decoder that is positioned at the entry's first publish command.
func (e *publish) runs() codec.Decoder { return codec.Decoder{In: e.entry[e.first:]} }

// nextRun reads the header of the entry's next publish command.
func (e *publish) nextRun(rest *codec.Decoder) Run {
	if e.level == Level1 {
		return Run{Delay: e.delay, Count: e.count}
	}
	if in := rest.In; len(in) >= 2 && in[0] == 0 && in[1] == 1 { // fast path for a plain PUB: no flags, one message
		rest.In = in[2:]
		return Run{Count: 1}
	}
	var r Run
	flags := rest.Uint()
	if flags&^runFlags != 0 || flags&hasWidth != 0 && e.level < Level3 || flags&hasSince != 0 && e.level < Level5 {
		rest.Fail(fmt.Errorf("a run of messages has unknown flags %#x", flags))
	}
	if flags&hasDelay != 0 {
		r.Delay = rest.Int()
	}
	if flags&hasSequence != 0 {
		r.Sequence = decodeSequence(rest)
	}
	if flags&hasChannel != 0 {
		if r.Channel = rest.Uint32(); r.Channel == 0 || r.Delay != 0 {
			rest.Fail(fmt.Errorf("a run for one channel has a delay, or names no channel"))
		}
	}
	if flags&hasWidth != 0 {
		r.Width = decodeWidth(rest)
	}
	if flags&hasSince != 0 {
		r.Since = rest.Int()
	}
	if r.Count = uint64(rest.Count(1 + 4)); r.Count == 0 {
		rest.Fail(fmt.Errorf("a run has no messages"))
	}
	return r
}

// next reads a message from the rest of the entry. It runs several times for every message,
// so it reads the fields directly.
func (e *publish) next(rest *codec.Decoder) published {
	in := rest.In
	size, width := binary.Uvarint(in)
	if width <= 0 || len(in) < width+4 || size > uint64(len(in)-width-4) {
		rest.Fail(codec.ErrShort)
		return published{}
	}
	start, end := width+4, width+4+int(size)
	rest.In = in[end:]
	return published{Body: in[start:end:end], Sum: binary.LittleEndian.Uint32(in[width:]), At: len(e.entry) - len(in) + start}
}

func (g *Group) publish(e publish, where journal.Position) Applied {
	g.LogTime = max(g.LogTime, e.LogTime) // even if the topic is deleted, because every node sets its clock for the group from this field
	p := g.Partition(e.Partition)
	if p == nil {
		return Applied{}
	}
	unused := g.skipUsed(p)
	done := Applied{Partition: p, From: p.Next, Unused: unused, Deferred: e.longest != 0}
	if done.Full = p.Next+e.count > MaxOffset; done.Full {
		return done
	}
	p.expireKeys(e.LogTime)
	g.endFormerShare(p, e.LogTime)
	limit := p.Next + p.room()
	for d, i := e.runs(), 0; len(d.In) > 0; i++ {
		r := e.nextRun(&d)
		if r.Channel != 0 && g.Level >= Level3 {
			limit = p.Next + p.roomIn(p.Channel(r.Channel))
		}
		reason, from := p.refusal(r, limit), p.Next
		isNew := reason == 0
		if !isNew && !p.Remembers(r.Sequence, e.LogTime) { // a duplicate is reported as one even if the partition is full
			done.Skipped = append(done.Skipped, Skipped{Run: i, Count: r.Count, Reason: reason})
		} else if r.Sequence.Producer != "" {
			var skipped Skipped
			if skipped, isNew = g.admit(p, r, e.LogTime); !isNew {
				skipped.Run, skipped.Count = i, r.Count
				done.Skipped = append(done.Skipped, skipped)
			}
		}
		for range r.Count {
			if x := e.next(&d); isNew {
				x.Due = e.due(r.Delay)
				g.store(p, x, e.LogTime, where)
			}
		}
		if isNew && r.Channel != 0 {
			g.reserve(p, r.Channel, Span{from, p.Next})
			done.Reserved = append(done.Reserved, Reserved{r.Channel, r.Count})
		}
		if r.Channel != 0 && g.Level >= Level3 {
			limit = p.Next + p.room()
		}
	}
	return done
}

// refusal returns why the partition cannot store a run without passing the offset limit, or
// 0 if it can.
func (p *Partition) refusal(r Run, limit uint64) SkipReason {
	switch {
	case r.Sequence.Producer != "" && r.Width < p.topicWidth:
		return Rerouted
	case r.Channel != 0 && p.Channel(r.Channel) == nil:
		return NoChannel
	case r.Channel != 0 && p.Paused:
		return TopicPaused
	case p.Next+r.Count > limit && r.Count > uint64(p.Retention.MaxLength):
		return NeverFits
	case p.Next+r.Count > limit:
		return TooLong
	}
	return 0
}

// Reserved describes messages that a publish has stored for one channel only.
type Reserved struct {
	Channel uint32
	Count   uint64
}

// reserve makes the messages that were just stored at the offsets s belong to one channel.
// The other channels treat them as finished, and the partition does not retain them for a
// replay.
func (g *Group) reserve(p *Partition, channel uint32, s Span) {
	if p.nextKept(s.Lo) == s.Lo {
		p.gaps.Add(s)
	}
	if g.Level >= Level3 {
		p.private.Add(s)
	}
	g.work.Add(len(p.Channels))
	for _, ch := range p.Channels {
		if ch.ID != channel {
			ch.Finished.Add(s)
			ch.Bypassed += s.Hi - s.Lo
		}
	}
}

// store appends a message to a partition, given the journal position of the message's
// entry.
func (g *Group) store(p *Partition, x published, logTime int64, where journal.Position) {
	m := index.Message{
		Offset:  p.Next,
		LogTime: logTime,
		Due:     x.Due,
		Size:    uint32(len(x.Body)),
		Sum:     x.Sum,
		Where:   journal.Position{File: where.File, Offset: where.Offset + int64(x.At)},
	}
	p.Messages.Put(m)
	p.Next++
	p.Bytes += int64(len(BodyOf(x.Body, x.Sum)))
	g.Keep.Keep(&p.Messages, m, x.Body)
}
