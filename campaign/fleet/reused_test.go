package fleet

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"pestle/campaign/stored"
	"pestle/internal/format"
)

// A reused campaign directory still holds results for seeds that it ran earlier. In a
// merge, they must not replace the results of the campaign that now covers those seeds.
func TestMergeIgnoresEarlierSeedsOfAPart(t *testing.T) {
	first, second := options(t, tiny, 2), options(t, tiny, 1)
	carryOut(t, first)
	first.Seeds, second.From = 1, 2
	carryOut(t, first)
	carryOut(t, second)
	writePlan(t, filepath.Join(first.Dir, runDir("tiny", 2)), "{}")
	out := filepath.Join(t.TempDir(), "merged")
	if err := Merge([]string{first.Dir, second.Dir}, out); err != nil {
		t.Fatal(err)
	}
	if _, records, err := stored.Records(out); err != nil || len(records) != 2 {
		t.Errorf("%d records and the error %v, want one record for each of 2 seeds", len(records), err)
	}
	if exists(filepath.Join(out, runDir("tiny", 2))) {
		t.Error("the earlier run was copied")
	}
}

func TestCommandOfAMovedCampaignResumesItWhereItIs(t *testing.T) {
	o := options(t, tiny, 1)
	const command = "pestle campaign tiny.yaml --set 'about=it'\\''s --out x' --out "
	o.Command = command + "'a --out b'"
	carryOut(t, o)
	moved := filepath.Join(t.TempDir(), "new place")
	if err := os.Rename(o.Dir, moved); err != nil {
		t.Fatal(err)
	}
	if c, err := stored.Read(moved); err != nil || c.Command != command+format.Quoted(moved) {
		t.Errorf("the command is %s, the error %v", c.Command, err)
	}
}

func TestAFileIsNoCampaignDirectory(t *testing.T) {
	o := options(t, tiny, 1)
	if err := os.WriteFile(o.Dir, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := Run(t.Context(), o); !errors.Is(err, stored.ErrInUse) {
		t.Errorf("the error is %v, want stored.ErrInUse", err)
	}
}
