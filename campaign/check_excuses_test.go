package campaign

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/testsize"
)

// These tests treat excuses as a class. They change every history of the checker's test data in
// ways that must not change its verdict.

const (
	idleProducer = "producer-77"
	aSecond      = int64(1e9)
)

// excuseSeeds returns the number of random variants of each change.
func excuseSeeds() uint64 { return testsize.Pick(1, testsize.Choose[uint64](2, 8)) }

type events = []history.Event

// eachSavedHistory calls do with every valid history of the test data, and its verdict.
func eachSavedHistory(t *testing.T, do func(name string, list events, v checker.Verdict)) {
	t.Helper()
	top, _ := filepath.Glob("../checker/testdata/*.ndjson") // the patterns are valid
	below, _ := filepath.Glob("../checker/testdata/*/*.ndjson")
	for _, path := range slices.Concat(top, below) {
		saved, err := stream.OpenFile(path)
		if err != nil {
			t.Fatal(err)
		}
		var list events
		if err := saved.Walk(func(e *history.Event) error { list = append(list, *e); return nil }); err != nil {
			t.Fatal(err)
		}
		if v, err := judgeEvents(list); err == nil {
			do(strings.TrimPrefix(path, "../checker/testdata/"), list, v)
		}
	}
}

// judgeEvents checks events as pestle check does a file. It sorts and numbers them first.
func judgeEvents(list events) (checker.Verdict, error) {
	list = slices.Clone(list)
	slices.SortStableFunc(list, func(a, b history.Event) int { return cmp.Or(cmp.Compare(a.T, b.T), cmp.Compare(a.Src, b.Src)) })
	lines := map[string]uint64{}
	for i := range list {
		lines[list[i].Src]++
		list[i].Seq = lines[list[i].Src]
	}
	walk := func(do func(*history.Event) error) error {
		for i := range list {
			if err := do(&list[i]); err != nil {
				return err
			}
		}
		return nil
	}
	config, err := inferConfig(walk)
	if err != nil {
		return checker.Verdict{}, err
	}
	if slices.ContainsFunc(list, func(e history.Event) bool { return e.Target == idleProducer }) {
		config.Producers = append(config.Producers, idleProducer) // a fault on an unknown client affects nothing
	}
	c := checker.New(config)
	err = walk(c.Observe)
	return c.Verdict(), err
}

// violationsOf returns the property, cause and message of each violation.
func violationsOf(v checker.Verdict) (list []string) {
	for _, p := range v.Properties {
		for _, x := range p.Violations {
			id := x.ID
			if p.Class == checker.Liveness { // which message waited too long is incidental
				id = ""
			}
			list = append(list, strings.TrimSpace(p.Slug+" "+x.Code+" "+id))
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(list)))
}

func pick[T any](rng *rand.Rand, list ...T) T { return list[rng.IntN(len(list))] }

func injected(kind, target string, from, to int64) events {
	e := history.Event{T: from, Src: "injector", Ev: history.Fault, What: kind, Target: target, Edge: history.EdgeEffective, Ref: 9000}
	end := e
	end.T, end.Edge = to, history.EdgeEnded
	return events{e, end}
}

// someTime returns an interval between two consecutive events, most often close before a
// violation.
func someTime(rng *rand.Rand, list events, v checker.Verdict) (from, to int64) {
	near := list[rng.IntN(len(list))].T
	for _, p := range v.Properties {
		if len(p.Violations) > 0 && rng.IntN(4) > 0 {
			near = pick(rng, p.Violations...).T
		}
	}
	i, _ := slices.BinarySearchFunc(list, near, func(e history.Event, t int64) int { return cmp.Compare(e.T, t) })
	i = max(1, min(i, len(list)-1)-rng.IntN(4))
	from, to = list[i-1].T, list[i].T
	return from + (to-from)/2, to - (to-from)/4
}

// delayed returns the history with everything from its warm-up on made later, and the time at
// which the gap begins. With early set, the start of the warm-up stays before the gap.
func delayed(list events, by int64, early bool) (events, int64) {
	list = slices.Clone(list)
	i := slices.IndexFunc(list, func(e history.Event) bool { return e.Ev == history.Phase && e.What == history.PhaseWarmUp })
	at := list[max(i, 0)].T
	if early {
		i++
	}
	for i = max(i, 0); i < len(list); i++ {
		list[i].T += by
	}
	return list, at
}

// irrelevant lists additions to a history that cannot explain its violations, apart from those
// whose file name or description contains one of the words in explains.
var irrelevant = []struct {
	name     string
	explains []string
	add      func(*rand.Rand, events, checker.Verdict) events
}{
	{"a fault on a consumer of another topic", nil, func(rng *rand.Rand, list events, v checker.Verdict) events {
		const other = "consumer-other-1"
		from, to := someTime(rng, list, v)
		created := history.Event{T: list[0].T, Src: other, Ev: history.Note, What: history.NoteAssigned, Topic: "other", Channel: "other", Pos: "0/0"}
		return slices.Concat(list, events{created}, injected(pick(rng, "kill", "pause", "stop", "cut", "reset", "clock-drift", "clock-jump", "power-loss"), other, from, to))
	}},
	// These two violations need a drained channel, and none drains without each producer's last message.
	{"a fault on a producer that sends nothing", []string{"order-after-three-tries", "reorder-hidden-by-a-retry"}, func(rng *rand.Rand, list events, v checker.Verdict) events {
		from, to := someTime(rng, list, v)
		return slices.Concat(list, injected(pick(rng, "kill", "pause", "cut", "clock-jump"), idleProducer, from, to))
	}},
	{"a fault on a broker that serves nobody",
		// Replication makes these properties depend on every broker.
		[]string{checker.ProducerProgress, checker.ConsumerProgress, checker.ApplicationProgress, checker.ComesBack, checker.Refusals, checker.AckFinality, checker.Punctual, checker.AttemptsTruthful, checker.AdminCalls,
			checker.Conservation, checker.RetrySpacing, checker.OrderByKey, checker.OneOwner, checker.StaysGone, checker.ReplayCompleteness, "broker-not-reached"},
		func(rng *rand.Rand, list events, v checker.Verdict) events {
			from, to := someTime(rng, list, v)
			list = slices.Clone(list)
			for i := range list { // a delivery without a broker may have come from any
				if e := &list[i]; e.Channel != "" && e.Target == "" && (e.Ev != history.Note || e.What == history.NoteMalformed) {
					e.Target = "broker-1"
				}
			}
			return slices.Concat(list, injected(pick(rng, "pause", "cut", "disk-slow", "disk-full", "clock-drift"), "broker-77", from, to))
		}},
	{"a broker that serves nobody waits for CPU", nil, func(rng *rand.Rand, list events, v checker.Verdict) events {
		_, to := someTime(rng, list, v)
		return append(slices.Clone(list), history.Event{T: to, Src: "injector", Ev: history.Note, What: history.NoteStarved, Target: "broker-77", Defer: aSecond / 200})
	}},
	{"a fault that ended long before", nil, func(rng *rand.Rand, list events, _ checker.Verdict) events {
		list, at := delayed(list, 300*aSecond, true)
		kind := pick(rng, "pause", "cut", "latency", "reset", "disk-slow", "disk-full", "fsync-error", "clock-drift", "clock-jump", "cpu-slow")
		return slices.Concat(list, injected(kind, "broker-1", at+1, at+1+rng.Int64N(2*aSecond)))
	}},
	{"another consumer joins", []string{checker.MessageOrdering}, func(rng *rand.Rand, list events, v checker.Verdict) events {
		from, _ := someTime(rng, list, v)
		for _, e := range slices.Backward(list) {
			switch {
			case e.T > from || rng.IntN(2) == 0:
			case e.Ev == history.Consume:
				started := history.Event{T: from, Src: "consumer-" + e.Channel + "-77", Ev: history.Note, What: history.NoteStarted, Try: 1}
				connected := started
				connected.What, connected.Target, connected.Try = history.NoteConnected, e.Target, 0
				return append(slices.Clone(list), started, connected)
			}
		}
		return list
	}},
	// These two histories recover from a restart in less than three times the bound.
	{"a slow first start", []string{"slow-to-recover", "late-by-more-than-the-standstill"}, func(rng *rand.Rand, list events, _ checker.Verdict) events {
		list, _ = delayed(list, aSecond+rng.Int64N(60*aSecond), false)
		return list
	}},
}

func TestIrrelevantEventsKeepEveryViolation(t *testing.T) {
	testsize.Slow(t)
	failing := 0
	eachSavedHistory(t, func(name string, list events, v checker.Verdict) {
		if v.Status != checker.Fail {
			return
		}
		failing++
		for _, change := range irrelevant {
			for seed := range excuseSeeds() {
				changed, err := judgeEvents(change.add(rand.New(rand.NewPCG(seed, 1)), list, v))
				kept := violationsOf(changed)
				hidden := slices.DeleteFunc(violationsOf(v), func(x string) bool {
					return slices.Contains(kept, x) || slices.ContainsFunc(change.explains, func(word string) bool { return strings.Contains(name+" "+x, word) })
				})
				if err != nil || len(hidden) > 0 {
					t.Errorf("%s, seed %d: %s hides %q (error: %v)", name, seed, change.name, hidden, err)
					break
				}
			}
		}
	})
	if failing < 80 {
		t.Errorf("only %d failing histories were found", failing)
	}
}

// recordedLate reports whether an event may be recorded after its effects, because its source
// has to notice it or to wait for a confirmation.
func recordedLate(e history.Event) bool {
	return e.Ev == history.Fault || e.Ev == history.Note && slices.Contains([]string{
		history.NoteDisconnected, history.NoteExited, history.NoteReady, history.NoteLeads, history.NoteStarved, history.NoteLeaderChanged,
		history.NotePaused, history.NoteResumed, history.NoteEmptied, history.NoteDeleted,
	}, e.What)
}

func TestRecordingLagKeepsEveryPass(t *testing.T) {
	testsize.Slow(t)
	passing := 0
	eachSavedHistory(t, func(name string, list events, v checker.Verdict) {
		if v.Status == checker.Fail {
			return
		}
		passing++
		for seed := range 4 * excuseSeeds() {
			rng, late, next := rand.New(rand.NewPCG(seed, 2)), slices.Clone(list), map[string]int64{}
			var moved []string
			withFaults := seed%2 == 0 // a fault that is moved may miss the messages that made it evidence
			for i := len(late) - 1; i >= 0; i-- {
				e := &late[i]
				if limit, known := next[e.Src]; recordedLate(*e) && known && (withFaults || e.Ev != history.Fault) { // a source's events keep their order
					e.T = min(e.T+rng.Int64N(aSecond), limit)
					moved = append(moved, fmt.Sprintf("%s %s +%d ms", e.What, e.Edge, (e.T-list[i].T)/1e6))
				}
				next[e.Src] = e.T
			}
			if changed, err := judgeEvents(late); err != nil || changed.Status == checker.Fail || !withFaults && v.Status == checker.Pass && changed.Status != checker.Pass {
				t.Errorf("%s, seed %d: %s %q %s (error: %v) after %q", name, seed, changed.Status, violationsOf(changed), changed.Reason, err, moved)
				break
			}
		}
	})
	if passing < 20 {
		t.Errorf("only %d histories without a violation were found", passing)
	}
}
