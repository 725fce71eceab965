package sim

import (
	"slices"
	"strings"

	"pestle/broker/step"
	"pestle/history/random"
	"pestle/sim/internal/disk"
	"pestle/sim/invariant"
)

// wrongFlag is a mistake in a broker's flags, and the flag that the refusal must name.
type wrongFlag struct {
	what, flag string
	apply      func(*step.Config)
}

// checkWrongFlags starts a stopped broker with flags that contradict its data directory. The
// broker must refuse to start, and say which flag is wrong. The restart that follows shows
// whether the attempt did any harm.
func (e *epilogue) checkWrongFlags() {
	const stranger = 99 // a node ID that no cluster of the simulator has
	e.check = invariant.WrongStart
	b := e.anyMember()
	mistakes := []wrongFlag{
		{"another number of data groups", "--data-groups", func(c *step.Config) { c.DataGroups++ }},
		{"a new node ID", "--node-id", func(c *step.Config) {
			c.Node, c.Cluster = stranger, append(c.Cluster, step.Member{ID: stranger, Address: b.name})
		}},
	}
	if !b.joins() {
		mistakes = append(mistakes, wrongFlag{"a node that is not a member", "--cluster", func(c *step.Config) {
			c.Cluster = append(c.Cluster, step.Member{ID: stranger, Address: "stranger"})
		}})
	}
	if i := slices.IndexFunc(b.members(), func(m step.Member) bool { return m.ID != b.number }); i >= 0 {
		mistakes = append(mistakes, wrongFlag{"another node's data directory", "--node-id", func(c *step.Config) { c.Node = c.Cluster[i].ID }})
	}
	m := mistakes[e.draws.Below(int64(len(mistakes)))]
	e.announce("starts %s with %s", b.name, m.what)
	e.misconfigure, e.mayExit, e.lastWords = m.apply, b, ""
	b.start(e.now())
	e.await(epiloguePatience, func() bool { return !b.running || b.core != nil })
	e.misconfigure, e.mayExit = nil, nil
	switch {
	case b.running:
		e.violate(b.name, "%s did not refuse to start with %s", b.name, m.what)
	case !strings.Contains(e.lastWords, m.flag):
		e.violate(b.name, "%s was started with %s, but its refusal does not name %s: %s", b.name, m.what, m.flag, e.lastWords)
	}
}

// checkEmptyDirectory restarts a member of a cluster with an empty data directory, as after a
// volume failed to mount. The broker must not take part. With its own directory back, it must
// be a member as before.
func (e *epilogue) checkEmptyDirectory() {
	const observeFor = 500 * millisecond
	if len(e.members) < 3 || e.halted() {
		return
	}
	b := e.anyMember()
	e.announce("starts %s with an empty data directory", b.name)
	b.kill(e.now(), false)
	e.watch.Forget(b.number)
	own := b.disk
	b.disk = disk.New(random.New(e.seed, "disk", "empty"), disk.Typical())
	b.wiped, b.mediaFaulted, e.mayExit = true, true, b // the invariant used-once reports a broker that takes part
	b.start(e.now())
	e.sleep(observeFor)
	b.kill(e.now(), false)
	b.disk, b.wiped, b.mediaFaulted, e.mayExit = own, false, false, nil
	e.startMembers()
}
