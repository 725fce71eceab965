package sim

import (
	"fmt"
	"slices"
	"strconv"

	"pestle/broker/core"
	"pestle/broker/journal"
	"pestle/broker/step"
	"pestle/history/random"
	"pestle/sim/disk"
	"pestle/sim/invariant"
	"pestle/systems/target"
)

// This file looks at what the disks of a cluster hold: what a broker would recover from
// them, now and after any loss of power.

// majority looks whether what is applied is on enough disks. It says nothing
// when some disk may have lost what it confirmed.
func (w *world) majority(group uint32) *invariant.Breach {
	var views []invariant.View
	for _, b := range w.brokers {
		if !b.honest() {
			return nil
		}
		r := core.NewRecovery(b.config())
		image, _, found := b.recoveryBy(b.disk.Durable(), r, r.Load)
		if found != nil {
			return found
		}
		if group < groupsOf(image) {
			views = append(views, viewOf(image, group))
		}
	}
	return w.watch.Majority(group, views, max(1, w.plan.Target.Nodes))
}

// stored is how many bytes of files a broker has.
func (b *broker) stored() (bytes int64) {
	for _, name := range b.disk.Files() {
		size, _ := b.disk.Size(name)
		bytes += size
	}
	return bytes
}

// honest reports whether a broker's disk holds all that the broker believes.
func (b *broker) honest() bool {
	return b.config().Durability == step.Fsync && !b.harmed && b.plan.Target.Disk != target.DiskLying
}

// durable is the core that a broker would recover from what is durable on its
// disk, with what it would do.
func (b *broker) durable() (*core.Core, step.Effects, *invariant.Breach) {
	return b.recovery(b.disk.Durable())
}

// recovery is the core that a broker would recover from some files, with what it
// would do. It is the same whether all of the journal is read or not.
func (b *broker) recovery(files []disk.Kept) (image *core.Core, fx step.Effects, found *invariant.Breach) {
	r := core.NewRecovery(b.config())
	image, fx, found = b.recoveryBy(files, r, r.Load)
	if why := r.Unlisted(); found == nil && why != "" {
		found = &invariant.Breach{Name: invariant.Restart, Detail: b.name + " reads its whole journal without need: " + why}
	}
	if found != nil || !r.Partly() {
		return image, fx, found
	}
	other := core.NewRecovery(b.config())
	whole, _, found := b.recoveryBy(files, other, other.LoadWhole)
	if found == nil {
		found = b.alike(image, whole, files)
	}
	return image, fx, found
}

// alike compares what a start makes of the journal with what comes of all of it.
func (b *broker) alike(image, whole *core.Core, files []disk.Kept) *invariant.Breach {
	read := func(at journal.Position, size int64) []byte {
		for _, f := range files {
			if f.Name == at.File && at.Offset+size <= int64(len(f.Content)) {
				return f.Content[at.Offset:][:size]
			}
		}
		return nil
	}
	for group := range groupsOf(whole) {
		if group >= groupsOf(image) || image.View(group) != whole.View(group) || image.State(group, read) != whole.State(group, read) {
			return &invariant.Breach{Name: invariant.Restart, Detail: fmt.Sprintf("%s, group %d: what a start makes of the journal is not what comes of all of it", b.name, group)}
		}
	}
	return nil
}

type reads = func(file uint64, size int64) ([]byte, error)

func (b *broker) recoveryBy(files []disk.Kept, r *core.Recovery, load func([]core.File, reads) error) (image *core.Core, fx step.Effects, found *invariant.Breach) {
	var list []core.File
	for _, f := range files {
		list = append(list, core.File{Number: f.Name, Size: int64(len(f.Content))})
	}
	err := load(list, func(file uint64, size int64) ([]byte, error) {
		i := slices.IndexFunc(files, func(f disk.Kept) bool { return f.Name == file })
		return files[i].Content[:size], nil
	})
	if err == nil {
		was := b.lots.stream
		b.lots.stream = random.New(b.seed, "durable")
		image, err = r.Finish(step.Time{}, &fx)
		b.lots.stream = was
	}
	if err != nil {
		found = &invariant.Breach{Name: invariant.Restart, Detail: b.name + " could not start with what is durable on its disk: " + err.Error()}
	}
	return image, fx, found
}

// rehearsals is in how many other ways each loss of power is tried.
const rehearsals = 3

// rehearse looks at other disks that a loss of power could leave now: a broker can
// start from each, also from what another one leaves while it does.
func (b *broker) rehearse(now int64) {
	if b.watch.over() || !b.honest() {
		return
	}
	chance := random.New(b.seed, "rehearsal", b.name, strconv.Itoa(b.lives))
	for range rehearsals {
		d := b.disk
		for range 2 {
			d = d.Rehearse(chance)
			image, fx, found := b.recovery(d.Durable())
			if b.breached(now, found) {
				return
			}
			for group := range groupsOf(image) {
				if b.breached(now, b.watch.Could(b.number, group, viewOf(image, group))) {
					return
				}
			}
			changes := slices.DeleteFunc(fx.List, func(e step.Effect) bool { return !changesDisk(e.Kind) })
			if slices.Contains(fx.Points, step.PointRecoveryTornTail) {
				mended := d.Rehearse(chance) // nothing is pending: it is a copy
				for i := range changes {
					begin(mended, &changes[i])
					mended.Complete()
				}
				if b.breached(now, b.whole(mended)) {
					return
				}
			}
			for i := range chance.Below(int64(len(changes)) + 1) {
				if i > 0 {
					d.Complete()
				}
				begin(d, &changes[i])
			}
		}
	}
}

// lookAtDisk remembers what the next life of a broker has to begin with.
func (b *broker) lookAtDisk(now int64) {
	w := b.watch
	if w.over() {
		return
	}
	w.Forget(b.number)
	if !b.honest() {
		return
	}
	image, _, found := b.durable()
	if b.breached(now, found) {
		return
	}
	for group := range groupsOf(image) {
		if b.breached(now, w.Ended(b.number, group, viewOf(image, group))) {
			return
		}
	}
}

// couldRestart looks whether what is durable now is enough to begin with.
func (b *broker) couldRestart(now int64) {
	if b.watch.over() || !b.honest() {
		return
	}
	image, _, found := b.durable()
	if b.breached(now, found) {
		return
	}
	for group := range groupsOf(image) {
		if b.breached(now, b.watch.Durable(b.number, group, viewOf(image, group))) {
			return
		}
	}
}

// peek returns what is durable at a place of the broker's journal.
func (b *broker) peek(at journal.Position, size int64) []byte {
	data, _ := b.disk.CleanBytes(at.File, at.Offset, size)
	return data
}

// lookAtBodies looks for the messages that a broker has not in memory where it
// would read them. What is damaged on one disk can be missing on another.
func (b *broker) lookAtBodies(now int64) {
	if slices.ContainsFunc(b.brokers, func(b *broker) bool { return !b.honest() }) {
		return
	}
	for group := uint32(1); group < groupsOf(b.core); group++ {
		for _, x := range b.core.Bodies(group, b.peek) {
			if body, ok := b.disk.CleanBytes(x.Where.File, x.Where.Offset, x.Size); !ok || journal.Sum(body) != x.Sum {
				b.breached(now, &invariant.Breach{Name: invariant.Readable, Detail: fmt.Sprintf(
					"%s looks for a message of %d bytes at offset %d of journal file %d, and it is not durable there", b.name, x.Size, x.Where.Offset, x.Where.File)})
				return
			}
		}
	}
}

// whole looks whether a recovery has left anything on a disk that another one would
// have to mend: the next batches would stand before it.
func (b *broker) whole(d *disk.Disk) *invariant.Breach {
	_, fx, found := b.recovery(d.Durable())
	if found == nil && slices.Contains(fx.Points, step.PointRecoveryTornTail) {
		return &invariant.Breach{Name: invariant.Restart, Detail: b.name + " has recovered, and the end of a write that it has cut off still stands in its journal: it can be taken for what follows the next ones"}
	}
	return found
}
