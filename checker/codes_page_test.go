package checker

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// TestGeneratedCodesPage checks the tables of docs/reference/codes.md; -update writes them.
func TestGeneratedCodesPage(t *testing.T) {
	var b strings.Builder
	b.WriteString("\n## Causes\n\n| property | code | fingerprint | earlier fingerprint | cause |\n|---|---|---|---|---|\n")
	for _, c := range Causes() {
		fmt.Fprintf(&b, "| `%s` | `%s` | `%s` | %s | %s |\n", c.Property, c.Code, c.Fingerprint, strings.Join(c.Aliases, ", "), meaning(c))
	}
	b.WriteString("\n## Counters\n\n| property | code | label |\n|---|---|---|\n")
	for _, c := range Counters() {
		kind := ""
		if strings.HasSuffix(c.Code, "-") {
			kind = "KIND"
		}
		fmt.Fprintf(&b, "| `%s` | `%s` | %s |\n", c.Property, c.Code+kind, c.Label+kind)
	}
	b.WriteString("\n## Excuses\n\n| code | what happened | affects | ends |\n|---|---|---|---|\n")
	for _, x := range Excuses() {
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", x.Code, sentence(t, x.Text), sentence(t, x.Affects), sentence(t, x.Ends))
	}
	checkGeneratedPage(t, "../docs/reference/codes.md", b.String())
}

// meaning returns the description of a cause. An invariant's Text is only its name.
func meaning(c Cause) string {
	if c.Property == Invariants {
		return DescribeInvariant(c.Code)
	}
	return c.Text
}

// checkGeneratedPage checks that the page at path has the given text after its marker
// line. With -update it rewrites that part instead.
func checkGeneratedPage(t *testing.T, path, generated string) {
	t.Helper()
	const command = ".ci/run fix"
	marker := "<!-- Generated from here on: " + command + " -->\n"
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	introduction, _, _ := strings.Cut(string(data), marker)
	want := introduction + marker + generated
	if *update {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if want != string(data) {
		t.Errorf("%s is out of date; run: %s", path, command)
	}
}
