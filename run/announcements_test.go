package run

import (
	"slices"
	"strings"
	"testing"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services"
)

func TestALongWaitSaysWhatItIsFor(t *testing.T) {
	for lease, want := range map[int64][]appnote.Wait{50 * second: nil, 2 * minute: {appnote.DrainWait}} {
		plan := withParts("kill/store", services.StandardSteps)
		plan.Long.Drain = modelDrain
		s := serviceModel{steps: storeThenAck, clock: allSkipped, lease: lease}
		s.run(t, plan)
		var got []appnote.Wait
		for _, w := range s.waits {
			got = append(got, w.Kind)
			if w.For != "the effect of "+s.everLeased[0] || w.Limit != modelDrain {
				t.Errorf("got the wait %+v", w)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("a lease of %d s: got the waits %q, want %q", lease/second, got, want)
		}
	}
}

func TestEachTrialSaysHowManyFollow(t *testing.T) {
	s := serviceModel{steps: storeThenAck}
	s.run(t, withParts("", services.StandardOutages))
	var got []int
	for _, e := range s.lines {
		if n, ok := e.AppNote().(appnote.TrialBegan); ok {
			got = append(got, n.Following)
		}
	}
	if want := []int{4, 3, 2, 1, 0}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestAnEffectThatIsListedLateDoesNotDiscardTheWaitForAnother(t *testing.T) {
	plan := withParts("kill/store", services.StandardSteps)
	s := serviceModel{steps: storeThenAck, clock: allSkipped, lease: 600 * minute, listsLateAfter: 3900 * millisecond}
	s.run(t, plan)
	closed := slices.IndexFunc(s.lines, func(e history.Event) bool { return e.What == history.NoteAppOverdue })
	if got := firstFinding(s.verdictOn(s.lines[:closed+1])); !strings.HasPrefix(got, "input-without-effect") {
		t.Errorf("got the finding %q", got)
	}
}
