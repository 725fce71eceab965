package fleet

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"pestle/campaign/result"
	"pestle/reports"
)

// mergeReleased merges campaigns in testdata, which earlier releases wrote.
func mergeReleased(t *testing.T, names ...string) (merged, first result.Campaign) {
	t.Helper()
	var dirs []string
	for _, name := range names {
		dirs = append(dirs, filepath.Join("testdata", name))
	}
	parts, err := ReadParts(dirs)
	if err != nil {
		t.Fatal(err)
	}
	o := options(t, tiny, parts.Range.Seeds)
	o.Merged, o.Parts, o.Settings, o.Shrink = true, parts, parts.List[0].Settings, 1
	if err := parts.CopyTo(o.Dir); err != nil {
		t.Fatal(err)
	}
	return carryOut(t, o), parts.List[0].Campaign
}

func TestMergeShardsOfAnotherBuild(t *testing.T) {
	c, first := mergeReleased(t, "0.2.0-shard-2", "0.2.0-shard-1")
	if c.Status != reports.Failed || c.Runs.Failed != 2 || len(c.Findings) != 1 || c.Findings[0].Fingerprint != first.Findings[0].Fingerprint {
		t.Fatalf("%s with %+v and the findings %+v; want the shards' finding in 2 runs", c.Status, c.Runs, c.Findings)
	}
	if story := c.Findings[0].Story; story == nil || !strings.Contains(story.Error, "was not saved") {
		t.Errorf("the smallest run is %+v; testdata has no run to shrink, and the finding should say so", story)
	}
	if c.Environment != first.Environment {
		t.Errorf("the environment is %+v, want that of the shards", c.Environment)
	}
}

// Properties that the first release did not check must not appear as passed after a merge.
func TestMergeCampaignOfFirstRelease(t *testing.T) {
	c, first := mergeReleased(t, "0.1.0")
	bySlug := func(list []result.Property) []result.Property {
		return slices.SortedFunc(slices.Values(list), func(a, b result.Property) int { return strings.Compare(a.Slug, b.Slug) })
	}
	if diff := cmp.Diff(bySlug(first.Scenarios[0].Properties), bySlug(c.Scenarios[0].Properties)); diff != "" {
		t.Errorf("properties (-before +merged):\n%s", diff)
	}
	if s := c.Scenarios[0]; c.Status != reports.Passed || c.Newest == "" || c.Newest != first.Newest || s.Target != "pestle" || len(s.Unrecorded) == 0 {
		t.Errorf("%s, newest run %q, target %q, unrecorded %q", c.Status, c.Newest, s.Target, s.Unrecorded)
	}
}

func TestOverlappingParts(t *testing.T) {
	part := func(world string, from, seeds uint64) Part {
		return Part{Campaign: result.Campaign{From: from, Seeds: seeds, Scenarios: []result.Scenario{{World: world}}}}
	}
	for name, c := range map[string]struct {
		first, second Part
		accepted      bool
	}{
		"simulated runs of a seed are identical": {part("sim", 1, 10), part("sim", 5, 10), true},
		"the same part twice":                    {part("sim", 1, 10), part("sim", 1, 10), false},
		"a real run that failed would be lost":   {part("process", 1, 10), part("process", 10, 10), false},
		"adjacent parts":                         {part("process", 1, 10), part("process", 11, 10), true},
	} {
		p := Parts{List: []Part{c.first}}
		if err := p.add(c.second); (err == nil) != c.accepted {
			t.Errorf("%s: error %v", name, err)
		}
	}
}

func TestAwaitGivesUpOnUnfinishedShards(t *testing.T) {
	shard := result.Shard{Index: 1, Count: 2, From: 1, Seeds: 4}
	for name, c := range map[string]result.Campaign{
		"interrupted":    {Schema: result.Schema, Ended: result.EndedInterrupted, Shard: &shard},
		"of other seeds": {Schema: result.Schema, Ended: result.EndedDone, Shard: &result.Shard{Index: 1, Count: 2, From: 1, Seeds: 2}},
	} {
		dir := t.TempDir()
		if err := result.Write(dir, c); err != nil {
			t.Fatal(err)
		}
		if _, err := Await(t.Context(), []Expected{{Dir: dir, Shard: shard}}, 0, func(int) {}); !errors.Is(err, ErrStalled) {
			t.Errorf("%s: error %v, want ErrStalled", name, err)
		}
	}
}

func writePlan(t *testing.T, dir, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, "plan.json"), []byte(text), 0o644)); err != nil {
		t.Fatal(err)
	}
}
