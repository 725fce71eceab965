package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pestle/cmd/internal/cases"
	"pestle/hazards"
)

const source = "../../.."

func cellNamed(t *testing.T, name string) cell {
	cells, err := cases.Select(allCells(), []string{name})
	if err != nil {
		t.Fatal(err)
	}
	return cells[0]
}

func TestOutcomes(t *testing.T) {
	const defective, sound, listed = "never-syncs/sim", "sound-node/sim", "never-syncs/process"
	saved := knownCells
	knownCells = map[string]string{listed: "A reason."}
	t.Cleanup(func() { knownCells = saved })
	var (
		lost      = []string{"no-data-loss"}
		violation = observation{RunsCode: exitFail, GateCode: exitFail, Violated: lost}
		claimed   = observation{Tested: map[string]bool{"power-loss": true}}
		untested  = observation{Tested: map[string]bool{"power-loss": false}}
	)
	for _, c := range []struct {
		about, cell string
		seen        observation
		want        outcome
	}{
		{"a violation", defective, violation, red},
		{"a violation that passes the gate", defective, observation{RunsCode: exitFail, Violated: lost}, missed},
		{"a red gate without a violation", defective, observation{GateCode: exitFail, Tested: claimed.Tested}, missed},
		{"an untested hazard", defective, untested, named},
		{"a claimed hazard", defective, claimed, missed},
		{"only another hazard is untested", defective, observation{Tested: map[string]bool{"partition": false}}, missed},
		{"the defect's gap", "forgets-finishes/sweep", observation{Tested: map[string]bool{"node-crash": true}, Gaps: []string{"duplicates"}}, named},
		{"another defect's gap", defective, observation{Tested: claimed.Tested, Gaps: []string{"duplicates"}}, missed},
		{"runs without a result", defective, observation{RunsCode: exitInconclusive, Tested: untested.Tested}, inconclusive},
		{"a violation that is not the defect's", "stop-drops-held/process", observation{GateCode: exitFail, Violated: []string{"comes-back"}}, otherCause},
		{"the defect's violation", "stop-drops-held/process", violation, red},
		{"a pass", sound, claimed, green},
		{"a violation", sound, violation, falseAlarm},
		{"a gate that lacks a hazard", sound, observation{GateCode: exitInconclusive}, inconclusive},
		{"a claimed hazard", listed, claimed, known},
		{"a violation", listed, violation, outdated},
		{"an untested hazard", listed, untested, outdated},
	} {
		if got, why := cellNamed(t, c.cell).judge(c.seen); got != c.want {
			t.Errorf("%s in %s: got %s (%s), want %s", c.about, c.cell, got, why, c.want)
		}
	}
}

func TestWhichSeedDecidesACell(t *testing.T) {
	observations := map[rune]observation{
		'r': {RunsCode: exitFail, GateCode: exitFail, Violated: []string{"no-data-loss"}},
		'm': {Tested: map[string]bool{"power-loss": true}},
		'n': {Tested: map[string]bool{"power-loss": false}},
		'l': {Tested: map[string]bool{"power-loss": false}, Limited: []string{"power-loss"}},
		'i': {RunsCode: exitInconclusive},
	}
	for _, c := range []struct {
		about, cell, seeds string
		ran, kept          uint64
	}{
		{"the first red seed ends it", "never-syncs/process", "mirr", 3, 3},
		{"a defect gets four seeds", "never-syncs/process", "mmmmr", 4, 1},
		{"a miss outweighs an untested hazard", "never-syncs/docker", "nmni", 4, 2},
		{"no seed can test the hazard", "never-syncs/existing", "lr", 1, 1},
		{"a sweep has no episodes", "never-syncs/sweep", "mr", 1, 1},
		{"a sound broker is repeated only if it is inconclusive", "sound-node/process", "imr", 2, 2},
	} {
		var ran uint64
		got, err := cellNamed(t, c.cell).trySeeds(1, func(seed uint64) (result, error) {
			ran++
			return result{observations[rune(c.seeds[seed-1])], seed, time.Second}, nil
		})
		if err != nil {
			t.Fatal(err)
		}
		if ran != c.ran {
			t.Errorf("%s: %d seeds have run, want %d", c.about, ran, c.ran)
		}
		if got.Seed != c.kept {
			t.Errorf("%s: the result is of seed %d, want %d", c.about, got.Seed, c.kept)
		}
		if want := time.Duration(ran) * time.Second; got.CPU != want {
			t.Errorf("%s: the CPU time is %s, want %s", c.about, got.CPU, want)
		}
	}
}

func TestResumingRepeatsOnlyMissingAndWrongCells(t *testing.T) {
	s := store(t.TempDir())
	c := cellNamed(t, "never-syncs/sim")
	if s.hasRightResult(c) {
		t.Error("a cell that has not run is skipped")
	}
	for saved, want := range map[string]bool{`{"tested": {"power-loss": false}}`: true, `{"tested": {"power-loss": true}}`: false, `{"tes`: false} {
		if err := errors.Join(os.MkdirAll(s.dirOf(c), 0o755), os.WriteFile(s.fileOf(c), []byte(saved), 0o644)); err != nil {
			t.Fatal(err)
		}
		if got := s.hasRightResult(c); got != want {
			t.Errorf("a cell with the result %s is skipped: %t", saved, got)
		}
	}
}

func TestThePageCountsCellsWithoutAResult(t *testing.T) {
	text, err := renderPage(store(t.TempDir()).load)
	if err != nil {
		t.Fatal(err)
	}
	if want := fmt.Sprint(len(allCells()), " cells have not run"); !strings.Contains(text, want) {
		t.Errorf("the page lacks %q:\n%s", want, text)
	}
}

func TestStaticThePageHasAPlaceForTheTable(t *testing.T) {
	page, err := os.ReadFile(filepath.Join(source, resultsPage))
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	err = errors.Join(os.MkdirAll(filepath.Dir(resultsPage), 0o755), os.WriteFile(resultsPage, page, 0o644), writePage("."))
	if err != nil {
		t.Error(err)
	}
}

func TestStaticEachRowNamesAHazard(t *testing.T) {
	names := map[string]bool{}
	for _, h := range hazards.All() {
		names[h.Name] = true
	}
	for _, r := range rows {
		if !r.isSound() && !names[r.hazard] {
			t.Errorf("%s: there is no hazard %s", r.name, r.hazard)
		}
	}
}

func TestThePageShowsWrongCells(t *testing.T) {
	text, err := renderPage(func(cell) (*result, error) { return &result{}, nil })
	if err != nil {
		t.Fatal(err)
	}
	if want := "| `never-syncs/sim` | MISSED |"; !strings.Contains(text, want) {
		t.Errorf("the page lacks %q:\n%s", want, text)
	}
}

func TestStaticKnownCellsExist(t *testing.T) {
	for name := range knownCells {
		if !slices.ContainsFunc(allCells(), func(c cell) bool { return c.String() == name }) {
			t.Errorf("knownCells has %s, which is no cell", name)
		}
	}
}

func TestStaticThePlantedBugsCanShareABuild(t *testing.T) {
	if _, err := newSharedBuild(source, plantedBugs()); err != nil {
		t.Error(err)
	}
}

const twoFunctions = `package p

const limit = 1

func count() (n int) { return limit }

func reset(n *int) { *n = 0 }
`

func TestEachBugGetsItsOwnBranch(t *testing.T) {
	original, err := parseSource(twoFunctions)
	if err != nil {
		t.Fatal(err)
	}
	merged, err := original.withVariants([]variant{
		{"more", strings.Replace(twoFunctions, "return limit", "return limit + 1", 1)},
		{"kept", strings.Replace(twoFunctions, "*n = 0", "*n++", 1)},
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`func count() (n int) { if plantedDefect == "more" { return func() (n int) { return limit + 1 }() } return limit }`,
		`func reset(n *int) { if plantedDefect == "kept" { func() { *n++ }() return } *n = 0 }`,
	} {
		if !strings.Contains(strings.Join(strings.Fields(merged), " "), want) {
			t.Errorf("the file lacks %s:\n%s", want, merged)
		}
	}
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "", merged+"var plantedDefect string", 0)
	if err == nil {
		_, err = new(types.Config).Check("p", files, []*ast.File{file}, nil)
	}
	if err != nil {
		t.Errorf("the file does not compile: %v", err)
	}
}

func TestABugBeyondAFunctionsBodyIsRefused(t *testing.T) {
	original, err := parseSource(twoFunctions)
	if err != nil {
		t.Fatal(err)
	}
	for old, changed := range map[string]string{"limit = 1": "limit = 2", "(n *int)": "(n *int64)", "const limit = 1": ""} {
		_, err := original.withVariants([]variant{{"bug", strings.Replace(twoFunctions, old, changed, 1)}})
		if !errors.Is(err, errBeyondBodies) {
			t.Errorf("%q for %q: got the error %v", changed, old, err)
		}
	}
}

func TestADefectAtAFileOperationIsRedOrNamed(t *testing.T) {
	c := cellNamed(t, "rewrites-in-place/docker")
	claimed := observation{Tested: map[string]bool{"node-crash": true}}
	if got, _ := c.judge(claimed); got != missed {
		t.Errorf("without a gap, the cell is %s", got)
	}
	claimed.Gaps = []string{"crash-at-file-operation"}
	if got, _ := c.judge(claimed); got != named {
		t.Errorf("with the gap, the cell is %s", got)
	}
}
