package checker

import (
	"fmt"
	"slices"
	"strings"
)

// run is what every property may look at: the plan, the clock and what is
// known of producers, streams, messages and faults. checker.go keeps it; a
// property only reads it.
type run struct {
	cfg    *Config
	origin int64 // time of the first event
	now    int64 // time of the last event
	boot   int64 // how long the target took to start first, where time is real
	moveIn int64 // how long neighbours took before the warm-up: no part of that

	lostAll uint64 // lines that the history lacks

	producers      []*producer
	producerByName map[string]*producer
	topics         []*topic
	topicByName    map[string]*topic
	logs           int       // that are known, of all topics
	streams        []*stream // in the order of Config.Streams
	consumers      []*consumer
	consumerByName map[string]*consumer

	brokers  brokerNumbers
	troubles records // of the brokers
	anywhere record  // of everything but the producers
	faults   faultLog
	still    standstill
	starved  starvation
	nobody   consumer // who had what is not known any more
	sent     sent     // what was asked for last
	batched  bool     // a request had several messages

	threw int64 // when somebody emptied or deleted a channel last, plus 1; 0: never

	waiting  waitingList
	settling []settling // by time
	quiet    quietWindow
}

// topic is one topic and the streams that read it.
type topic struct {
	name      string
	index     int
	streams   []*stream
	sent      int64 // when the last attempt was started
	logs      []*log
	deletedAt int64 // when it was last deleted, plus 1; 0: never

	pausedAt int64  // since when it is paused, plus 1; 0: it is not
	read     bool   // it was read back to its end
	unread   string // that it could not be read back, and why; empty: it was, or keeps nothing
}

// stream is one channel of one topic.
type stream struct {
	topic      *topic
	channel    string
	index      int32 // in run.streams
	slot       int   // in topic.streams, and so in message.arrivals
	consumers  []*consumer
	away       int64 // for how long the slowest of them may take nothing, by its own will
	partitions []string

	since  int64 // what was attempted before is not for it
	there  bool  // it is known to exist
	gone   bool  // it was deleted
	paused bool
	absent bool // none of its consumers has started

	ephemeral bool
	forsaken  bool     // it is ephemeral, and may have been without a consumer since
	left      int64    // when the last consumer of an ephemeral one left, plus 1; 0: it may have some
	unheard   [2]int64 // between these times it was not there

	given int64 // when a partition of a log was last given to a reader

	firstReader int64 // when a consumer was first connected, plus 1; 0: it is not known
	pausedAt    int64 // since when the channel itself is paused, plus 1; 0: it is not
	emptiedAt   int64 // when all that it held was thrown away last, plus 1; 0: never

	discardedAt int64 // when it or its topic was last emptied or deleted, plus 1; 0: never

	came   int64 // when something last came
	newest int64 // latest first attempt of what came
	ending ending

	answered   int64 // when something was last finished or given back: there is room again
	worksUntil int64 // somebody has asked for more time for a message, and may have room for no other one
}

func (s *stream) String() string { return s.topic.name + "/" + s.channel }

// consumer is one consumer process.
type consumer struct {
	record            // what befell it
	links   records   // and its connections, by broker
	index   int       // in run.consumers
	streams []*stream // usually one
	killed  bool      // and has not consumed since
	hungUp  int64     // when it last ended a connection by itself
	ready   int64     // its RDY, or the highest of them; 0: not known
	credit  credit    // its RDY since it last changed

	connections []*connection // by broker
	connected   int           // how many there are
}

func newRun(cfg *Config) *run {
	r := &run{
		cfg:            cfg,
		brokers:        make(brokerNumbers),
		producerByName: make(map[string]*producer),
		topicByName:    make(map[string]*topic),
		consumerByName: make(map[string]*consumer),
		faults:         newFaultLog(cfg.FaultKinds),
	}
	for i, name := range cfg.Producers {
		p := &producer{name: name, index: i, open: make(map[uint64]*message), folded: make(map[uint64]*block)}
		r.producers = append(r.producers, p)
		r.producerByName[name] = p
	}
	for i, declared := range cfg.Streams {
		t := r.topicNamed(declared.Topic)
		s := &stream{topic: t, channel: declared.Channel, index: int32(i), slot: len(t.streams), since: declared.Since, away: declared.Away, absent: declared.Late, ephemeral: declared.Ephemeral}
		t.streams = append(t.streams, s)
		r.streams = append(r.streams, s)
		for _, name := range declared.Consumers {
			c := r.consumerByName[name]
			if c == nil {
				c = &consumer{index: len(r.consumers), ready: int64(cfg.Ready[name])}
				r.consumers = append(r.consumers, c)
				r.consumerByName[name] = c
			}
			c.streams = append(c.streams, s)
			s.consumers = append(s.consumers, c)
		}
	}
	return r
}

// topicNamed returns the topic, which it creates on first use: a producer may
// send to one that no stream reads.
func (r *run) topicNamed(name string) *topic {
	t := r.topicByName[name]
	if t == nil {
		t = &topic{name: name, index: len(r.topics)}
		r.topics = append(r.topics, t)
		r.topicByName[name] = t
	}
	return t
}

// streamNamed returns a declared stream, or nil.
func (r *run) streamNamed(topic, channel string) *stream {
	for _, s := range r.streams {
		if s.channel == channel && s.topic.name == topic {
			return s
		}
	}
	return nil
}

// partition returns the index of the position's partition in s.partitions. A
// target that promises no order has none that its positions could tell: its
// topics are one.
func (r *run) partition(s *stream, pos string) int {
	name := ""
	if r.cfg.Order != OrderNone {
		name = partitionOf(pos)
	}
	if i := slices.Index(s.partitions, name); i >= 0 {
		return i
	}
	s.partitions = append(s.partitions, strings.Clone(name))
	return len(s.partitions) - 1
}

// partitionOf returns the partition part of a position: what stands before
// the slash of a log's <partition>/<offset>, or the first 20 of the 64 bits
// that Pestle writes as 16 hex digits. A position of another form has no
// partition to tell: its topic is one.
func partitionOf(pos string) string {
	if partition, _, isLog := strings.Cut(pos, "/"); isLog {
		return partition
	}
	if len(pos) == 16 && strings.Trim(pos, "0123456789abcdef") == "" {
		return pos[:5]
	}
	return ""
}

// at says when t was, for people: seconds since the first event.
func (r *run) at(t int64) string {
	if t < r.origin {
		return "before the first event"
	}
	return "+" + seconds(t-r.origin)
}

// seconds writes a duration ≥ 0 with microseconds.
func seconds(d int64) string {
	return fmt.Sprintf("%d.%06ds", d/1e9, d%1e9/1e3)
}

// count says how many of a thing there are.
func count[N int | int64 | uint64](n N, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}
