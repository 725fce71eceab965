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
	var core []string
	others := map[Class][]string{}
	for _, e := range Catalog() {
		link := fmt.Sprintf("[`%s`](#%[1]s)", e.Slug)
		if slices.Contains(Core(), e.Slug) {
			core = append(core, fmt.Sprintf("%s (%s)", link, e.Class))
		} else {
			others[e.Class] = append(others[e.Class], link)
		}
	}
	fmt.Fprintf(&b, "\nBy default, a broker's scenario requires %s.\n", strings.Join(core, ", "))
	for _, class := range []Class{Safety, Liveness} {
		fmt.Fprintf(&b, "\nThe other %s properties are %s.\n", class, strings.Join(others[class], ", "))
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
