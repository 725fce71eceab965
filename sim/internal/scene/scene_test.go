package scene

import (
	"slices"
	"strings"
	"testing"

	"pestle/broker/step"
	"pestle/checker"
	"pestle/history/queue"
	"pestle/sim/internal/chance"
	"pestle/sim/invariant"
)

// begin sets a scene up, with a trace.
func begin(t *testing.T, s *Scene) *World {
	t.Helper()
	var shared Shared
	done, err := chance.Lend(&shared)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(done)
	return New(s, &shared, &Trace{})
}

func complete(t *testing.T, w *World) *Violation {
	t.Helper()
	w.settle()
	if err := w.Finish(); err != nil {
		t.Fatal(err)
	}
	return w.Violation()
}

// A change of the broker can make a script miss its point, and the search would still pass.
func TestScenesReachWhatTheyAreAbout(t *testing.T) {
	inOrder := map[string][]string{
		"publish":     {"forwarded proposal", "relayed message", "relayed FIN"},
		"subscribe":   {"SUB orders live", "MPUB orders", "metadata append", "acknowledges the batch"},
		"transfer":    {"order to campaign", "broker-1 becomes a leader"},
		"election":    {"broker-1: vote request", "broker-3: vote request", "becomes a leader", "acknowledges message 1"},
		"partition":   {"broker-1 becomes a leader", "broker-2 truncates its log"},
		"snapshot":    {"stored messages", "broker-1 installs a snapshot"},
		"deposed":     {"broker-2 installs a snapshot", "broker-2 answers message 1 with"},
		"membership":  {"broker-4 installs a snapshot", "broker-2 stops leading", "applies a membership change"},
		"requeue":     {"sends REQ", "loses power", "becomes a leader", "attempt 2"},
		"dead-letter": {"sends REQ", "loses power", "becomes a leader"},
		"handover":    {"consumer-1 leaves", "consumer-2 gets message 1", "consumer-2 gets message 2"},
		"stop":        {"broker-2 stops leading", "broker-2 has stopped"},
		"checkpoint":  {"broker-3 restarts", "attempt 2", "gets message 2"},
		"timeout":     {"attempt 2", "the FIN of consumer-1 fails"},
		"pause":       {"broker-1 becomes a leader", "request to resume", "gets message 1"},
		"delete":      {"consumer-1 loses its connection", "consumer-1 subscribes"},
		"rollover":    {"starts a new journal file", "read of journal file"},
	}
	for _, s := range All() {
		t.Run(s.Name, func(t *testing.T) {
			w := begin(t, s)
			if id := w.leader(1).id; id != leader || inOrder[s.Name] == nil {
				t.Fatalf("node %d leads after the setup, and the test expects the steps %q", id, inOrder[s.Name])
			}
			w.settle()
			rest := w.trace.Steps
			for _, want := range inOrder[s.Name] {
				i := slices.IndexFunc(rest, func(s Step) bool { return strings.Contains(s.At+": "+s.Text, want) })
				if i < 0 {
					t.Fatalf("the step %q is missing; see pestle explore --verbose --replay %s", want, s.Name)
				}
				rest = rest[i+1:]
			}
			if v := complete(t, w); v != nil {
				t.Fatal(v)
			}
		})
	}
}

func TestModelFindsItsEvidence(t *testing.T) {
	for _, c := range []struct {
		scene             *Scene
		property, counter string
	}{
		{electionScene(), checker.Conservation, "messages-accounted"},
		{subscribeScene(), checker.MulticastCompleteness, "copies-checked"},
		{deadLetterScene(), checker.Conservation, "dead-letters"},
		{handoverScene(), checker.OrderByKey, "pairs-checked"},
		{handoverScene(), checker.OneOwner, "partitions-moved"},
	} {
		t.Run(c.counter, func(t *testing.T) {
			w := begin(t, c.scene)
			complete(t, w)
			v, err := check(w.history)
			if err != nil || !slices.ContainsFunc(v.Properties, func(p checker.Property) bool { return p.Slug == c.property && p.Counters[c.counter] > 0 }) {
				t.Errorf("%s counts no %s in %s (%v)", c.property, c.counter, c.scene.Name, err)
			}
		})
	}
}

func TestSabotageIsDetected(t *testing.T) {
	for _, c := range []struct {
		name, want string
		sabotage   action
	}{
		{"a channel loses a message just after a failover", checker.Conservation, func(w *World) {
			w.call(call{home: leader, request: step.Request{Kind: step.ReqEmpty}, record: queue.Request{Topic: topic, Channel: auditChannel}})
		}},
		{"a topic is gone", checker.Conservation, func(w *World) {
			w.call(call{home: leader, request: step.Request{Kind: step.ReqDelete}, record: queue.Request{Topic: topic}})
		}},
		{"two disks are blank", invariant.VoteKept, func(w *World) { w.node(1).disk, w.node(2).disk = nil, nil }},
		{"two blank disks owe no vote", invariant.DurableMajority, func(w *World) {
			w.node(1).disk, w.node(2).disk = nil, nil
			w.watch.Begin(1)
			w.watch.Begin(2)
			w.checkMajority(1)
		}},
		{"a message is never finished", comesToRest, consume(consumer{home: leader, channel: auditChannel, holding: true})},
		{"the core panics", keepsRunning, func(w *World) { w.node(1).step(step.Event{}) }},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := begin(t, electionScene())
			w.settle()
			w.attempt(func() { c.sabotage(w) })
			if v := complete(t, w); v == nil || v.Property != c.want && v.Code != c.want {
				t.Errorf("got the violation %v, want %s", v, c.want)
			}
		})
	}
}
