package checker

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// releasedRows returns the tab-separated fields of each line of a file in testdata.
func releasedRows(t *testing.T, name string, fields int) [][]string {
	t.Helper()
	data, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	var rows [][]string
	for line := range strings.Lines(string(data)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		row := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		if len(row) != fields {
			t.Fatalf("%s: %q has %d fields, want %d", name, line, len(row), fields)
		}
		rows = append(rows, row)
	}
	return rows
}

// The code and fingerprint that identify a violation cause never change once released, even
// if all descriptions are reworded.
func TestStaticReleasedCausesKeepTheirCodesAndFingerprints(t *testing.T) {
	reworded := Causes()
	for i := range reworded {
		reworded[i].Text = "in other words: " + reworded[i].Text
	}
	for _, row := range releasedRows(t, "released-causes.tsv", 5) {
		property, code, fingerprint, released, sentence := row[0], row[1], row[2], row[3], row[4]
		for _, causes := range [][]Cause{Causes(), reworded} {
			byCode := identifyIn(causes, property, code, "any sentence")
			bySentence := byCode // Only older causes were ever stored without a code, so only they are looked up by description.
			if sentence == code || released != HashCause(property, code) {
				bySentence = identifyIn(causes, property, "", sentence)
			}
			for _, got := range []Cause{byCode, bySentence} {
				if got.Code != code || got.Fingerprint != fingerprint {
					t.Errorf("%s: %s is %s with fingerprint %s, want %s with %s", property, sentence, got.Code, got.Fingerprint, code, fingerprint)
				}
			}
		}
		if got := CurrentFingerprint(released); got != fingerprint {
			t.Errorf("the released fingerprint %s is now %s, want %s", released, got, fingerprint)
		}
	}
}

func TestStaticEveryCauseIsPinnedAndDistinct(t *testing.T) {
	var pinned []string
	for _, row := range releasedRows(t, "released-causes.tsv", 5) {
		if len(pinned) == 0 || pinned[len(pinned)-1] != row[1] {
			pinned = append(pinned, row[1])
		}
	}
	var codes []string
	seen := map[string]bool{}
	for _, c := range Causes() {
		codes = append(codes, c.Code)
		if !regexp.MustCompile(`^[a-z]+(-[a-z]+)*$`).MatchString(c.Code) {
			t.Errorf("the code %q is not made of lower-case words and hyphens", c.Code)
		}
		for _, name := range append([]string{c.Code, c.Fingerprint, c.Property + ": " + c.Text}, c.Aliases...) {
			if seen[name] {
				t.Errorf("two causes share %q", name)
			}
			seen[name] = true
		}
	}
	if !slices.Equal(codes, pinned) {
		t.Errorf("Causes and testdata/released-causes.tsv must list the same codes in the same order:\n%v\n%v", codes, pinned)
	}
}

func TestAnUnlistedCauseHasOneFingerprintWithOrWithoutItsCode(t *testing.T) {
	stored, fresh := IdentifyCause(Invariants, "", "my-rule"), IdentifyCause(Invariants, "my-rule", "")
	for _, c := range []Cause{stored, fresh} {
		if c.Code != "my-rule" || c.Text != "my-rule" || c.Fingerprint != HashCause(Invariants, "my-rule") {
			t.Errorf("got %+v", c)
		}
	}
}

// causesOf returns the causes of the given properties.
func causesOf(slugs []string) []Cause {
	return slices.DeleteFunc(Causes(), func(c Cause) bool { return !slices.Contains(slugs, c.Property) })
}
