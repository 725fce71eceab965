package core

import (
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/cluster"
	"pestle/broker/step"
)

// laggardRig is a cluster in which the link into a node can be too slow for topic t, whose leader has
// a fast link.
type laggardRig struct {
	*slowLinks
	load *offeredLoad
	lead uint64 // The leader of topic t.
	slow uint64 // Another node, which leads some group.
}

func newLaggardRig(t *testing.T, nodes int) *laggardRig {
	c := newCluster(t, nodes, step.Config{
		FileSize: 16 << 20, DataGroups: uint32(nodes), Thresholds: step.Thresholds{AppendBytes: 4 << 10, MaxUnanswered: 8 << 10},
	})
	c.createChannel("t", "ch")
	l := &laggardRig{slowLinks: newSlowLinks(c, map[uint64]int64{}), lead: c.topicLeader()}
	l.slow = c.other(l.lead)
	l.load = newOfferedLoad(c.nodes[l.lead], 4<<10, 96<<10)
	if l.led(l.slow) == 0 {
		t.Fatal("the slow node leads no group")
	}
	return l
}

// led returns the number of groups that a node leads.
func (l *laggardRig) led(node uint64) (n int) {
	core := l.nodes[node].core
	for g := range uint32(core.GroupCount()) {
		if core.View(g).Leads {
			n++
		}
	}
	return n
}

// slowDown runs the load while the links into the given nodes carry a third of it.
func (l *laggardRig) slowDown(length int64, nodes ...uint64) {
	for _, id := range nodes {
		l.rate[id] = l.load.rate / 3
	}
	l.run(length, l.load.advance)
}

// heal makes all links fast, and returns how long the slow node then leads no group.
func (l *laggardRig) heal() int64 {
	clear(l.rate)
	began := l.now.Mono
	for l.led(l.slow) == 0 && l.now.Mono < began+60*second {
		l.run(100*step.Millisecond, func() {})
	}
	return l.now.Mono - began
}

func (l *laggardRig) wantCatchingUp(node uint64) {
	l.t.Helper()
	if why := l.nodes[node].core.Unready(); !strings.Contains(why, "catching up") {
		l.t.Errorf("the reason why node %d is not ready is %q", node, why)
	}
}

func TestLaggingNodeGivesUpItsGroupsOnce(t *testing.T) {
	l := newLaggardRig(t, 3)
	groups, terms := l.led(l.slow), l.terms(l.lead)
	l.slowDown(20*second, l.slow)
	l.wantCatchingUp(l.slow)
	if n := l.led(l.slow); n != 0 {
		t.Errorf("the lagging node leads %d groups", n)
	}
	if elections := int(l.terms(l.lead) - terms); elections != groups {
		t.Errorf("there were %d elections for %d groups", elections, groups)
	}
	l.heal()
	l.run(second, func() {})
	if n := l.led(l.slow); n != groups {
		t.Errorf("after it has caught up, the node leads %d of its %d groups", n, groups)
	}
	l.same()
}

func TestShortLagMovesNoLeadership(t *testing.T) {
	l := newLaggardRig(t, 3)
	terms := l.terms(l.lead)
	for l.nodes[l.slow].core.Unready() == "" {
		l.slowDown(100*step.Millisecond, l.slow)
	}
	l.slowDown(second/2, l.slow)
	l.heal()
	l.run(5*second, l.load.advance)
	if now := l.terms(l.lead); now != terms {
		t.Errorf("there were %d elections", now-terms)
	}
}

func TestNodeThatLagsAgainStaysAsideForLonger(t *testing.T) {
	l := newLaggardRig(t, 3)
	for _, aside := range []int64{5 * second, 10 * second} {
		l.slowDown(8*second, l.slow)
		clear(l.rate)
		l.run(second, func() {})
		if why := l.nodes[l.slow].core.Unready(); why != "" {
			t.Errorf("the node has caught up, but is not ready: %s", why)
		}
		if waited := l.heal(); waited < aside || waited > aside+4*second {
			t.Errorf("the node leads again after %d ms, want 3 s more than %d ms", waited/step.Millisecond, aside/step.Millisecond)
		}
		l.run(second, func() {})
	}
}

func TestLaggingNodeKeepsItsGroupsUnlessAMajorityIsCurrent(t *testing.T) {
	for _, x := range []struct {
		name   string
		behind int // Number of the other nodes that say that they are behind.
	}{{"most nodes lag", 1}, {"all nodes lag", 2}} {
		t.Run(x.name, func(t *testing.T) {
			l := newLaggardRig(t, 3)
			others := []uint64{l.other(l.lead, l.slow), l.lead}[:x.behind]
			l.carry = func(from uint64, told []step.Effect) []step.Effect {
				if slices.Contains(others, from) {
					markAsBehind(t, told)
				}
				return l.send(from, told)
			}
			terms := l.terms(l.lead)
			l.slowDown(10*second, l.slow)
			l.wantCatchingUp(l.slow)
			if now := l.terms(l.lead); now != terms {
				t.Errorf("there were %d elections", now-terms)
			}
		})
	}
}

// markAsBehind sets the flag with which a node says that it is behind.
func markAsBehind(t *testing.T, told []step.Effect) {
	for i := range told {
		f, err := cluster.DecodeFrame(told[i].Data)
		if err != nil {
			t.Fatal(err)
		}
		f.Behind = true
		told[i].Data = f.Append(nil)
	}
}

func TestLaggingNodesPassOverEachOther(t *testing.T) {
	l := newLaggardRig(t, 5)
	slow := []uint64{l.slow, l.other(l.lead, l.slow)}
	groups, terms := l.led(slow[0])+l.led(slow[1]), l.terms(l.lead)
	l.slowDown(10*second, slow...)
	if n := l.led(slow[0]) + l.led(slow[1]); n != 0 {
		t.Errorf("the lagging nodes lead %d groups", n)
	}
	if elections := int(l.terms(l.lead) - terms); elections != groups {
		t.Errorf("there were %d elections for %d groups", elections, groups)
	}
}
