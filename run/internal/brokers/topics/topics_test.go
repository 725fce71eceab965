package topics

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/sidetopic"
	"pestle/scenarios"
	"pestle/systems"
)

// trial is a run of two topics for each operation, with the checker.
type trial struct {
	*Group
	mu      sync.Mutex
	checker *checker.Checker
	events  []history.Event
}

func newTrial(t *testing.T, c *cluster) *trial {
	c.topics = map[string]*storedTopic{}
	x := &trial{checker: checker.New(checker.Config{})}
	o := Options{
		Menu: scenarios.Target{Kind: "nats", Nodes: 3}.TopicMenu(), System: c, Patience: time.Minute,
		Members: func() []systems.Node {
			return []systems.Node{{Name: "broker-1"}, {Name: "broker-2"}, {Name: "broker-3"}}
		},
		Note: func(e history.Event) {
			x.mu.Lock()
			defer x.mu.Unlock()
			e.Seq, e.T, e.Src = uint64(len(x.events)+1), time.Now().UnixNano()+int64(len(x.events)), scenarios.Harness
			x.events = append(x.events, e)
			if err := x.checker.Observe(&e); err != nil {
				t.Error(err)
			}
		},
	}
	operations := slices.Compact(slices.Clone(o.Menu.Operations))
	for i, operation := range slices.Concat(operations, operations) {
		settings := map[string]string{sidetopic.ReplicasSetting: "3"}
		o.Topics = append(o.Topics, scenarios.SideTopic{Name: sidetopic.Name(i + 1), Seed: uint64(i), Settings: settings, Operations: []string{operation}})
	}
	x.Group = New(o)
	return x
}

const kills, killEvery = 30, 5 * time.Second

// run kills a broker many times, and returns the result of each-topic.
func (x *trial) run(t *testing.T, c *cluster, flaky bool) checker.Property {
	x.Create(t.Context())
	x.Start(t.Context(), kills*killEvery)
	c.setFlaky(flaky)
	for ref := 1; ref <= kills; ref++ {
		time.Sleep(killEvery - time.Second)
		x.Advance(time.Duration(ref) * killEvery)
		x.Cue(time.Second)
		time.Sleep(time.Second)
		for _, edge := range []string{history.EdgeEffective, history.EdgeEnded} {
			x.Note(history.Event{Ev: history.Fault, What: "kill", Target: "broker-1", Ref: ref, Edge: edge})
		}
	}
	c.setFlaky(false)
	<-x.Audit(t.Context())
	all := x.checker.Verdict().Properties
	return all[slices.IndexFunc(all, func(p checker.Property) bool { return p.Slug == checker.EachTopic })]
}

func TestACorrectClusterPassesAlthoughItLosesAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{}
		x := newTrial(t, c)
		p := x.run(t, c, true)
		if p.Status != checker.Pass {
			t.Fatalf("the status is %s: %s %+v", p.Status, p.Reason, p.Violations)
		}
		if got := p.Count("topics-checked"); got != int64(len(x.Topics)) {
			t.Errorf("%d of %d topics were checked", got, len(x.Topics))
		}
		// A fifth of the time lies within a second before a kill.
		if near, all := p.Count("operations-during-faults"), p.Count("operations-accepted"); 3*near < all {
			t.Errorf("only %d of %d operations came just before a fault", near, all)
		}
	})
}

func TestEachDefectFailsTheTopicsWithItsOperation(t *testing.T) {
	for defect, want := range map[string]struct{ code, shared string }{
		discardsAfterFilterChange: {"topic-replica-lacks-message", "operation=change-filter"},
		losesOnGrowth:             {"topic-message-lost", "operation=scale"},
		skipsAfterRecreation:      {"topic-message-undelivered", "operation=recreate-consumer"},
		keepsDeletedTopic:         {"topic-removed-message-present", "operation=recreate-topic"},
		stallsAfterReassignment:   {"topic-stuck", "operation=reassign"},
		reusesPositions:           {"topic-position-changed", "operation=elect"},
		inventsMessages:           {"topic-foreign-message", "operation=elect"},
		ignoresRemovals:           {"topic-removed-message-present", "replicas=3"},
		forgetsFinishes:           {"topic-finish-forgotten", "replicas=3"}, // the audit elects leaders for every consumer
	} {
		synctest.Test(t, func(t *testing.T) {
			c := &cluster{defect: defect}
			p := newTrial(t, c).run(t, c, false)
			found := slices.DeleteFunc(p.Violations, func(v checker.Violation) bool { return v.Code != want.code })
			if len(found) < 2 {
				t.Errorf("%s: %d topics have the cause %s, want at least 2", defect, len(found), want.code)
			}
			for _, v := range found {
				if !strings.Contains(v.Shared, want.shared) {
					t.Errorf("%s: %s shares %q, want %s", defect, v.Topic, v.Shared, want.shared)
				}
			}
		})
	}
}

func TestNoOperationBeginsWhileTheyAreHeld(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{}
		x := newTrial(t, c)
		defer x.HoldOperations(t.Context())()
		x.Menu.Operations = nil // the audit then makes no request either
		p := x.run(t, c, false)
		if got := p.Count("operations-accepted"); got != 0 {
			t.Errorf("%d operations were made", got)
		}
		if got := p.Count("topic-messages-acked"); got <= 2*firstMessages*int64(len(x.Topics)) {
			t.Errorf("only %d messages were acked, so the traffic stopped too", got)
		}
	})
}

func TestTheTopicsRestLongAfterTheLastFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := newTrial(t, &cluster{})
		x.Create(t.Context())
		x.Start(t.Context(), time.Hour)
		defer x.Stop()
		eventsAfter := func(d time.Duration) int {
			time.Sleep(d)
			x.mu.Lock()
			defer x.mu.Unlock()
			return len(x.events)
		}
		active := eventsAfter(activeFor + time.Second)
		if later := eventsAfter(time.Minute); later != active {
			t.Errorf("%d events came while the topics should rest", later-active)
		}
		x.Cue(0)
		if eventsAfter(activeFor) == active {
			t.Error("a cue did not wake the topics")
		}
	})
}
