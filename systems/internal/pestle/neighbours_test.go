package pestle

import (
	"context"
	"log/slog"
	"strings"
	"testing"

	wire "pestle/broker/nsq"
	"pestle/broker/server"
	"pestle/broker/server/datadir"
	"pestle/broker/step"
	"pestle/systems"
	"pestle/systems/target"
)

// running starts a real broker, which runs until stop is called or the test ends.
func running(t *testing.T) (node systems.Node, stop func()) {
	t.Helper()
	fs, err := datadir.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	s, err := server.Open(server.Config{
		Core:       step.Config{Limits: wire.DefaultLimits(), FileSize: 1 << 20},
		TCPAddress: "127.0.0.1:0", HTTPAddress: "127.0.0.1:0",
		FS: fs, Clock: server.SystemClock(), Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	over := make(chan struct{})
	go func() { defer close(over); _ = s.Run(ctx) }()
	stop = func() { cancel(); <-over }
	t.Cleanup(stop)
	<-s.Ready()
	return systems.Node{Name: "broker-1", Endpoints: systems.Endpoints{TCP: s.TCPAddr().String(), Call: s.HTTPAddr().String()}}, stop
}

// The background clients report nothing about a healthy broker, and one complaint for each
// guarantee that a broker violates.
func TestNeighbourComplaints(t *testing.T) {
	node, stop := running(t)
	nodes, system := []systems.Node{node}, New(target.Target{})
	n, err := system.Settle(t.Context(), nodes, target.Neighbours{Backlog: 2*backlogBatch + 1, Regular: true})
	if err != nil {
		t.Fatal(err)
	}
	want := func(replaced []systems.Node, complaints string) {
		t.Helper()
		got := ""
		for range 20 { // retry: a call may time out on a busy machine
			if got = strings.Join(n.Complaints(t.Context(), nodes, replaced), "; "); got == complaints {
				return
			}
		}
		t.Errorf("\n got %s\nwant %s", got, complaints)
	}
	want(nil, "")
	want(nodes, "ephemeral channel broker-1#ephemeral still exists, but should have been deleted: its only client was connected to broker-1, and that broker was replaced")
	for _, topic := range []string{backlogTopic, listenerTopic} {
		for channel := range system.Survey(t.Context(), nodes, topic).Left {
			for system.Operate(t.Context(), node, "empty", topic, channel) != nil {
			}
		}
	}
	want(nil, "topic neighbours.backlog holds 0 of its 4001 acknowledged messages, although none was consumed; "+
		"ephemeral channel broker-1#ephemeral lost the message that a background client kept in it, although that client never closed its connection")
	if stop(); acceptsPublish(t.Context(), node) {
		t.Error("a broker that has ended takes a message")
	}
	want(nil, "no leader of topic neighbours.backlog reports statistics")
}

// The stalled upload is a valid batch minus its last byte, so a broker has no reason to
// reject it.
func TestAnUnfinishedUploadLacksOneByte(t *testing.T) {
	for _, largest := range []int64{0, 4 << 10} {
		limits := wire.DefaultLimits()
		if largest > 0 {
			limits.MaxBodySize, limits.MaxMessageSize = largest, largest
		}
		n := neighbours{System: New(target.Target{Knobs: &target.Knobs{Largest: largest}})}
		s := wire.NewSession(limits, "")
		s.Feed(n.truncatedUpload())
		s.Next() // IDENTIFY
		if _, whole := s.Next(); whole || int64(s.Buffered()) < limits.MaxBodySize-64 {
			t.Errorf("%d bytes wait, and a batch may have %d", s.Buffered(), limits.MaxBodySize)
		}
		s.Feed([]byte{0})
		if c, _ := s.Next(); c.Verb != "MPUB" {
			t.Errorf("with one byte more it is %+v", c.Kind)
		}
	}
}
