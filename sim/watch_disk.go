package sim

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"

	"pestle/broker/core"
	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/step"
	"pestle/history/random"
	"pestle/sim/internal/disk"
	"pestle/sim/invariant"
	"pestle/systems/target"
)

// This file checks the cluster's disks: the state that a broker would recover from its
// disk, now or after a power loss.

const (
	recoveryOverhead = 32 << 10 // cost of a recovery apart from its reads, in bytes
	majorityEvery    = 2000     // minimum number of events between two checks of all disks
)

// diskChecks holds the state of the checks that run a recovery.
type diskChecks struct {
	nextMajority uint64 // event count before which sampleDurableMajority does nothing

	mirror   disk.Mirror // the durable content of the disk that is being checked
	repaired disk.Mirror // a second mirror, for checkTailRepaired while the first is in use
	latest   recovered
}

// recovered is the result of a recovery. Most outcomes of a power loss leave the same bytes on
// the disk, so they can share it.
type recovered struct {
	from  recoveryInput
	image *core.Core
	fx    step.Effects
	found *invariant.Breach
}

// recoveryInput identifies everything that a recovery depends on.
type recoveryInput struct {
	broker  *broker
	event   uint64 // number of traced events; stands for the broker's configuration
	version uint64 // of the mirror
}

// sampleDurableMajority runs checkDurableMajority if its share of the run's time allows.
func (w *world) sampleDurableMajority() *invariant.Breach {
	if w.trace.events < w.watch.disks.nextMajority {
		return nil
	}
	var found *invariant.Breach
	w.sample(ofMajority, func() {
		found = w.checkDurableMajority()
		w.watch.disks.nextMajority = w.trace.events + majorityEvery
	})
	return found
}

// checkDurableMajority checks that every applied entry of every group is durable on a
// majority of disks. It returns nil if any disk may have lost synced data.
func (w *world) checkDurableMajority() *invariant.Breach {
	if slices.ContainsFunc(w.brokers, func(b *broker) bool { return !b.diskReliable() }) {
		return nil
	}
	views := make([][]invariant.View, w.groups())
	for _, b := range w.brokers {
		r := core.NewRecovery(b.config())
		b.watch.disks.mirror.Update(b.disk)
		image, _, found := b.recoverWith(b.watch.disks.mirror.Files, r, r.Load)
		if found != nil {
			return found
		}
		for group := range min(groupsOf(image), w.groups()) {
			views[group] = append(views[group], viewOf(image, group))
		}
	}
	for group := range w.groups() {
		if found := w.watch.Majority(group, views[group], w.watch.FewestVoters(group, w.plan.Target.Size())); found != nil {
			return found
		}
	}
	return nil
}

// diskReliable reports whether the broker can rely on its disk: it runs with fsync, the
// disk does not lie about syncs, and no media fault was injected.
func (b *broker) diskReliable() bool {
	return b.plan.Target.Durability != "memory" && !b.mediaFaulted && b.plan.Target.Disk != target.DiskLying
}

// recoverDurable runs the broker's recovery on the durable content of d, which is its disk or
// a rehearsal of it. It returns the recovered state machine and the I/O that recovery requests.
// The caller must not change them.
func (b *broker) recoverDurable(d *disk.Disk) (*core.Core, step.Effects, *invariant.Breach) {
	b.watch.disks.mirror.Update(d)
	r := &b.watch.disks.latest
	if from := (recoveryInput{b, b.trace.events, b.watch.disks.mirror.Version}); r.from != from {
		r.image, r.fx, r.found = b.recoverFrom(b.watch.disks.mirror.Files)
		r.from = from
	}
	return r.image, r.fx, r.found
}

// recoverFrom runs the broker's recovery on the given files. It returns the recovered state
// machine and the I/O that recovery requests. If recovery skips part of the journal, it
// also checks that reading all of it gives the same state.
func (b *broker) recoverFrom(files []disk.Kept) (image *core.Core, fx step.Effects, found *invariant.Breach) {
	r := core.NewRecovery(b.config())
	image, fx, found = b.recoverWith(files, r, r.Load)
	if why := r.Unlisted(); found == nil && why != "" && !b.unlisted {
		found = &invariant.Breach{Name: invariant.Restart, Detail: b.name + " read its whole journal at startup unnecessarily: " + why}
	}
	if found != nil || !r.Partly() {
		return image, fx, found
	}
	other := core.NewRecovery(b.config())
	whole, _, found := b.recoverWith(files, other, other.LoadWhole)
	if found == nil {
		found = b.compareRecoveries(image, whole, files)
	}
	return image, fx, found
}

// compareRecoveries checks that a normal recovery gave the same state as one that read the
// entire journal.
func (b *broker) compareRecoveries(image, whole *core.Core, files []disk.Kept) *invariant.Breach {
	read := func(at journal.Position, size int64) []byte {
		for _, f := range files {
			if f.Name == at.File && at.Offset+size <= int64(len(f.Content)) {
				return f.Content[at.Offset:][:size]
			}
		}
		return nil
	}
	for group := range groupsOf(whole) {
		if group >= groupsOf(image) || image.View(group) != whole.View(group) || !sameState(image, whole, group, whole.View(group).Whole, read) {
			return &invariant.Breach{Name: invariant.Restart, Detail: fmt.Sprintf("%s, group %d: normal recovery gives a different state than replaying the whole journal", b.name, group)}
		}
	}
	return nil
}

// sameState reports whether two recoveries agree on a group. Shortly after a snapshot, the group is not
// whole: entries that are still to be applied finish some messages, and either recovery may lack those.
// The messages are then left out of the comparison.
func sameState(a, b *core.Core, group uint32, isWhole bool, read index.Reader) bool {
	if isWhole || group == 0 {
		return a.State(group, read) == b.State(group, read)
	}
	return bytes.Equal(a.Group(group).Checkpoint(), b.Group(group).Checkpoint())
}

type reads = func(file uint64, size int64) ([]byte, error)

func (b *broker) recoverWith(files []disk.Kept, r *core.Recovery, load func([]core.File, reads) error) (image *core.Core, fx step.Effects, found *invariant.Breach) {
	var list []core.File
	for _, f := range files {
		list = append(list, core.File{Number: f.Name, Size: int64(len(f.Content))})
	}
	b.watch.costs.total += recoveryOverhead
	err := load(list, func(file uint64, size int64) ([]byte, error) {
		b.watch.costs.total += uint64(size)
		i := slices.IndexFunc(files, func(f disk.Kept) bool { return f.Name == file })
		return files[i].Content[:size], nil
	})
	if err == nil {
		was := b.raftRand.stream
		b.raftRand.stream = random.New(b.seed, "durable")
		image, err = r.Finish(step.Time{}, &fx)
		b.raftRand.stream = was
	}
	if err != nil {
		found = &invariant.Breach{Name: invariant.Restart, Detail: b.name + " could not restart from the durable data on its disk: " + err.Error()}
	}
	return image, fx, found
}

// powerLossTrials is the number of alternative outcomes that are checked for each power
// loss.
const powerLossTrials = 3

// checkPowerLossOutcomes checks other disk states that a power loss at this instant could
// leave. The broker must be able to recover from each, even if the power fails again during
// that recovery.
func (b *broker) checkPowerLossOutcomes(now int64) {
	if b.watch.over() || !b.diskReliable() {
		return
	}
	chance := random.New(b.seed, "rehearsal", b.name, strconv.Itoa(b.incarnations))
	for range powerLossTrials {
		d := b.disk
		for range 2 {
			d = d.Rehearse(chance)
			image, fx, found := b.recoverDurable(d)
			if b.reportViolation(now, found) {
				return
			}
			for group := range groupsOf(image) {
				if b.reportViolation(now, b.watch.Could(b.number, group, viewOf(image, group))) {
					return
				}
			}
			changes := slices.DeleteFunc(slices.Clone(fx.List), func(e step.Effect) bool { return !changesDisk(e.Kind) })
			if slices.Contains(fx.Points, step.PointRecoveryTornTail) {
				repaired := d.Rehearse(chance) // nothing is pending, so this is an exact copy
				for i := range changes {
					startChange(repaired, &changes[i])
					repaired.Complete()
				}
				if b.reportViolation(now, b.checkTailRepaired(repaired, &b.watch.disks.repaired)) {
					return
				}
			}
			for i := range chance.Below(int64(len(changes)) + 1) {
				if i > 0 {
					d.Complete()
				}
				startChange(d, &changes[i])
			}
		}
	}
}

// recordDurableState checks the disk of a broker that has exited, and records the state
// that it must recover when it restarts.
func (b *broker) recordDurableState(now int64) {
	if b.watch.over() {
		return
	}
	b.watch.Forget(b.number)
	if b.diskReliable() {
		b.sample(ofExit, func() { b.checkDiskAfterExit(now) })
	}
}

func (b *broker) checkDiskAfterExit(now int64) {
	w := b.watch
	image, _, found := b.recoverDurable(b.disk)
	if b.reportViolation(now, found) {
		return
	}
	if b.core != nil && b.core.TakesPart() && image != nil && !image.TakesPart() && image.Quarantined() == "" {
		b.reportViolation(now, &invariant.Breach{Name: invariant.Restart, Detail: "the broker has taken part in Raft, but its disk says that it has yet to be accepted"})
		return
	}
	for group := range groupsOf(image) {
		if b.reportViolation(now, w.Ended(b.number, group, viewOf(image, group))) {
			return
		}
	}
	b.reportViolation(now, b.checkDamageIsNoticed(b.watch.disks.mirror.Files, image))
}

// sampleRestartable runs checkRestartable if its share of the run's time allows.
func (b *broker) sampleRestartable(now int64) {
	if !b.watch.over() && b.diskReliable() {
		b.sample(ofRestart, func() { b.checkRestartable(now) })
	}
}

// checkRestartable checks that the broker could restart from the data that is durable now.
func (b *broker) checkRestartable(now int64) {
	image, _, found := b.recoverDurable(b.disk)
	if b.reportViolation(now, found) {
		return
	}
	for group := range groupsOf(image) {
		if b.reportViolation(now, b.watch.Durable(b.number, group, viewOf(image, group))) {
			return
		}
	}
}

// peek returns the durable bytes at a position in the broker's journal, ignoring media
// damage.
func (b *broker) peek(at journal.Position, size int64) []byte {
	b.watch.costs.total += uint64(size) * indexByteCost
	data, _ := b.disk.CleanBytes(at.File, at.Offset, size)
	return data
}

// checkBodies checks that every message body that is not in memory is durable at the
// journal position where the broker would read it. It is skipped if any disk is unreliable,
// because a body damaged on one disk can be missing on another.
func (b *broker) checkBodies(now int64) {
	if slices.ContainsFunc(b.brokers, func(b *broker) bool { return !b.diskReliable() }) {
		return
	}
	var body []byte
	earlier := b.intactBodies
	b.intactBodies = make(map[core.Body]disk.Edition, len(earlier))
	for group := uint32(1); group < groupsOf(b.core); group++ {
		for x := range b.core.Bodies(group, b.peek) {
			edition := b.disk.Edition(x.Where.File)
			b.intactBodies[x] = edition
			if checked, ok := earlier[x]; ok && checked == edition {
				continue
			}
			var found bool
			body, found = b.disk.CleanBytesIn(body, x.Where.File, x.Where.Offset, x.Size)
			if !found || !index.Intact(body, x.Sum) {
				b.reportViolation(now, &invariant.Breach{Name: invariant.Readable, Detail: fmt.Sprintf(
					"%s expects a message of %d bytes at offset %d of journal file %d, but the message is not durable there", b.name, x.Size, x.Where.Offset, x.Where.File)})
				return
			}
		}
	}
}

// checkTailRepaired checks that recovery has erased any torn write at the end of the
// journal. Otherwise its remains could later be mistaken for part of a new batch.
func (b *broker) checkTailRepaired(d *disk.Disk, mirror *disk.Mirror) *invariant.Breach {
	mirror.Update(d)
	_, fx, found := b.recoverFrom(mirror.Files)
	if found == nil && slices.Contains(fx.Points, step.PointRecoveryTornTail) {
		return &invariant.Breach{Name: invariant.Restart, Detail: b.name + " left part of a torn write in its journal after recovery; it could be mistaken for the continuation of later writes"}
	}
	return found
}
