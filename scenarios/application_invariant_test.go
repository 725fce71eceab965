package scenarios

import (
	"slices"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/internal/appnote"
)

const withInvariant = "application.invariant=[./check]"

func TestEveryClassPromisesAnInvariantUnlessItSaysOtherwise(t *testing.T) {
	p := applicationPlan(t, "/a/app.yaml", withInvariant, "application.promises.crash=[]", "application.promises.outage=[no-loss, recovery, no-repeat, may-break-invariant]")
	for _, class := range appnote.Classes() {
		if got, want := p.Promises(class, appnote.Invariant), class != appnote.Outage; got != want {
			t.Errorf("%s: got %v, want %v", class, got, want)
		}
	}
	namesIt := func(o Omission) bool {
		return strings.HasSuffix(o.Reason, "outage, the service does not promise invariant.")
	}
	if omitted := p.Workload.Application.relaxedPromises(); !slices.ContainsFunc(omitted, namesIt) {
		t.Errorf("the omissions are %+v", omitted)
	}
}

func TestAnInvariantIsRequiredAndMakesRedeliveriesCount(t *testing.T) {
	p := applicationPlan(t, "/a/app.yaml", withInvariant, "application.guarantee=at-least-once")
	if want := []string{checker.NoLostEffects, checker.NoPhantomEffects, checker.ApplicationInvariant, checker.ApplicationProgress}; !slices.Equal(p.Properties, want) {
		t.Errorf("got %v, want %v", p.Properties, want)
	}
	if !p.RepeatsCount() {
		t.Error("redeliveries do not count")
	}
}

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
