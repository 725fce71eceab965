package durability

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Cut starts from the Initial files, carries out a case, and cuts the power. It returns the files that
// a restarted process finds.
type Cut func(t *testing.T, c Case, seed uint64) Files

// patience is how many times the usual number of seeds a case may take to show its loss.
const patience = 8

// Check runs each case that the implementation can run, with at least the given number of seeds.
func Check(t *testing.T, i Implementation, seeds uint64, cut Cut) {
	for _, c := range Cases() {
		if i.whyNotRun(c) != "" {
			continue
		}
		t.Run(c.Name, func(t *testing.T) {
			if err := i.judge(c, seeds, func(seed uint64) Files { return cut(t, c, seed) }); err != nil {
				t.Error(err)
			}
		})
	}
}

// judge returns an error if the outcomes of a case break its rule, or contradict a declared limit.
func (i Implementation) judge(c Case, seeds uint64, outcome func(seed uint64) Files) error {
	canLose := c.atRisk.holds != nil
	awaitsLoss := canLose && i.keeps[c.Name] == ""
	for seed := uint64(0); seed < seeds || awaitsLoss && seed < patience*seeds; seed++ {
		files := outcome(seed)
		lost := canLose && !c.atRisk.holds(files)
		switch {
		case !bytes.Equal(files[Other], Initial()[Other]):
			return fmt.Errorf("seed %d changed a file that the case does not touch: %v", seed, files)
		case !c.survives.holds(files):
			return fmt.Errorf("%s must survive, but seed %d left %v", c.survives.what, seed, files)
		case lost && i.keeps[c.Name] != "" && c.Name != i.byChance:
			return fmt.Errorf("seed %d lost %s; remove the declared limit", seed, c.atRisk.what)
		case lost:
			awaitsLoss = false
		}
	}
	if awaitsLoss {
		return fmt.Errorf("none of %d seeds lost %s; make it possible, or declare the limit", patience*seeds, c.atRisk.what)
	}
	return nil
}

// String lists each file with its first few runs of equal bytes.
func (f Files) String() string {
	const mostRuns = 6
	var words []string
	for _, name := range slices.Sorted(maps.Keys(f)) {
		words = append(words, fmt.Sprintf("%s (%d bytes):", name, len(f[name])))
		rest := f[name]
		for run := 0; run < mostRuns && len(rest) > 0; run++ {
			length := 1
			for length < len(rest) && rest[length] == rest[0] {
				length++
			}
			words = append(words, fmt.Sprintf("%d×%q", length, rest[:1]))
			rest = rest[length:]
		}
	}
	return strings.Join(words, " ")
}

// WriteInitial writes the Initial files into a directory. The caller makes them durable.
func WriteInitial(t *testing.T, dir string) {
	t.Helper()
	for name, content := range Initial() {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// Read returns the regular files of a directory.
func Read(t *testing.T, dir string) Files {
	t.Helper()
	entries, err := os.ReadDir(dir)
	files := Files{}
	for _, e := range entries {
		if err == nil && e.Type().IsRegular() {
			files[e.Name()], err = os.ReadFile(filepath.Join(dir, e.Name()))
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return files
}
