package nsqtool

import (
	"math/rand/v2"

	"pestle/broker/nsq/nsqconn"
	"pestle/broker/state"
)

// errCannotWatch is the refusal of a server that shows messages only to a channel.
var errCannotWatch = &nsqconn.Refusal{Text: "this server shows messages only through a channel, and a topic's first channel takes its backlog; " +
	"to accept that, as nsq_tail does, add --channel=tail#ephemeral"}

// stream identifies a partition among those of all clusters.
type stream struct {
	cluster   uint32
	partition uint64
}

// mark is the latest message of a stream.
type mark struct {
	offset    uint64
	timestamp int64
}

// show writes a watched message, unless another connection has brought it already: every node of a
// cluster sends its own copy, and a new connection sends a backlog again.
func (r *consumption) show(sub *subscription, m *Message) error {
	position, _ := m.ID.Position()
	from := stream{sub.Server.ClusterTag, position / state.MaxOffset}
	this := mark{position % state.MaxOffset, m.Timestamp}
	last, seen := r.shown[from]
	// A cluster that was created anew repeats the offsets, with later times.
	if seen && this.offset <= last.offset && this.timestamp <= last.timestamp {
		return nil
	}
	r.shown[from] = this
	expected := last.offset + 1
	hasMissed := seen && this.offset > expected && !state.IsRestoreJump(expected, this.offset)
	if hasMissed && !r.warned {
		r.warned = true
		r.Log.Warn("some messages are not shown, because they left the topic before they were read, or belong to one channel", "topic", sub.topic,
			"advice", "to receive every message of the topic, give a --channel of your own")
	}
	if rate := r.Config.SampleRate; rate > 0 && rand.Int32N(100) >= rate {
		return nil
	}
	if err := r.sink.Write(m); err != nil {
		return err
	}
	r.written++
	return nil
}
