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
		if got, want := p.Service().Promises(class, appnote.Invariant), class != appnote.Outage; got != want {
			t.Errorf("%s: got %v, want %v", class, got, want)
		}
	}
	namesIt := func(o Omission) bool {
		return strings.HasSuffix(o.Reason, "outage, the service does not promise invariant.")
	}
	if omitted := p.Omissions; !slices.ContainsFunc(omitted, namesIt) {
		t.Errorf("the omissions are %+v", omitted)
	}
}

func TestAnInvariantIsRequiredAndMakesRedeliveriesCount(t *testing.T) {
	p := applicationPlan(t, "/a/app.yaml", withInvariant, "application.guarantee=at-least-once")
	if want := []string{checker.NoLostEffects, checker.NoPhantomEffects, checker.ApplicationInvariant, checker.ApplicationProgress}; !slices.Equal(p.Properties, want) {
		t.Errorf("got %v, want %v", p.Properties, want)
	}
	if !p.Service().RepeatsCount() {
		t.Error("redeliveries do not count")
	}
}
