package sim

import (
	"strings"
	"testing"

	"pestle/broker/core"
	"pestle/broker/step"
	"pestle/faults"
	"pestle/sim/internal/disk"
	"pestle/sim/internal/network"
	"pestle/sim/internal/overload"
	"pestle/sim/invariant"
)

func (w *world) runFor(ns int64) { w.run(w.now()+ns, func() bool { return false }) }

// wantViolation checks the name of the run's violation and a part of its text. An empty name stands for none.
func wantViolation(t *testing.T, w *world, name, text string) {
	t.Helper()
	switch v := w.watch.violation; {
	case v == nil && name == "":
	case v == nil || v.Name != name || !strings.Contains(v.Detail, text):
		t.Fatalf("got the violation %+v, want %q with %q", v, name, text)
	}
}

// The disk hangs, and the plan knows of another fault or of none.
func TestWaitIsExcusedOnlyByAFaultThatExplainsIt(t *testing.T) {
	for _, x := range []struct {
		name   string
		active []faults.Fault
		want   string
	}{
		{"no fault", nil, invariant.BoundedWaits},
		{"a stuck disk", []faults.Fault{{Kind: faults.DiskStuck, Target: "broker-1"}}, ""},
		{"a full disk", []faults.Fault{{Kind: faults.DiskFull, Target: "broker-1"}}, invariant.BoundedWaits},
		{"a client's pause", []faults.Fault{{Kind: faults.Pause, Target: "consumer-1"}}, invariant.BoundedWaits},
	} {
		t.Run(x.name, func(t *testing.T) {
			w := booted(t, small(t))
			w.runFor(second)
			w.active = x.active
			w.brokers[0].disk.Inject(disk.Fault{Kind: disk.Stuck})
			w.runFor(2600 * millisecond)
			wantViolation(t, w, x.want, "a sync")
		})
	}
}

// The promise checks excuse a late entry only while the tracker's allowance grows.
func TestResetAfterAnOverloadExcusesOnlyItsOwnTime(t *testing.T) {
	w := booted(t, small(t))
	w.runFor(second)
	witness := w.promises.witnesses[w.brokers[0].number]
	began, before := w.now(), w.promises.tracker.Delay
	w.epilogue = &epilogue{resetEnds: began + overload.Soon}
	for now := began; now < began+10*second; now += auditEvery {
		witness.readClocks(now)
	}
	excused := w.promises.tracker.Delay - before
	if excused < overload.Soon || excused > overload.Soon+auditEvery {
		t.Errorf("the reset excuses %d ms, want %d ms", excused/millisecond, overload.Soon/millisecond)
	}
}

func TestBoundOfARequestCountsFromTheEndOfTheFaults(t *testing.T) {
	w := booted(t, small(t))
	w.brokers[0].noteRequest(&step.Request{ID: 1 << 30, Kind: step.ReqDelete, Topic: "forgotten"})
	w.active = []faults.Fault{{Kind: faults.DiskSlow, Target: "broker-1"}}
	w.runFor(2 * second)
	w.active = nil
	w.runFor(3 * second)
	wantViolation(t, w, "", "")
	w.runFor(second)
	wantViolation(t, w, invariant.BoundedWaits, "forgotten")
}

func TestBoundOfARequestCountsFromTheLastPartOfASnapshot(t *testing.T) {
	w := booted(t, small(t))
	b := w.brokers[0]
	b.noteRequest(&step.Request{ID: 1 << 30, Kind: step.ReqDelete, Topic: "forgotten"})
	w.runFor(2 * second)
	b.checkWait(w.now(), core.Wait{Reason: "a snapshot", IsSnapshot: true})
	w.runFor(3 * second)
	wantViolation(t, w, "", "")
	w.runFor(second)
	wantViolation(t, w, invariant.BoundedWaits, "forgotten")
}

func TestCreationForWhichTheDiskDoesNothingIsReported(t *testing.T) {
	w := booted(t, small(t))
	b := w.brokers[0]
	w.runFor(second)
	creation := core.Wait{Reason: "a new file", Bound: 2 * second, IsCreation: true}
	b.waits.previous = []sighting{{creation, w.now()}}
	b.checkWait(w.now()+second, creation)
	wantViolation(t, w, "", "")
	b.checkWait(w.now()+3*second, creation)
	wantViolation(t, w, invariant.BoundedWaits, "a new file")
}

func TestUndisturbedClusterMustKnowTheOutcomeOfARequest(t *testing.T) {
	w := booted(t, small(t))
	b := w.brokers[0]
	giveUp := func() {
		b.noteRequest(&step.Request{ID: 1 << 30, Kind: step.ReqPublish, Topic: "t"})
		b.checkReply(w.now(), 1<<30, &step.Reply{Code: "QUORUM_LOST"})
	}
	giveUp()
	wantViolation(t, w, "", "")
	w.runFor(4 * second)
	giveUp()
	wantViolation(t, w, invariant.BoundedWaits, "given up")
}

func TestLostWakeUpIsReported(t *testing.T) {
	w := booted(t, small(t))
	b := w.brokers[0]
	w.runFor(second)
	channel := b.core.Group(w.workloadGroup()).Partitions[0].Channels[0]
	w.sendRequest(w.now(), b.process, step.Request{Kind: step.ReqPause, Topic: w.plan.Workload.Topic, Channel: channel.Name})
	w.runFor(second)
	w.run(never, func() bool {
		due, _ := b.core.NextDeadline()
		return due > b.core.Now.Mono+2*millisecond
	})
	wantViolation(t, w, "", "")

	channel.Paused, b.nextWake = false, 0
	b.checkNeedlessWake(w.now())
	wantViolation(t, w, invariant.NoIdling, "missed a wake-up")
}

// A follower gets no entries, and the plan knows of no fault. Its disk has nothing to store.
func TestFloodedDiskDoesNotExcuseAFollowerThatIsStuckOtherwise(t *testing.T) {
	p := small(t)
	p.Target.Nodes = 3
	w := booted(t, p)
	w.runFor(2 * second)
	leader := w.brokerOf(w.process(w.leaderOf(w.workloadGroup())))
	follower := w.brokers[int(leader.number)%len(w.brokers)]
	w.epilogue = &epilogue{flooded: follower, overloads: true}
	w.net.Impose(w.now(), 1<<20, leader.host, follower.host, network.Condition{Cut: true})
	w.watch.reported = []string{invariant.BoundedWaits}
	w.runFor(7 * second)
	wantViolation(t, w, invariant.CatchesUp, "follower is stuck")
}
