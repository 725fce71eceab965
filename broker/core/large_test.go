package core

import (
	"slices"
	"strings"
	"testing"

	"pestle/broker/nsq"
	"pestle/broker/step"
)

const largeSize = 10 << 20

func largeConfig() step.Config {
	limits := nsq.DefaultLimits()
	limits.MaxMessageSize, limits.MaxBodySize = 64<<20, 64<<20
	return step.Config{Limits: limits, FileSize: 1 << 20}
}

func publishLarge(topic string) step.Request {
	return step.Request{Kind: step.ReqPublish, Topic: topic, Bodies: [][]byte{make([]byte, largeSize)}}
}

// A large message is written only into space that was allocated beforehand, because a write
// that finds the disk full ends the process.
func TestLargeMessageNeedsItsSpaceFirst(t *testing.T) {
	r := newRig(t, largeConfig())
	p := r.dial()
	p.publish("t", strings.Repeat("x", 600<<10)) // The next file exists now, with the usual size.
	r.noRoom = true
	if reply := r.request(publishLarge("t")); reply == nil || reply.Code != "DISK_FULL" {
		t.Fatalf("on a full disk: %+v", reply)
	}
	r.noRoom = false
	r.pass(2 * second)
	if reply := r.request(publishLarge("t")); reply == nil || reply.Code != "" {
		t.Fatalf("with room: %+v", reply)
	}
	for _, f := range r.core.writer.Files {
		if size := int64(len(r.disk[f.Seq].cached)); size != f.Size {
			t.Errorf("file %d has grown from %d to %d bytes", f.Seq, f.Size, size)
		}
	}
	r.restart()
	if s := r.core.Stats().Topics[0]; s.Depth != 2 {
		t.Errorf("%d messages after a restart, want 2", s.Depth)
	}
}

func TestLargeMessageIsForwardedAndCopied(t *testing.T) {
	l := newLagging(t, largeConfig(), 1000)
	if reply := l.ask(l.other(l.lead), publishLarge("t")); reply == nil || reply.Code != "" {
		t.Fatalf("at a follower: %+v", reply)
	}
	l.pass(second)
	r := l.start(l.away)
	if l.pass(2 * second); r.points[step.PointSnapshotInstalled] != 1 {
		t.Fatalf("%d snapshots are installed", r.points[step.PointSnapshotInstalled])
	}
	l.same()
}

func TestPublishesThatAreTooLargeForTheCluster(t *testing.T) {
	cfg := largeConfig()
	cfg.InitialLevel = 1
	r := newRig(t, cfg)
	if reply := r.request(publishLarge("t")); reply.Code != "FEATURE_LEVEL_TOO_LOW" {
		t.Errorf("10 MiB at level 1: %+v", reply)
	}
	if reply := r.request(step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: slices.Repeat([][]byte{{'m'}}, 4<<20+1)}); reply.Code != "BODY_TOO_BIG" {
		t.Errorf("more than 4 Mi messages: %+v", reply)
	}
	if r.core.Unanswered() != 0 {
		t.Errorf("%d bytes are unanswered", r.core.Unanswered())
	}
}

// Compaction moves a large message although large publishes compete for the journal's files.
func TestLargeMessageIsMoved(t *testing.T) {
	r := newRig(t, largeConfig())
	r.request(publishLarge("kept"))
	first := r.core.writer.Current().Seq
	for range 6 {
		r.request(publishLarge("t"))
		r.request(step.Request{Kind: step.ReqEmpty, Topic: "t"})
	}
	if r.points[step.PointBodyMoved] == 0 || r.core.writer.Files[0].Seq <= first {
		t.Errorf("%d messages were moved, and the oldest file is %d", r.points[step.PointBodyMoved], r.core.writer.Files[0].Seq)
	}
}
