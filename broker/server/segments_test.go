package server

import (
	"regexp"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"pestle/broker/internal/queue"
	"pestle/broker/nsq"
	"pestle/broker/step"
)

func TestPublishSegmentsAreMeasured(t *testing.T) {
	b := startIn(t, t.TempDir())
	c := dial(t, b.TCPAddr().String(), nsq.ClientConfig{})
	c.Publish("t", []byte("message"))
	c.push()
	c.want(nsq.NoticePublished)
	_, body := b.call(t, "GET", "/metrics", "")
	for _, segment := range []string{"decode", "append", "commit", "reply"} {
		if !regexp.MustCompile(`\npestle_publish_segment_seconds_count{segment="` + segment + `"} [1-9]`).MatchString(body) {
			t.Errorf("no %s was counted:\n%s", segment, body)
		}
	}
	for _, segment := range []string{"network", "follower"} { // a single node has no peers, so these stay at 0
		if !regexp.MustCompile(`\npestle_publish_segment_seconds_count{segment="` + segment + `"} 0\n`).MatchString(body) {
			t.Errorf("%s is not there, or was counted on a node that is alone:\n%s", segment, body)
		}
	}
}

// observed returns a histogram's sample count and sum.
func observed(t *testing.T, o prometheus.Observer) (count uint64, sum time.Duration) {
	t.Helper()
	var m dto.Metric
	if err := o.(prometheus.Metric).Write(&m); err != nil {
		t.Fatal(err)
	}
	return m.GetHistogram().GetSampleCount(), time.Duration(m.GetHistogram().GetSampleSum() * float64(time.Second))
}

func TestCoreLatenciesGoToTheirHistograms(t *testing.T) {
	l := &loop{mail: queue.New[message](), peers: newPeers(t, 1), core: newCore(t), ready: make(chan struct{}), segments: newSegmentTimes()}
	l.fx.Spans = []step.Span{{Segment: step.SegmentNetwork, NS: 2e9}, {Segment: step.SegmentNetwork, NS: 1e9}}
	for range 2 { // the second call must not record the latencies again
		if _, err := l.applyEffects(step.Time{}); err != nil {
			t.Fatal(err)
		}
	}
	for s, o := range l.segments.core {
		count, sum := observed(t, o)
		if step.Segment(s) == step.SegmentNetwork && (count != 2 || sum != 3*time.Second) || step.Segment(s) != step.SegmentNetwork && count != 0 {
			t.Errorf("%v: %d times, %v", step.Segment(s), count, sum)
		}
	}
}

// The latency of a publish's "decode" stage starts at the socket read, so it includes the
// time spent waiting for the event loop.
func TestDecodeBeginsAtTheSocket(t *testing.T) {
	sock, _ := socketPair(t)
	segments := newSegmentTimes()
	c := newConn(1, sock, queue.New[message](), segments, lifecycle{}, newBudget(1))
	l := &loop{core: newCore(t), conns: map[step.ConnID]*conn{1: c}, segments: segments}
	m := message{event: step.Event{Kind: step.EvData, Conn: 1}, conn: c, arrived: time.Now().Add(-time.Hour)}
	c.closing = true // keeps the input from reaching the core
	for want := range uint64(2) {
		if err := l.handleMessage(step.Time{}, &m); err != nil {
			t.Fatal(err)
		}
		<-c.consumed
		if count, sum := observed(t, segments.decode); count != want || want > 0 && sum < time.Hour {
			t.Errorf("counted %d times, %v in all; want %d, an hour each", count, sum, want)
		}
		c.closing = false
	}
}

// The latency of a publish's "reply" stage starts when the oldest unsent byte was queued.
func TestReplyEndsAtTheSocket(t *testing.T) {
	sock, far := socketPair(t)
	segments := newSegmentTimes()
	c := newConn(1, sock, queue.New[message](), segments, lifecycle{}, newBudget(1))
	c.send([]byte("a"), false, time.Now().Add(-2*time.Hour))
	c.send([]byte("b"), false, time.Now())
	c.finish()
	<-c.writerGone
	if count, sum := observed(t, segments.reply); count != 1 || sum < 2*time.Hour {
		t.Errorf("counted %d times, %v in all; want one write that waited two hours", count, sum)
	}
	if n, err := far.Read(make([]byte, 2)); n != 2 || err != nil {
		t.Errorf("%d bytes arrived, %v", n, err)
	}
}
