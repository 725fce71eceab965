package checker

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// TestCodesPage checks the tables of docs/reference/codes.md; -update writes them.
func TestCodesPage(t *testing.T) {
	const path, marker = "../docs/reference/codes.md", "<!-- Generated from here on: go test ./checker -run TestCodesPage -update -->\n"
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	introduction, _, _ := strings.Cut(string(data), marker)
	var b strings.Builder
	b.WriteString(introduction + marker + "\n## Causes\n\n| property | code | fingerprint | earlier fingerprint | cause |\n|---|---|---|---|---|\n")
	for _, c := range Causes() {
		fmt.Fprintf(&b, "| `%s` | `%s` | `%s` | %s | %s |\n", c.Property, c.Code, c.Fingerprint, strings.Join(c.Aliases, ", "), c.Text)
	}
	b.WriteString("\n## Exposure counters\n\n| property | code | key in `exposure` | label |\n|---|---|---|---|\n")
	for _, c := range Counters() {
		kind := ""
		if strings.HasSuffix(c.Code, "-") {
			kind = "KIND"
		}
		fmt.Fprintf(&b, "| `%s` | `%s` | %s | %s |\n", c.Property, c.Code+kind, c.LegacyKey+kind, c.Label+kind)
	}
	if *update {
		if err := os.WriteFile(path, []byte(b.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if b.String() != string(data) {
		t.Errorf("%s is out of date; run: go test ./checker -run TestCodesPage -update", path)
	}
}
