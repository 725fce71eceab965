package sim

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"pestle/history"
	"pestle/sim/invariant"
)

// Only its own retirement is a reason for a broker to close subscriptions, whichever broker knows of it.
func TestOnlyARetiredBrokerMayCloseATenantsSubscription(t *testing.T) {
	const closer, other = 0, 1
	for name, test := range map[string]struct {
		retired  int
		knownTo  []int
		reported bool
	}{
		"nobody is retired":             {closer, nil, true},
		"another broker is retired":     {other, []int{closer, other}, true},
		"it knows of its retirement":    {closer, []int{closer}, false},
		"only another broker knows yet": {closer, []int{other}, false},
	} {
		t.Run(name, func(t *testing.T) {
			p := small(t)
			p.Target.Nodes, p.Workload.Tenants = 3, 3
			w := booted(t, p)
			w.tenants.enterPhase(w.now(), history.PhaseChaos)
			setRetired := func(retired bool) {
				for _, i := range test.knownTo {
					w.brokers[i].core.Meta.Member(w.brokers[test.retired].number).Retired = retired
				}
			}
			// Not every connection has a subscription that the tenant checks, so this takes many attempts.
			closed, limit := 0, 2*second
			if test.reported {
				limit = 30 * second // the report ends the loop
			}
			for end := w.now() + limit; w.now() < end && !w.watch.over(); {
				w.run(w.now()+second/4, func() bool { return false })
				setRetired(true)
				closed += closeTenants(w.brokers[closer])
				setRetired(false) // no log entry says so, and other invariants would notice that
			}
			found := w.watch.violation
			isUnexplained := found != nil && found.Name == invariant.Tenants && strings.Contains(found.Detail, "for no reason")
			if isUnexplained != test.reported || found != nil && !isUnexplained || closed == 0 {
				t.Errorf("after %d closed connections, the violation is %+v", closed, found)
			}
		})
	}
}

// closeTenants makes a broker close the tenants' connections, and returns their number.
func closeTenants(b *broker) (closed int) {
	for _, id := range slices.Sorted(maps.Keys(b.conns)) {
		if b.tenants.isHost(b.conns[id].peer) {
			b.close(b.now(), id)
			closed++
		}
	}
	return closed
}
