package sim_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/internal/testsize"
	"pestle/scenarios"
	"pestle/sim"
	"pestle/systems/target"
)

// logged runs a plan and returns its log.
func logged(t *testing.T, p scenarios.Plan) []string {
	t.Helper()
	var lines []string
	if _, err := sim.Run(sim.Options{Plan: p, Log: func(line string) { lines = append(lines, line) }}); err != nil {
		t.Fatal(err)
	}
	return lines
}

// logText returns the process name and description of a log line, without the event number
// and time.
func logText(line string) string {
	fields := strings.SplitN(line, " ", 3)
	return fields[2]
}

// faultFreePlan returns a plan with one producer, one consumer and no faults.
func faultFreePlan(t testing.TB) scenarios.Plan {
	p := withFaults(t, 1, func(int) faults.Fault { return example(faults.Kill) })
	p.Faults = nil
	p.Workload.Producers = p.Workload.Producers[:1]
	p.Workload.Consumers = p.Workload.Consumers[:1]
	p.Phases.WarmUpAcks, p.Phases.Chaos, p.Phases.Quiet = 5, second, nil
	return p
}

// A message is recorded, sent, journalled, synced, acknowledged and delivered, in that
// order.
func TestMessageLifecycle(t *testing.T) {
	const id = "producer-1-2"
	lines := logged(t, faultFreePlan(t))
	at := 0
	for _, step := range []string{
		"producer-1 effect state " + id + ", attempt",
		"producer-1 effect history attempt " + id,
		"producer-1 effect send " + id + " try 1",
		"broker-1 event connection * data * " + id,
		"broker-1 effect write file 1 at * " + id,
		"broker-1 effect sync file 1*",
		"broker-1 disk write of file 1 *completed",
		"broker-1 disk sync of file 1 *completed",
		"broker-1 event synced*",
		"broker-1 effect send on connection * " + id,
		"producer-1 event ack " + id + " try 1",
		"producer-1 effect state " + id + ", ack",
		"producer-1 effect history ack " + id,
	} {
		found := slices.IndexFunc(lines[at:], func(line string) bool { return matches(step, logText(line)) })
		if found < 0 {
			t.Fatalf("no line %q behind %q", step, lines[max(at-1, 0)])
		}
		at += found + 1
	}
	for _, step := range []string{"event delivery * " + id, "effect state " + id + ", 00001*", "effect history consume " + id + "*", "effect history finish " + id + "*", "effect finish delivery*"} {
		if !slices.ContainsFunc(lines, func(line string) bool { return matches("consumer-ordered-1 "+step, logText(line)) }) {
			t.Errorf("the consumer has no line %q", step)
		}
	}
}

// Without faults, no message is rejected, indeterminate, retried, lost or duplicated, and
// no connection is lost.
func TestNoFaults(t *testing.T) {
	p := faultFreePlan(t)
	p.Phases.Chaos = 30 * second
	p.Workload.Tries = 1 // the producer must not resend anything itself
	p.Workload.Consumers[0].RequeuePermille = 0
	p.Workload.Producers[0].Interval = 10 * millisecond
	times := map[history.Kind]int{}
	paces := map[int64]bool{} // intervals between attempts, in ns; they vary because each timer fires a little late
	last := int64(0)
	result, err := sim.Run(sim.Options{Plan: p, Sink: func(e *history.Event) error {
		if e.Ev != history.Note {
			times[e.Ev]++
		}
		if e.Ev == history.Attempt {
			paces[e.T-last] = true
			last = e.T
		}
		if e.What == history.NoteDisconnected && !strings.HasPrefix(e.Src, "consumer") {
			t.Errorf("%+v", e)
		}
		return nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	n := times[history.Attempt]
	if n < 2900 || times[history.Ack] != n || times[history.Consume] != n || times[history.Finish] != n || times[history.Fail]+times[history.Unknown]+times[history.Requeue] > 0 {
		t.Errorf("%v", times)
	}
	if len(paces) < n/2 {
		t.Errorf("the producer wakes like a clockwork: only %d different pauses between %d attempts", len(paces), n)
	}
	if result.Steps == 0 || result.Steps >= result.Events {
		t.Errorf("%d steps in %d events", result.Steps, result.Events)
	}
}

// matches reports whether text matches pattern, in which * matches any substring.
func matches(pattern, text string) bool {
	for i, part := range strings.Split(pattern, "*") {
		at := strings.Index(text, part)
		if at < 0 || i == 0 && at > 0 {
			return false
		}
		text = text[at+len(part):]
	}
	return text == "" || strings.HasSuffix(pattern, "*")
}

// A kill can happen between any two steps of a client. A kill right after a publish attempt
// is recorded means that the message is never sent. A kill between the writes to the state
// file and the history makes the restarted client add the missing event.
func TestKillSeparatesSteps(t *testing.T) {
	testsize.Large(t)
	unsent, replayed, kills := 0, 0, 0
	p, seeds := faultFreePlan(t), 0
	// Only a few seeds have a kill between the two writes, so go on until one has.
	for seeds < 60 && (seeds < testsize.Choose(5, 60) || replayed == 0) {
		seeds++
		p.Seed = uint64(seeds)
		p.Phases.Chaos = 4 * second
		p.Workload.Producers[0].Interval = 5 * millisecond
		p.Faults = []faults.Fault{
			{Ref: 1, Kind: faults.Kill, Target: "producer-1", For: 100 * millisecond, Anchor: faults.Anchor{After: &faults.Event{Attempts: 10}}},
			{Ref: 2, Kind: faults.Kill, Target: "producer-1", For: 100 * millisecond, Anchor: faults.Anchor{After: &faults.Event{Attempts: 100, Delay: 5 * millisecond}}},
		}
		var last string
		for _, line := range logged(t, p) {
			switch text := logText(line); {
			case strings.HasPrefix(text, "producer-1 kill effective"):
				kills++
				if strings.Contains(last, "history attempt") {
					unsent++
				}
			case strings.HasPrefix(text, "producer-1 history note replayed"):
				replayed++
			case strings.HasPrefix(text, "producer-1 effect"):
				last = text
			}
		}
	}
	if kills != 2*seeds || unsent < seeds {
		t.Errorf("of %d kills %d came between an attempt and its send; those that waited for an attempt, %d of %d, must", kills, unsent, seeds, 2*seeds)
	}
	if replayed == 0 {
		t.Error("no kill came between a state line and its history line")
	}
}

// A broker that loses power does not close its connections. Its clients only notice through
// send timeouts or the lack of traffic.
func TestPowerLossIsSilent(t *testing.T) {
	p := faultFreePlan(t)
	p.Phases.Chaos = 8 * second
	p.Faults = []faults.Fault{{Ref: 1, Kind: faults.PowerLoss, Target: "broker-1", For: 5 * second}}
	dark := false
	var seen []string
	for _, line := range logged(t, p) {
		text := logText(line)
		switch {
		case text == "broker-1 power-loss effective 1":
			dark = true
		case strings.HasPrefix(text, "broker-1 start"):
			dark = false
		case dark && strings.HasPrefix(text, "producer-1 event unknown"):
			seen = append(seen, text[strings.LastIndex(text, ": ")+2:])
		case dark && strings.Contains(text, "event disconnected"):
			seen = append(seen, text)
		}
	}
	if !slices.Contains(seen, "no answer in time") {
		t.Error("no send of the producer became unknown by its deadline")
	}
	for _, who := range []string{"producer-1", "consumer-ordered-1"} {
		if !slices.Contains(seen, who+" event disconnected from broker-1: read: no heartbeat in time") {
			t.Errorf("%s did not notice by the silence: %q", who, seen)
		}
	}
	for _, text := range seen {
		if strings.Contains(text, "reset") || strings.Contains(text, "EOF") {
			t.Errorf("%s: nobody was there to say it", text)
		}
	}
}

// A broker that exits by itself is restarted, and the history records that.
func TestSupervisor(t *testing.T) {
	p := withFaults(t, 1, func(int) faults.Fault { return example(faults.FsyncError) })
	result, _, err := runAndCheck(p, sim.Options{})
	if err != nil {
		t.Fatal(err)
	}
	exits, readies := 0, 0
	for _, e := range result.Histories[0].Events {
		switch {
		case e.What == history.NoteExited:
			exits++
			if e.Target != "broker-1" || !strings.Contains(e.Text, "sync") {
				t.Errorf("%+v", e)
			}
		case e.What == history.NoteReady:
			readies++
		}
	}
	if exits != 4 || readies != 5 {
		t.Errorf("%d exits and %d times ready, want 4 and 5", exits, readies)
	}
}

// A broker that acknowledges without writing to disk loses unconsumed messages, and the
// checker detects it.
func TestMemoryIsCaught(t *testing.T) {
	for seed := uint64(1); seed <= testsize.Choose[uint64](1, 5); seed++ {
		_, verdict, err := runAndCheck(plan(t, firstLight, seed, "target.durability=memory"), sim.Options{})
		if err != nil || !loses(verdict) {
			t.Errorf("seed %d: no loss was seen; error %v", seed, err)
		}
	}
}

// A disk that only pretends to sync causes message loss if a power loss leaves a journal
// that looks intact. If the journal looks damaged, the broker refuses to start, which is
// not a harness error.
func TestLyingDiskIsCaught(t *testing.T) {
	testsize.Large(t)
	caught, refused := 0, 0
	for seed := uint64(1); seed <= 20 && (seed <= testsize.Choose[uint64](1, 20) || caught == 0 || refused == 0); seed++ {
		p := withFaults(t, seed, func(i int) faults.Fault {
			if i < 3 {
				return example(faults.Reset)
			}
			return example(faults.PowerLoss)
		})
		p.Target.Disk = target.DiskLying
		result, verdict, err := runAndCheck(p, sim.Options{})
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if loses(verdict) {
			caught++
		}
		if slices.ContainsFunc(result.Histories[0].Events, func(e history.Event) bool {
			return e.What == history.NoteExited && strings.HasPrefix(e.Text, "refuses to start: ")
		}) {
			refused++
		}
	}
	if caught == 0 || refused == 0 {
		t.Errorf("of twenty seeds %d lost messages and %d refused to start; want some of both", caught, refused)
	}
}

func loses(v checker.Verdict) bool {
	return slices.ContainsFunc(v.Properties, func(p checker.Property) bool {
		return p.Slug == "no-data-loss" && p.Status == checker.Fail
	})
}

func TestUntil(t *testing.T) {
	p := withFaults(t, 1, func(int) faults.Fault { return example(faults.Kill) })
	full, err := sim.Run(sim.Options{Plan: p})
	if err != nil || full.Partial {
		t.Fatalf("to the end: partial %v, error %v", full.Partial, err)
	}
	steps, err := sim.Run(sim.Options{Plan: p, Until: sim.Limit{Steps: 2 * sim.CheckpointEvery}})
	if err != nil || !steps.Partial || steps.Events < 2*sim.CheckpointEvery || steps.Events > 2*sim.CheckpointEvery+100 {
		t.Errorf("until step %d: %d events, partial %v, error %v", 2*sim.CheckpointEvery, steps.Events, steps.Partial, err)
	}
	if !slices.Equal(steps.Checkpoints, full.Checkpoints[:2]) {
		t.Errorf("checkpoints %x, in the whole run %x", steps.Checkpoints, full.Checkpoints)
	}
	timed, err := sim.Run(sim.Options{Plan: p, Until: sim.Limit{Time: second / 2}})
	if err != nil || !timed.Partial || timed.Elapsed != second/2 || timed.Events >= full.Events {
		t.Errorf("until half a second: %d ns, %d events, partial %v, error %v", timed.Elapsed, timed.Events, timed.Partial, err)
	}
}

func TestUnsupportedPlansAreRejected(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*scenarios.Plan)
		want   string
	}{
		"an unknown kind": {func(p *scenarios.Plan) { p.Faults = []faults.Fault{{Ref: 1, Kind: "burn", Target: "broker-1"}} },
			"fault 1 (burn) is not supported in simulation"},
		"an unknown process": {func(p *scenarios.Plan) { p.Faults = []faults.Fault{{Ref: 1, Kind: faults.Kill, Target: "broker-2"}} },
			"fault 1 (kill) targets broker-2, but this run has no such process"},
		"a replacement of the only broker": {func(p *scenarios.Plan) {
			p.Faults = []faults.Fault{{Ref: 1, Kind: faults.Replace, Target: "broker-1"}}
		}, "fault 1 (replace) requires a cluster, but the target has only one broker; increase target.nodes"},
	} {
		p := faultFreePlan(t)
		c.change(&p)
		if _, err := sim.Run(sim.Options{Plan: p}); err == nil || err.Error() != c.want {
			t.Errorf("%s: %v, want %s", name, err, c.want)
		}
	}
}

// An error from the sink ends the run.
func TestSinkEndsTheRun(t *testing.T) {
	broken := errors.New("broken")
	n := 0
	result, err := sim.Run(sim.Options{Plan: faultFreePlan(t), Sink: func(*history.Event) error {
		if n++; n == 50 {
			return broken
		}
		return nil
	}})
	if !errors.Is(err, broken) || n != 50 {
		t.Errorf("error %v after %d events, want %v after 50", err, n, broken)
	}
	if result.Elapsed > 2*second {
		t.Errorf("the run went on to %d ns", result.Elapsed)
	}
}

// The merged history is complete, ordered, and consists of exactly the events of the
// per-process streams.
func TestHistory(t *testing.T) {
	p := withFaults(t, 1, func(i int) faults.Fault { return example(faults.Kill) })
	var merged []history.Event
	result, err := sim.Run(sim.Options{Plan: p, Sink: func(e *history.Event) error {
		merged = append(merged, *e)
		return nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	total := 0
	for _, s := range result.Histories {
		for i, e := range s.Events {
			if e.Src != s.Name || e.Seq != uint64(i+1) {
				t.Fatalf("line %d of %s is line %d of %s", i+1, s.Name, e.Seq, e.Src)
			}
		}
		total += len(s.Events)
	}
	if total != len(merged) || !slices.IsSortedFunc(merged, func(a, b history.Event) int {
		if a.Before(&b) {
			return -1
		}
		return 1
	}) {
		t.Errorf("%d events merged of %d, or out of order", len(merged), total)
	}
	if len(result.States) != 6 || result.States[0].Name != "consumer-ordered-1" || len(result.Logs) != 1 || result.Logs[0].Name != "broker-1" {
		t.Errorf("%d states, of %s first, and %d logs", len(result.States), result.States[0].Name, len(result.Logs))
	}
}
