package main

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"pestle/cmd/internal/cases"
	"pestle/scenarios"
)

const tableBegins, tableEnds = "<!-- known-bugs: begin -->\n", "<!-- known-bugs: end -->\n"

// Writing a bug's table row replaces its old row and leaves the rest of the file unchanged.
func TestTrackRecordKeepsTheOtherLines(t *testing.T) {
	file := filepath.Join(t.TempDir(), "record.md")
	if err := os.WriteFile(file, []byte("before\n"+tableBegins+"| an older | header |\n|---|---|\n"+tableEnds+"after\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, row := range []string{"| [b](b.yaml): 1 of 5 |\n", "| [a](a.yaml): 5 of 5 |\n", "| [b](b.yaml): 4 of 5 |\n"} {
		if err := writeRow(cases.Table{File: file, Name: "known-bugs"}, row); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(file)
	if want := "before\n" + tableBegins + tableHead + "| [a](a.yaml): 5 of 5 |\n| [b](b.yaml): 4 of 5 |\n" + tableEnds + "after\n"; err != nil || string(got) != want {
		t.Errorf("the file says %q, error %v; want %q", got, err, want)
	}
}

// A general-purpose scenario that is used to look for a known bug must keep its own broker
// flags. Without them, the broker in the scenario targets/kafka-alone does not sync, so a
// power loss would lose messages with or without the bug.
func TestAGeneralScenarioKeepsItsFlags(t *testing.T) {
	bug, err := scenarios.Load(knownBugs+"kafka-17754", nil)
	if err != nil {
		t.Fatal(err)
	}
	general, err := scenarios.Load(bug.General, settingsOf(bug.Target))
	if got := general.Target; err != nil || got.Version != bug.Target.Version || len(got.Flags) == 0 {
		t.Errorf("its target is %+v, error %v; want the bug's release and its own flags", got, err)
	}
}

func TestTrackRecordCreatesANamedFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "record.md")
	const row = "| [a](a.yaml): 5 of 5 |\n"
	table := cases.Table{File: file, Name: "known-bugs"}
	if err := errors.Join(prepareTable(table, true), writeRow(table, row), prepareTable(table, true)); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(file); err != nil || string(got) != tableBegins+tableHead+row+tableEnds {
		t.Errorf("the file says %q, error %v", got, err)
	}
}

func TestBugResultAsATableRow(t *testing.T) {
	r := bugResult{
		Bug: "nats-1", About: "Loses acks.", System: "nats", Version: "2.10.0", Property: "no-data-loss",
		FirstSeed: 3, LastSeed: 7, Reproduced: 4, Fix: "target.version=2.10.1", PassedWithFix: 5,
	}
	want := "| [nats-1](../../scenarios/known-bugs/nats-1.yaml): Loses acks | nats 2.10.0 | `no-data-loss` | 3 to 7 | 4 of 5 | `target.version=2.10.1` | 5 of 5 |  |\n"
	if got := r.row(); got != want {
		t.Errorf("got  %qwant %q", got, want)
	}
}
