package stored

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/gap"
	"pestle/internal/rundir"
	"pestle/reports"
)

func TestReadVerdictRefuses(t *testing.T) {
	for _, row := range []struct{ name, text, want string }{
		{"a torn file", `{"schema":1,"status":`, "unexpected end of JSON input"},
		{"another schema", `{"schema":2,"colour":"red"}`, "the file has schema version 2, but this release of Pestle reads version 1"},
		{"an unknown key", `{"schema":1,"colour":"red"}`, `unknown field "colour"`},
		{"no object", `[]`, "cannot unmarshal array"},
	} {
		t.Run(row.name, func(t *testing.T) {
			dir := t.TempDir()
			path := filepath.Join(dir, rundir.VerdictName)
			if err := os.WriteFile(path, []byte(row.text), 0o644); err != nil {
				t.Fatal(err)
			}
			_, err := ReadVerdict(dir)
			if err == nil {
				t.Fatal("it was read")
			}
			for _, want := range []string{path, row.want, "pestle check " + dir} {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("the error does not say %q: %v", want, err)
				}
			}
		})
	}
	if _, err := ReadVerdict(t.TempDir()); err == nil || !strings.Contains(err.Error(), "finished run?") {
		t.Errorf("a directory without a verdict: %v", err)
	}
}

func TestAPlanWithAnAddressListsItsBrokerAsRunning(t *testing.T) {
	const dir = "testdata/address"
	plan, err := ReadPlan(dir)
	if err != nil {
		t.Fatal(err)
	}
	if n := plan.Target.Running; len(n) != 1 || n[0].Address == "" || n[0].HTTP == "" {
		t.Errorf("the running brokers are %+v", n)
	}
	text, err := os.ReadFile(rundir.Plan(dir))
	if err != nil {
		t.Fatal(err)
	}
	if err := CheckPlanHash(dir, plan, reports.VerdictFile{PlanHash: fmt.Sprintf("%x", sha256.Sum256(text))}); err != nil {
		t.Error(err)
	}
}

func writeFile(t *testing.T, name, text string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestAnOldVerdictGetsCountersAndGaps(t *testing.T) {
	v, err := ReadVerdict(writeFile(t, rundir.VerdictName, `{"schema":1,"left_out":["no tbf"],"properties":[
		{"slug":"no-data-loss","exposure":{"messages acked":3,"acked messages in flight or stored during kill":2,"unheard of":1}},
		{"slug":"drain","exposure":{"channels drained":9},"counters":{"other":4}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	want := []map[string]int64{{"messages-acked": 3, "acked-during-kill": 2, "unheard of": 1}, {"other": 4}}
	if diff := cmp.Diff(want, []map[string]int64{v.Properties[0].Counters, v.Properties[1].Counters}); diff != "" {
		t.Error(diff)
	}
	if !slices.Equal(v.NotTested, []gap.Gap{gap.Skip("no tbf")}) {
		t.Errorf("the gaps are %+v", v.NotTested)
	}
}

func TestEveryOldKeyNamesACounter(t *testing.T) {
	for property, codes := range counterCodes {
		for key, code := range codes {
			isIt := func(c checker.Counter) bool { return c.Property == property && c.Code == code }
			if !slices.ContainsFunc(checker.Counters(), isIt) {
				t.Errorf("%s has no counter %s for %q", property, code, key)
			}
		}
	}
}

func TestAnOldNoteGivesAMissedFaultItsReason(t *testing.T) {
	line := faults.AppendEntry(nil, faults.Entry{Ref: 1, Kind: faults.Kill, Asked: faults.Never, Effective: faults.Never, Note: "not due yet"})
	entries, err := ReadFaults(writeFile(t, rundir.FaultsName, string(line)))
	if err != nil || len(entries) != 1 || entries[0].WhyMissed() != faults.ReasonNotDue {
		t.Errorf("got %+v, %v", entries, err)
	}
}
