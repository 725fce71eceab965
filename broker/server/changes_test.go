package server

import (
	"slices"
	"testing"

	"pestle/broker/internal/queue"
	"pestle/broker/server/datadir"
	"pestle/broker/step"
)

// syncingLoop is an event loop with one journal file. The test runs the standby's checks.
type syncingLoop struct {
	*loop
	t          *testing.T
	duringSync func()
	checks     []func()
	takeOvers  int
}

func newSyncingLoop(t *testing.T) *syncingLoop {
	s := &syncingLoop{t: t, duringSync: func() {}}
	mail := queue.New[message]()
	disk := datadir.New(syncWatch{openDir(t, t.TempDir()), func() { s.duringSync() }}, diskCallback(mail))
	if err := disk.Create(1, 4096); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = disk.Close() })
	s.loop = &loop{mail: mail, disk: disk}
	s.standby.takeOver = func() { s.takeOvers++ }
	s.standby.schedule = func(check func()) { s.checks = append(s.checks, check) }
	return s
}

// request adds a write of the given size and a sync.
func (s *syncingLoop) request(size int) {
	s.changes.add(&step.Effect{Kind: step.FxWrite, File: 1, Data: make([]byte, size)})
	s.changes.add(&step.Effect{Kind: step.FxSync, File: 1})
}

func (s *syncingLoop) runChecks(n int) {
	for range n {
		if len(s.checks) != 1 {
			s.t.Fatalf("%d checks are scheduled, want 1", len(s.checks))
		}
		check := s.checks[0]
		s.checks = nil
		check()
	}
}

// handleResults accounts for the disk's results, and reports whether a sync is among them.
func (s *syncingLoop) handleResults() (synced bool) {
	results := s.mail.Take(nil)
	for _, m := range results {
		s.changes.finished(m.event)
	}
	return slices.ContainsFunc(results, func(m message) bool { return m.event.Kind == step.EvSynced })
}

func TestIdleLoopSyncsSmallWritesItself(t *testing.T) {
	s := newSyncingLoop(t)
	s.duringSync = func() { s.runChecks(1) }
	s.request(100)
	if !s.startChanges() || !s.handleResults() || !s.disk.Changes.Empty() {
		t.Fatal("the loop did not execute the write and the sync")
	}
	if s.runChecks(2); s.takeOvers != 0 || len(s.checks) != 0 {
		t.Errorf("after a quick sync: %d takeovers, and %d checks still scheduled", s.takeOvers, len(s.checks))
	}
}

func TestDiskGoroutineGetsAllOtherChanges(t *testing.T) {
	for name, prepare := range map[string]func(*syncingLoop){
		"large write":          func(s *syncingLoop) { s.request(maxInlineSync) },
		"events are waiting":   func(s *syncingLoop) { s.mail.Put(message{}) },
		"earlier write is due": func(s *syncingLoop) { s.changes.running = 1 },
		"a sync has failed":    func(s *syncingLoop) { s.changes.running = 1; s.changes.finished(step.Event{Failed: true}) },
	} {
		s := newSyncingLoop(t)
		s.duringSync = func() { t.Errorf("%s: the loop synced the journal itself", name) }
		prepare(s)
		s.request(100)
		if !s.startChanges() || s.disk.Changes.Empty() {
			t.Errorf("%s: the disk goroutine got nothing", name)
		}
	}
}

// While a sync is stuck, the broker must keep sending heartbeats and hand over its leadership,
// and no later write may overtake that sync.
func TestAnotherGoroutineTakesOverDuringAStuckSync(t *testing.T) {
	s := newSyncingLoop(t)
	s.duringSync = func() {
		if s.runChecks(2); s.takeOvers != 1 {
			t.Fatalf("%d takeovers after two checks, want 1", s.takeOvers)
		}
		s.request(100)
		if !s.startChanges() || !s.disk.Changes.Empty() {
			t.Error("a later write was started during the stuck sync")
		}
	}
	s.request(100)
	if s.startChanges() {
		t.Error("the replaced goroutine continues as the event loop")
	}
	if !s.handleResults() {
		t.Error("the result of the stuck sync is lost")
	}
	if s.changes.handOver(s.disk); len(s.disk.Changes.Take(nil)) != 2 {
		t.Error("the later write and sync are not started afterwards")
	}
}
