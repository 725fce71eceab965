package run

import (
	"slices"
	"testing"
)

func TestABrokenClusterIsNeitherAwaitedNorBlamedAgain(t *testing.T) {
	for _, broken := range []bool{false, true} {
		m := booted(t, planOf())
		m.admin.enabled = true
		m.beginAudit()
		abandoned := func(after int64, ev Event) (e Effect, ok bool) {
			var fx Effects
			m.Step(m.now+after, ev, &fx)
			if i := slices.IndexFunc(fx.List, func(e Effect) bool { return e.Kind == Abandon }); i >= 0 {
				return fx.List[i], true
			}
			return e, false
		}
		if broken {
			if e, ok := abandoned(brokenWithin, Event{Kind: Broken}); !ok || e.Waited != 0 || len(m.LeftOut()) != 1 {
				t.Errorf("broken: abandoned %v, blamed for %d ns, left out %q", ok, e.Waited, m.LeftOut())
			}
			continue
		}
		if _, ok := abandoned(brokenWithin, Event{}); ok {
			t.Error("a healthy cluster did not get its time")
		}
		if e, _ := abandoned(changeWithin, Event{}); e.Waited != changeWithin {
			t.Errorf("the first timeout is blamed for %d ns, want %d", e.Waited, changeWithin)
		}
	}
}
