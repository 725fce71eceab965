package scene

import (
	"slices"

	"pestle/broker/core"
	"pestle/broker/step"
	"pestle/sim/invariant"
)

// recovered is what a node would restart with after a power loss.
type recovered struct {
	groups []recoveredGroup
	err    error
}

type recoveredGroup struct {
	invariant.View
	whole bool   // the node has all messages
	state uint64 // hash of the replicated state
}

// recoverDurable runs a recovery on the synced content of the node's disk, and checks the result.
func (n *node) recoverDurable() []recoveredGroup {
	w := n.world
	r := w.shared.recovered.get(hashBytes(n.disk.durableSum(), w.scene.Name).add(int64(n.id)), n.rehearseRestart)
	if r.err != nil {
		w.fail(invariant.Restart, "%s could not restart from the durable data on its disk: %v", n.name, r.err)
	}
	for group, g := range r.groups {
		if w.report(w.watch.Durable(uint64(n.id), uint32(group), g.View)); g.whole {
			if b := w.watch.Holds(uint64(n.id), uint32(group), g.Applied, g.state); b != nil {
				w.fail(b.Name, "after a restart from the disk of %s", b.Detail)
			}
		}
	}
	return r.groups
}

func (n *node) rehearseRestart() (result recovered) {
	d, r := slices.Clone(n.disk), core.NewRecovery(n.config())
	d.losePower(false)
	if err := d.load(r); err != nil {
		return recovered{err: err}
	}
	c, err := r.Finish(step.Time{}, &step.Effects{})
	if err != nil {
		return recovered{err: err}
	}
	for group := range uint32(c.GroupCount()) {
		result.groups = append(result.groups, recoveredGroup{viewOf(c, group), c.TakesPart() && c.View(group).Whole, c.State(group, d.readDurable)})
	}
	return result
}

// checkExit checks the disk of a node that exits, and records what it must restart with.
func (n *node) checkExit() {
	for group, g := range n.recoverDurable() {
		n.world.report(n.world.watch.Ended(uint64(n.id), uint32(group), g.View))
	}
}

// checkMajority checks that every applied entry of a group is durable on a majority of disks.
func (w *World) checkMajority(group uint32) {
	var views []invariant.View
	for _, n := range w.nodes {
		if groups := n.recoverDurable(); int(group) < len(groups) {
			views = append(views, groups[group].View)
		}
	}
	w.report(w.watch.Majority(group, views, w.watch.FewestVoters(group, initialNodes)))
}
