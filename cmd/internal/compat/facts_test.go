package compat

import (
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func keys(list []Difference) (keys []string) {
	for _, d := range list {
		keys = append(keys, d.Key)
	}
	return keys
}

func fieldsOf(t *testing.T, document string) Facts {
	t.Helper()
	f := Facts{}
	if err := f.addFields("doc", []byte(document)); err != nil {
		t.Fatal(err)
	}
	return f
}

func TestOnlyLostAndChangedFieldsAreDifferences(t *testing.T) {
	release := fieldsOf(t, `{"seed":1,"status":"pass","properties":[{"slug":"a","exposure":{"acked":1}},{"slug":"b","exposure":{"acked":2}}]}`)
	now := fieldsOf(t, `{"seed":"1","new":true,"status":"fail","properties":[{"slug":"a","exposure":{}},{"slug":"b","exposure":{"acked":0}}]}`)
	want := []string{"json doc .properties[].exposure(a).acked", "json doc .seed"}
	if diff := cmp.Diff(want, keys(release.Lost(now))); diff != "" {
		t.Error(diff)
	}
}

func TestALimitMayOnlyBeRelaxed(t *testing.T) {
	release := Facts{"a at least": "1", "a at most": "10", "b at least": "1", "b at most": "10", "c at most": "10"}
	now := Facts{"a at least": "0", "a at most": "100", "b at least": "2", "b at most": "9"}
	if diff := cmp.Diff([]string{"b at least", "b at most"}, keys(release.Lost(now))); diff != "" {
		t.Error(diff)
	}
}

func TestDocumentedFieldsAreNamedByTheirPath(t *testing.T) {
	dir := t.TempDir()
	page := "## a.json\n| `x`? | list of [object](#a-x) | y |\n### a: x\n| `n` | number | |\n| `next` | [object](#a-x) | |\n"
	if err := writeFile(filepath.Join(dir, fieldsPage), []byte(page)); err != nil {
		t.Fatal(err)
	}
	got := Facts{}
	if err := got.addDocumentedFields(dir); err != nil {
		t.Fatal(err)
	}
	want := Facts{"field a.json .x": "list of object", "field a.json .x.n": "number", "field a.json .x.next": "object"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestFactsSurviveWritingAndReading(t *testing.T) {
	r := recording(t.TempDir())
	want := Facts{"flag run --seed default": `"1"`, "empty": ""}
	if err := r.writeFacts(factsPart, want); err != nil {
		t.Fatal(err)
	}
	if got, err := r.readFacts(factsPart); err != nil || !cmp.Equal(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestABreakCoversOnlyWhatItNamesAndMustBeNeeded(t *testing.T) {
	differences := []Difference{{Key: "flag broker --tls-cert type"}, {Key: "flag run --seed type"}}
	unexcused, unneeded := removeAllowed(differences, []string{"flag broker --tls-cert *", "flag broker --restored *"})
	if diff := cmp.Diff([]string{"flag run --seed type"}, keys(unexcused)); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff([]string{"flag broker --restored *"}, unneeded); diff != "" {
		t.Error(diff)
	}
}
