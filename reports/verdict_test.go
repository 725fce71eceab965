package reports

import (
	"bytes"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/document"
	"pestle/scenarios"
)

func TestVerdictRoundTrip(t *testing.T) {
	for name, s := range map[string]*synthetic{"pass": newSynthetic(), "fail": failing(), "inconclusive": doubtful(), "small": small()} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			want := NewVerdictFile(s.run, s.verdict, Count(s.plan, s.events))
			if err := WriteVerdict(dir, want); err != nil {
				t.Fatal(err)
			}
			got, err := document.Read[VerdictFile](filepath.Join(dir, VerdictName), VerdictSchema)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("verdict.json does not read back (-written +read):\n%s", diff)
			}
		})
	}
}

// An empty verdict still contains every list, so that scripts need no null checks, and
// preserves all 64 bits of the seed.
func TestVerdictOfNothing(t *testing.T) {
	line, err := NewVerdictFile(Run{Seed: 1<<64 - 1}, checker.Verdict{Properties: []checker.Property{{Slug: "a <b> & c"}}}, NewTally(scenarios.Plan{})).Line()
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`"seed":18446744073709551615`, `"claims":[]`, `"faults":{}`, `"violations":[]`, `"slug":"a <b> & c"`, `"status":"inconclusive","exit_code":3`,
	} {
		if !bytes.Contains(line, []byte(want)) {
			t.Errorf("the line has no %s:\n%s", want, line)
		}
	}
	if bytes.ContainsRune(line, '\n') {
		t.Errorf("it is more than one line:\n%s", line)
	}
}

func TestTotals(t *testing.T) {
	s := small()
	want := Totals{Attempts: 3, Acks: 2, Fails: 1, Messages: 3, Acked: 2, Consumes: 1, Finishes: 1}
	if diff := cmp.Diff(want, Count(s.plan, s.events).Totals); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	retried := []history.Event{
		{Ev: history.Attempt, ID: "producer-1-1"}, {Ev: history.Unknown, ID: "producer-1-1"},
		{Ev: history.Attempt, ID: "producer-1-1"}, {Ev: history.Ack, ID: "producer-1-1"},
		{Ev: history.Attempt, ID: "producer-1-1"}, // an event restored after a client crash can appear after its ack
		{Ev: history.Consume, ID: "producer-1-1"}, {Ev: history.Requeue, ID: "producer-1-1"}, {Ev: history.Consume, ID: "producer-1-1"},
	}
	want = Totals{Attempts: 3, Acks: 1, Unknowns: 1, Messages: 1, Acked: 1, Consumes: 2, Requeues: 1}
	if diff := cmp.Diff(want, Count(s.plan, retried).Totals); diff != "" {
		t.Errorf("a message sent twice is one message (-want +got):\n%s", diff)
	}
}

// Decoding and re-encoding a verdict yields the same bytes.
func FuzzVerdict(f *testing.F) {
	for _, s := range []*synthetic{small(), failing()} {
		line, err := NewVerdictFile(s.run, s.verdict, Count(s.plan, s.events[:10])).Line()
		if err != nil {
			f.Fatal(err)
		}
		f.Add(line)
	}
	f.Add([]byte(`{"schema":1}`))
	f.Add([]byte(`{"schema":1,"faults":null,"properties":[{"exposure":{"a":1}}]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		first, err := document.Decode[VerdictFile](data, VerdictSchema)
		if err != nil {
			return
		}
		one, err := first.Line()
		if err != nil {
			t.Fatal(err)
		}
		second, err := document.Decode[VerdictFile](one, VerdictSchema)
		if err != nil {
			t.Fatalf("its own line is refused: %v\n%s", err, one)
		}
		two, err := second.Line()
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(one, two) {
			t.Errorf("read and written again it differs:\n%s\n%s", one, two)
		}
	})
}
