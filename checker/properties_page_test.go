package checker

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// TestGeneratedPropertiesPage checks docs/reference/properties.md against the catalog; -update
// rewrites it.
func TestGeneratedPropertiesPage(t *testing.T) {
	var b strings.Builder
	b.WriteString("\n| property | class | required by default | guarantee |\n|---|---|---|---|\n")
	for _, e := range Catalog() {
		required := ""
		if slices.Contains(Core(), e.Slug) {
			required = "yes"
		}
		fmt.Fprintf(&b, "| [`%s`](#%s) | %s | %s | %s |\n", e.Slug, e.Slug, e.Class, required, sentence(t, e.Statement))
	}
	for _, e := range Catalog() {
		fmt.Fprintf(&b, "\n## %s\n\n%s\n\n- **Required evidence:** %s\n- **Exemptions:** %s\n",
			e.Slug, sentence(t, e.Statement), sentence(t, e.Needs), sentence(t, e.Exemptions))
	}
	checkGeneratedPage(t, "../docs/reference/properties.md", b.String())
}

// sentence capitalizes a clause and adds a full stop. It fails the test if the clause is empty.
func sentence(t *testing.T, clause string) string {
	t.Helper()
	if clause == "" {
		t.Fatal("a property or cause lacks a description")
	}
	return strings.ToUpper(clause[:1]) + clause[1:] + "."
}
