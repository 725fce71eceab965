package reports

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"pestle/checker"
	"pestle/history"
)

// clusterRun returns a run of three brokers. broker-2 is partitioned from the others,
// acknowledges a message that only it has stored, and then loses its disk.
func clusterRun() (Run, checker.Verdict, []history.Event) {
	const ms = millisecond
	fault := func(at int64, what, edge, target, peer string, ref int) history.Event {
		return history.Event{T: at, Src: "harness", Ev: history.Fault, What: what, Edge: edge, Target: target, Peer: peer, Ref: ref}
	}
	events := []history.Event{
		{T: 0, Src: "harness", Ev: history.Phase, What: history.PhaseBoot},
		{T: 20 * ms, Src: "producer-1", Ev: history.Note, What: history.NoteConnected, Target: "broker-2"},
		fault(30*ms, "partition", history.EdgeEffective, "broker-2", "broker-1", 1),
		fault(31*ms, "partition", history.EdgeEffective, "broker-3", "broker-2", 1),
		{T: 40 * ms, Src: "producer-1", Ev: history.Attempt, ID: "producer-1-7", Try: 1},
		{T: 44 * ms, Src: "producer-1", Ev: history.Ack, ID: "producer-1-7", Try: 1},
		{T: 45 * ms, Src: "producer-1", Ev: history.Note, What: history.NoteConnected, Target: "broker-1"},
		fault(50*ms, "wipe", history.EdgeEffective, "broker-2", "", 2),
		fault(60*ms, "partition", history.EdgeEnded, "broker-2", "", 1),
		fault(70*ms, "wipe", history.EdgeEnded, "broker-2", "", 2),
		{T: 90 * ms, Src: "consumer-a-1", Ev: history.Consume, ID: "producer-1-8", Target: "broker-1", Channel: "a"},
	}
	const id = "producer-1-7"
	run := Run{Moments: []history.Moment{
		{Event: 1, T: 1 * ms, Who: "broker-2", Code: history.MomentLeaderElected, Group: 1},
		{Event: 2, T: 41 * ms, Who: "broker-2", Code: history.MomentDataReceived, Messages: id},
		{Event: 3, T: 41 * ms, Who: "broker-2", Code: history.MomentPeerSent, Peer: "broker-1", Messages: id},
		{Event: 4, T: 41 * ms, Who: "broker-2", Code: history.MomentWriteRequested, File: 1, Messages: id},
		{Event: 5, T: 41 * ms, Who: "broker-2", Code: history.MomentSyncFinished, Token: 3}, // this sync was requested before the write
		{Event: 6, T: 41 * ms, Who: "broker-2", Code: history.MomentSyncRequested, Token: 4},
		{Event: 7, T: 43 * ms, Who: "broker-2", Code: history.MomentSyncFinished, Token: 4},
		{Event: 8, T: 50 * ms, Who: "broker-2", Code: history.MomentProcessEnded},
		{Event: 9, T: 55 * ms, Who: "broker-1", Code: history.MomentLeaderElected, Group: 1},
	}}
	verdict := checker.Verdict{Status: checker.Fail, Properties: []checker.Property{
		{Slug: checker.NoDataLoss, Required: true, Total: 1, Violations: []checker.Violation{{ID: "producer-1-7", Channel: "a", T: 95 * ms, Cause: "acked and lost", Detail: "producer-1-7 is gone"}}},
	}}
	return run, verdict, events
}

func TestStoryOfACluster(t *testing.T) {
	s, ok := NewStory(clusterRun())
	if !ok {
		t.Fatal("there is none")
	}
	want := `broker-2 acknowledged message producer-1-7, but channel "a" never received it.
The failure needs 2 faults (partition between broker-2 and broker-1, broker-3, 14.0 ms before the ack; wipe of broker-2, 6.0 ms after the ack).

  0.001000 s  broker-2 becomes the leader
  0.030000 s  partition between broker-2 and broker-1, broker-3: the network is split according to the shape parameter, and traffic between separated processes is silently dropped
  0.040000 s  producer-1 sends the message
  0.041000 s  broker-2 replicates the message to broker-1, but it does not arrive
  0.043000 s  broker-2 has synced the message to disk
  0.044000 s  producer-1 receives the ack for the message from broker-2
  0.050000 s  wipe of broker-2: the broker is killed, its data directory is emptied, and it is restarted with its old id
  0.055000 s  broker-1 takes over from broker-2 as the leader
  0.060000 s  the partition between broker-2 and broker-1, broker-3 ends
  0.070000 s  the wipe of broker-2 ends
  0.095000 s  violation: producer-1-7 is gone

`
	if diff := cmp.Diff(strings.Fields(want), strings.Fields(Smallest{Story: s, Faults: 2}.Text())); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	var codes []string
	for _, e := range s.Timeline() {
		codes = append(codes, string(e.Code))
	}
	const wantCodes = "leader-elected fault-effective sent not-replicated stored acked fault-effective leader-elected fault-ended fault-ended violation"
	if got := strings.Join(codes, " "); got != wantCodes {
		t.Errorf("the codes of the timeline are %s, want %s", got, wantCodes)
	}
	if lanes := strings.Join(s.Lanes, " "); lanes != "producer-1 broker-1 broker-2 broker-3" {
		t.Errorf("the lanes are %s", lanes)
	}
	if ack := s.Steps[5]; ack.At[0] != "broker-2" || ack.To != "producer-1" {
		t.Errorf("the acknowledgement goes from %s to %s", ack.At, ack.To)
	}
}

// The timeline shows that a power loss destroys unsynced messages, and that a process exit
// destroys unwritten ones.
func TestStoryOfUnsyncedMessages(t *testing.T) {
	for _, row := range []struct {
		fault string
		what  history.MomentCode
		want  string
	}{
		{"power-loss", history.MomentWriteRequested, "broker-2 had not yet synced the message to disk"},
		{"kill", history.MomentWriteRequested, ""},
		{"kill", history.MomentBrokerEvent, "broker-2 loses the message, which was only in memory"},
	} {
		run, verdict, events := clusterRun()
		run.Moments = []history.Moment{
			{Event: 1, T: 1, Who: "broker-2", Code: history.MomentDataReceived, Messages: "producer-1-7"},
			{Event: 2, T: 2, Who: "broker-2", Code: row.what, Messages: "producer-1-7"},
			{Event: 3, T: 50 * millisecond, Who: "broker-2", Code: history.MomentProcessEnded},
		}
		for i := range events {
			if events[i].Ref == 2 {
				events[i].What = row.fault
			}
		}
		s, _ := NewStory(run, verdict, events)
		got := ""
		for _, step := range s.Steps {
			if step.Look == "bad" {
				got = step.Text
			}
		}
		if got != row.want {
			t.Errorf("%s after %s: %q, want %q", row.fault, row.what, got, row.want)
		}
	}
}

// The timeline shows the first time that a broker stores a message twice.
func TestStoryOfAMessageWrittenTwice(t *testing.T) {
	run, verdict, events := clusterRun()
	run.Moments = nil
	for i, offset := range []int64{0, 0, 300, 600} {
		run.Moments = append(run.Moments, history.Moment{
			Event: uint64(i + 1), T: int64(i), Who: "broker-1", Code: history.MomentWriteRequested, File: 1, Offset: offset, Messages: "producer-1-7",
		})
	}
	s, _ := NewStory(run, verdict, events)
	if s.Steps[0].T != 2 || s.Steps[0].Text != "broker-1 writes the message a second time" || s.Steps[1].Look == "bad" {
		t.Errorf("the first steps are %+v and %+v", s.Steps[0], s.Steps[1])
	}
}

// The failure timeline has a distinct description for each unusual consumer action, such as
// never answering a delivery.
func TestConsumerNoteDescriptions(t *testing.T) {
	for what, want := range map[string]string{
		history.NoteForgot:  "consumer-a-1 holds the message and never responds",
		history.NoteHungUp:  "consumer-a-1 closes its connection instead of responding",
		history.NoteOverrun: "consumer-a-1 receives the message in excess of its RDY count",

		history.NoteFinishConfirmed: "the broker confirms that consumer-a-1 has finished the message",
	} {
		if got := describeNote(&history.Event{Ev: history.Note, What: what, Src: "consumer-a-1"}); got != want {
			t.Errorf("%s: %q, want %q", what, got, want)
		}
	}
}

func TestStoryOfAKey(t *testing.T) {
	note := func(what string, try int, pos, value string) history.Event {
		return history.Event{Ev: history.Note, Src: "writer-1", ID: "key-1-2", Target: "broker-2", What: what, Try: try, Pos: pos, Text: value}
	}
	s, _ := NewStory(Run{}, checker.Verdict{Properties: []checker.Property{
		{Slug: checker.LastValue, Violations: []checker.Violation{{ID: "key-1-2", Detail: "it is back"}}},
	}}, []history.Event{
		note(history.NoteKeyPut, 1, "", "a"),
		note(history.NoteKeyUnknown, 1, "", ""),
		note(history.NoteKeyDelete, 2, "", ""),
		note(history.NoteKeyAcked, 2, "9", ""),
		note(history.NoteKeyFound, 0, "8", "a"),
	})
	var got []string
	for _, step := range s.Steps {
		got = append(got, step.Text)
	}
	want := []string{
		"writer-1 sends write 1, which sets the key",
		"the outcome of write 1 is unknown",
		"writer-1 sends write 2, which deletes the key",
		"write 2 is acked at position 9",
		"the last record of the key on broker-2 is a value at position 8",
		"violation: it is back",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestTold(t *testing.T) {
	_, lost, events := clusterRun()
	order := func(slug string) []checker.Property {
		return []checker.Property{{Slug: slug, Violations: []checker.Violation{
			{ID: "producer-1-300", T: 5, Detail: "producer-1-300 was delivered after producer-1-301, and producer-1-302"},
		}}}
	}
	nameless := []checker.Property{{Slug: checker.ProducerProgress, Violations: []checker.Violation{{T: 1}}}}
	many := slices.Clone(events)
	for i := range few {
		many = append(many, history.Event{Ev: history.Attempt, ID: fmt.Sprint("producer-2-", i)})
	}
	for _, row := range []struct {
		name       string
		properties []checker.Property
		events     []history.Event
		want       string
	}{
		{"that of a loss before all others", append(nameless, lost.Properties...), many, "producer-1-7"},
		{"a wrong order has two halves", order(checker.MessageOrdering), many, "producer-1-300 producer-1-301"},
		{"other messages are only mentioned", order(checker.NotEarly), many, "producer-1-300"},
		{"few messages, and the violation names none", nameless, events, "producer-1-7"},
		{"many messages, and the violation names none", nameless, many, ""},
		{"no violation", nil, events, ""},
	} {
		if got := strings.Join(Told(checker.Verdict{Properties: row.properties}, row.events), " "); got != row.want {
			t.Errorf("%s: %q, want %q", row.name, got, row.want)
		}
	}
}

// The timeline stays within its size limits despite thousands of requeues and faults.
func TestStoryIsBounded(t *testing.T) {
	run, verdict, events := clusterRun()
	for i := range 5_000 {
		at := int64(i) + 50*millisecond
		events = append(events,
			history.Event{T: at, Src: fmt.Sprint("consumer-a-", i), Ev: history.Requeue, ID: "producer-1-7", Target: "broker-1"},
			history.Event{T: at, Ev: history.Fault, What: "kill", Edge: history.EdgeEffective, Target: "broker-1", Ref: 10 + i})
	}
	s, _ := NewStory(run, verdict, events)
	if len(s.Steps) != maxSteps+1 || s.Left < 9_000 || len(s.Faults) > 0 {
		t.Errorf("%d steps after %d others, %d faults", len(s.Steps), s.Left, len(s.Faults))
	}
	if p := newPicture(s, nil); len(p.Heads) != maxColumns {
		t.Errorf("%d lanes, want %d", len(p.Heads), maxColumns)
	}
	if _, ok := NewStory(run, checker.Verdict{}, events); ok {
		t.Error("a run without a violation has a story")
	}
}

// Every property and invariant must have a plain-language description of its violation.
func TestViolationsHavePlainWords(t *testing.T) {
	named := []string{}
	for _, entry := range checker.Catalog() {
		named = append(named, entry.Slug)
	}
	file, err := parser.ParseFile(token.NewFileSet(), "../sim/invariant/invariant.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	ast.Inspect(file, func(n ast.Node) bool {
		if c, ok := n.(*ast.GenDecl); ok && c.Tok == token.CONST {
			for _, spec := range c.Specs {
				name, _ := strconv.Unquote(spec.(*ast.ValueSpec).Values[0].(*ast.BasicLit).Value)
				named = append(named, name)
			}
		}
		return true
	})
	if len(named) < 30 {
		t.Fatalf("only %d names: %q", len(named), named)
	}
	for _, name := range named {
		if headlineOf(name) == "" && checker.DescribeInvariant(name) == "" && name != checker.NoDataLoss && name != checker.Invariants && name != checker.ComesBack {
			t.Errorf("%s has no description", name)
		}
	}
}

// If a broker repeatedly exits for the same reason, the timeline gives the reason only
// once.
func TestRepeatedExitReasonIsShownOnce(t *testing.T) {
	teller := storyBuilder{got: map[string]string{}}
	ends := func(why string) history.Event {
		return history.Event{Src: "harness", Ev: history.Note, What: history.NoteExited, Target: "broker-1", Text: why}
	}
	teller.addClientSteps([]history.Event{ends("no disk"), ends("no disk"), ends("no disk"), ends("no memory")})
	var told []string
	for _, s := range teller.steps {
		told = append(told, s.Text)
	}
	want := []string{"broker-1 exits unexpectedly: no disk", "broker-1 exits unexpectedly again", "broker-1 exits unexpectedly again", "broker-1 exits unexpectedly: no memory"}
	if diff := cmp.Diff(want, told); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
