package core

import (
	"bytes"
	"strings"
	"testing"

	"pestle/broker/step"
)

// Each case runs a script and checks how often the broker passed each fault trigger point.
func TestPoints(t *testing.T) {
	type count map[step.Point]int
	for name, test := range map[string]struct {
		cfg   step.Config
		story func(r *rig)
		want  count
	}{
		"a message's life": {
			story: func(r *rig) {
				c := r.consumer("t", "ch", 1)
				r.dial().publish("t", "a")
				c.Finish(c.deliveries()[0].ID)
				r.pass(second)
			},
			want: count{step.PointAck: 1, step.PointDelivery: 1, step.PointRedelivery: 0, step.PointLedgerWritten: 1, step.PointReadBack: 0},
		},
		"an ack is one of a publish": {
			story: func(r *rig) {
				r.request(step.Request{Kind: step.ReqCreateTopic, Topic: "t"})
				r.request(step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{{1}, {2}}})
			},
			want: count{step.PointAck: 1, step.PointJournalWrite: 6, step.PointJournalSync: 7}, // The extra sync is for the file header.
		},
		"requeues and deferrals": {
			story: func(r *rig) {
				c := r.consumer("t", "ch", 10)
				c.DeferredPublish("t", 3000, []byte("late"))
				r.dial().publish("t", "a")
				c.Requeue(c.deliveries()[0].ID, 1000)
				r.pass(2 * second)
				finishAll(c)
				r.pass(2 * second)
				c.Requeue(c.deliveries()[0].ID, 1000)
				r.pass(2 * second)
			},
			want: count{step.PointRequeueDue: 2, step.PointDeferralDue: 1, step.PointDelivery: 2, step.PointRedelivery: 2},
		},
		"a lease runs out": {
			story: func(r *rig) {
				r.consumer("t", "ch", 1)
				r.dial().publish("t", "a")
				r.pass(r.core.Config.Limits.MsgTimeoutMS * step.Millisecond)
			},
			want: count{step.PointLeaseExpired: 1, step.PointRedelivery: 1},
		},
		"a consumer goes with a message, then one without": {
			story: func(r *rig) {
				c := r.consumer("t", "ch", 1)
				r.dial().publish("t", "a")
				c.deliveries()
				c.hangUp()
				r.settle()
				r.consumer("t", "other", 1).hangUp()
				r.settle()
			},
			want: count{step.PointConsumerLost: 1},
		},
		"files": {
			cfg: step.Config{FileSize: 4 << 10, Thresholds: step.Thresholds{LedgerMaxChanges: 32}},
			story: func(r *rig) {
				c := r.consumer("t", "ch", 1)
				p := r.dial()
				for r.core.writer.Current().Seq < 3 {
					p.publish("t", strings.Repeat("x", 100))
					finishAll(c)
				}
				r.pass(second)
			},
			want: count{step.PointFileRotated: 2, step.PointCheckpointWritten: 3, step.PointFileRemoved: 1, step.PointFileRecycled: 1},
		},
		"a torn tail": {
			story: func(r *rig) {
				p := r.dial()
				p.publish("t", "a")
				p.Publish("t", []byte("torn"))
				for len(r.changes) < 2 {
					r.work()
				}
				r.work() // Perform the write.
				r.powerLoss(func(size int) int { return size / 2 })
				r.start()
			},
			want: count{step.PointRecoveryTornTail: 1, step.PointRecoveryRewrite: 0},
		},
		"what may not be durable": {
			story: func(r *rig) {
				r.dial().publish("t", "a")
				r.restart()
				r.evictBodies()
				r.consumer("t", "ch", 1)
			},
			want: count{step.PointRecoveryTornTail: 0, step.PointRecoveryRewrite: 1, step.PointReadBack: 1},
		},
		"a full disk": {
			cfg: step.Config{FileSize: 4 << 10},
			story: func(r *rig) {
				r.noRoom = true
				p := r.dial()
				for ; ; p.Publish("t", bytes.Repeat([]byte("x"), 100)) {
					if got := p.got(); len(got) > 0 && got[0] != "OK" {
						break
					}
				}
				r.dial().Publish("new-topic", []byte("refused"))
				r.settle()
				r.consumer("t", "new-channel", 0)
			},
			want: count{step.PointPublishRefusedFull: 2},
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, test.cfg)
			test.story(r)
			for p := range step.PointCount {
				if times, named := test.want[p]; named && r.points[p] != times {
					t.Errorf("%s is passed %d times, want %d", p, r.points[p], times)
				}
			}
		})
	}
}
