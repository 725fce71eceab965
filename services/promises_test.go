package services

import (
	"strings"
	"testing"
)

func TestContradictoryPromisesAboutAnInvariant(t *testing.T) {
	for want, a := range map[string]Application{
		"the scenario has none": {Promises: map[string][]string{"crash": {"invariant"}}},
		"has both":              {Promises: map[string][]string{"crash": {"invariant", "may-break-invariant"}}, Invariant: []string{"check"}},
	} {
		if _, why := a.promisesContradiction("orders"); !strings.Contains(why, want) {
			t.Errorf("got %q, want %q", why, want)
		}
	}
}
