package run

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"pestle/faults"
	"pestle/history"
	"pestle/scenarios"
)

// script is one step of a simulated host: an event at a time in ms, and the expected
// effects. Watermarks are omitted. Restart delays are random, so a step collects all
// effects up to its time. The events are:
//
//	ready broker-1            exited broker-1 killed|stopped|ended|crashed
//	touched 1 broker-1 [x]    imposed 1, missed 1, lifted 1
//	created, operated, replicas, joined broker-4, accepted 1, reconfigured 1, declined 1
//	survey broker-2 0 [x]     the leader, the backlog, a lagging broker
//	acks 3, began consumer-1, sentinel, consumed     history lines
//	published m1, delivered m1 consumer-a-1          the history lines of one message
//	calling broker-1 read a   a file operation
//	overdue broker-1, down, not-down, loss, owed  what the checker is certain of
//	asked 5, stood 9          in seconds
//	-                         time passes
type script struct {
	at    int64
	event string
	want  string
}

func planOf(list ...faults.Fault) scenarios.Plan {
	for i := range list {
		list[i].Ref = i + 1
	}
	return scenarios.Plan{
		Target: scenarios.Target{Nodes: 3},
		Workload: scenarios.Workload{
			Topic:     "orders",
			Producers: []scenarios.Producer{{Name: "producer-1"}}, Consumers: []scenarios.Consumer{{Name: "consumer-a-1", Channel: "a"}},
		},
		Phases: scenarios.Phases{
			WarmUpAcks: 2, WarmUpWithin: 5 * second, Chaos: 20 * second, DrainWithin: 10 * second,
			Quiet: []scenarios.Quiet{{From: 10 * second, To: 14 * second}},
		},
		Faults: list,
	}
}

// booted returns a machine at the start of the chaos phase, at time 0.
func booted(t *testing.T, plan scenarios.Plan) *Machine {
	t.Helper()
	return bootedWith(t, Config{Plan: plan})
}

func bootedWith(t *testing.T, c Config) *Machine {
	t.Helper()
	m := New(c)
	play(t, m, []script{
		{0, "-", "phase boot, start broker-1, start broker-2, start broker-3"},
		{0, "ready broker-1", "ready broker-1"}, {0, "ready broker-2", "ready broker-2"},
		{0, "ready broker-3", "ready broker-3, create a"},
		{0, "created", "start consumer-a-1"}, {0, "began consumer-a-1", "start producer-1"},
		{0, "began producer-1", "phase warm-up"}, {0, "acks 2", "phase chaos"},
	})
	return m
}

func play(t *testing.T, m *Machine, steps []script) {
	t.Helper()
	for _, s := range steps {
		now := s.at * millisecond
		var said []string
		step := func(at int64, ev Event) {
			var fx Effects
			m.Step(at, ev, &fx)
			for i := range fx.List {
				if words := words(&fx.List[i]); words != "" {
					said = append(said, words)
				}
			}
		}
		for m.stage >= 0 && !m.Over() && m.NextDeadline() < now {
			step(m.NextDeadline(), Event{})
		}
		ev, lines := eventOf(s.event, now)
		for _, line := range lines {
			m.Observe(now, line)
		}
		step(now, ev)
		if got := strings.Join(said, ", "); got != s.want {
			t.Errorf("at %d ms, %s:\n got %s\nwant %s", s.at, s.event, got, s.want)
		}
	}
}

func eventOf(text string, now int64) (ev Event, lines []history.Event) {
	words := append(strings.Fields(text), "", "", "")
	n, _ := strconv.Atoi(words[1])
	line := func(e history.Event) { e.T = now; lines = append(lines, e) }
	switch words[0] {
	case "ready":
		ev = Event{Kind: Ready, Process: words[1], Text: words[2]}
	case "exited":
		ends := map[string]End{"killed": Killed, "stopped": InOrder, "ended": ByItself, "crashed": Crashed}
		ev = Event{Kind: Exited, Process: words[1], End: ends[words[2]], Text: "its words"}
	case "touched":
		ev = Event{Kind: Touched, Ref: n, Process: words[2], Peer: words[3], MetMessages: true}
	case "touched-log":
		ev = Event{Kind: Touched, Ref: n, Process: words[2]}
	case "imposed", "missed", "lifted":
		ev = Event{Kind: map[string]EventKind{"imposed": Imposed, "missed": Missed, "lifted": Lifted}[words[0]], Ref: n}
	case "accepted", "reconfigured", "declined":
		ev = Event{Kind: map[string]EventKind{"accepted": Accepted, "reconfigured": Reconfigured, "declined": Declined}[words[0]], Ref: n}
	case "created", "operated":
		ev = Event{Kind: map[string]EventKind{"created": Created, "operated": Operated}[words[0]]}
	case "memory":
		ev = Event{Kind: map[string]EventKind{"limited": MemoryLimited, "filled": MemoryFilled, "restored": MemoryRestored}[words[1]]}
	case "replicas":
		ev = Event{Kind: ReplicasRead}
	case "calling":
		ev = Event{Kind: Calling, Process: words[1], Text: words[2] + " " + words[3]}
	case "overdue":
		ev = Event{Kind: Overdue, Process: words[1]}
	case "down":
		ev = Event{Kind: Down}
	case "unserved":
		ev = Event{Kind: Unserved}
	case "owed":
		ev = Event{Kind: Owed}
	case "not-down":
		ev = Event{Kind: NotDown}
	case "loss":
		ev = Event{Kind: LossFound, Text: "not awaited"}
	case "joined":
		ev = Event{Kind: Joined, Process: words[1]}
	case "survey":
		left, _ := strconv.Atoi(words[2])
		ev = Event{Kind: Surveyed, Survey: history.Survey{Leader: words[1], Left: map[string]int64{"a": int64(left)}, Behind: words[3:4]}}
	case "asked", "stood":
		ev = Event{Kind: map[string]EventKind{"asked": Asked, "stood": Stood}[words[0]], For: int64(n) * second}
	case "acks":
		for range n {
			line(history.Event{Ev: history.Ack})
		}
	case "published":
		line(history.Event{Ev: history.Attempt, Src: "producer-1", ID: words[1]})
		line(history.Event{Ev: history.Ack, Src: "producer-1", ID: words[1]})
	case "delivered":
		line(history.Event{Ev: history.Consume, Src: words[2], Channel: "a", ID: words[1]})
	case "assigned":
		line(history.Event{Ev: history.Note, What: history.NoteAssigned, Src: words[1], Channel: "a"})
	case "began":
		line(history.Event{Ev: history.Note, What: history.NoteStarted, Src: words[1], Try: max(n, 1)})
	case "sentinel":
		line(history.Event{Ev: history.Note, What: history.NoteSentinel, ID: "producer-1-9"})
	case "consumed":
		line(history.Event{Ev: history.Consume, Channel: "a", ID: "producer-1-9"})
	}
	return ev, lines
}

func words(e *Effect) string {
	switch e.Kind {
	case Write:
		l := e.Line
		switch {
		case l.What == history.NoteTick:
			return ""
		case l.Ev == history.Phase:
			return "phase " + l.What
		case l.Text == history.OnOtherFiles:
			return l.What + " on other files of " + l.Target
		case l.Ev == history.Fault:
			return strings.TrimSpace(fmt.Sprintf("%s %s of %s %s", l.What, l.Edge, l.Target, l.Peer))
		}
		return strings.TrimSpace(l.What + " " + l.Target + l.Channel)
	case Impose:
		return "impose " + string(e.Fault.Kind)
	case Lift:
		return "lift " + string(e.Fault.Kind)
	case Create:
		return "create " + strings.Join(e.Channels, " ")
	case Operate:
		return strings.TrimSpace(e.Deed.Do + " " + e.Deed.Channel)
	case Replace:
		return "replace " + e.Peer + " by " + e.Process
	case Reconfigure:
		return string(e.Change) + " " + e.Process + e.Peer
	case Administer:
		names := map[TaskKind]string{
			TaskAudit: "audit", TaskCreateTopics: "create topics", TaskDeleteTopics: "delete topics",
			TaskAction: fmt.Sprintf("%s to %d", e.Task.Action, e.Task.Replicas),
		}
		return fmt.Sprintf("%s, asking %d of %d", names[e.Task.Kind], len(e.Task.Available), len(e.Task.Brokers))
	case Abandon:
		return strings.TrimSuffix(fmt.Sprintf("give up after %d s, without %s", e.Waited/second, e.Process), ", without ")
	case Start:
		return strings.TrimSpace("start " + e.Process + " " + e.Program)
	case Hush:
		return fmt.Sprintf("hush %s until %d", e.Process, e.Until/millisecond)
	case ReadReplicas:
		return "read replicas " + strings.Join(e.Channels, " ")
	case SetMemory:
		return map[MemoryStage]string{SpareMemory: "spare", LowerMemory: "lower", RestoreMemory: "restore"}[e.Memory] + " memory"
	case Grant:
		return fmt.Sprintf("grant until %d", e.Until/millisecond)
	}
	return strings.TrimSpace(map[EffectKind]string{Stop: "stop", Kill: "kill", Drain: "drain", Hold: "hold", Release: "release", Rush: "rush", RushLong: "rush long", Flood: "flood", Look: "look", SeekLoss: "seek loss", Done: "done"}[e.Kind] + " " + e.Process + e.Text)
}
