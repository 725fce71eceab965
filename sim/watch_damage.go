package sim

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"

	"pestle/broker/core"
	"pestle/broker/journal"
	"pestle/history/random"
	"pestle/sim/internal/disk"
	"pestle/sim/invariant"
)

// checkDamageIsNoticed damages a synced batch in a copy of the broker's journal. Recovery must then
// refuse to start, or reach the same state as from the intact files. Media faults test this too, but
// they rarely hit a header, and the broker is rarely restarted before the file is gone.
func (b *broker) checkDamageIsNoticed(files []disk.Kept, intact *core.Core) *invariant.Breach {
	damaged, what := damageSyncedBatch(files, random.New(b.seed, "damage", b.name, strconv.Itoa(b.incarnations)))
	if damaged == nil {
		return nil
	}
	r := core.NewRecovery(b.config())
	image, _, refused := b.recoverWith(damaged, r, r.Load)
	if refused != nil {
		return nil
	}
	for group := range groupsOf(intact) {
		if group >= groupsOf(image) || image.View(group) != intact.View(group) {
			return &invariant.Breach{Name: invariant.Restart, Detail: fmt.Sprintf("%s would start without synced entries of group %d if %s", b.name, group, what)}
		}
	}
	return nil
}

// damageSyncedBatch returns a copy of files with one damaged batch, and describes the damage. It chooses
// a batch that a later one declares durable, usually in the newest file, or returns nil.
func damageSyncedBatch(files []disk.Kept, chance *random.Stream) (damaged []disk.Kept, what string) {
	for i, f := range slices.Backward(files) {
		batches, _ := new(journal.Reader).Feed(f.Name, f.Content) // the caller has recovered from these files
		synced := slices.IndexFunc(batches, func(x journal.Batch) bool {
			return !journal.Position{File: f.Name, Offset: x.At}.Before(batches[len(batches)-1].Durable)
		})
		if synced <= 0 || i > 0 && chance.Permille(300) {
			continue
		}
		damaged = slices.Clone(files)
		damaged[i].Content = bytes.Clone(f.Content)
		n := chance.Below(int64(synced))
		at, size := batches[n].At, batches[n+1].At-batches[n].At
		switch chance.Below(3) {
		case 0:
			clear(damaged[i].Content[at:][:size])
			return damaged, fmt.Sprintf("the %d bytes at offset %d of journal file %d were lost", size, at, f.Name)
		case 1:
			size = journal.BatchHeaderSize
		}
		at += chance.Below(size)
		damaged[i].Content[at] ^= 1 << chance.Below(8)
		return damaged, fmt.Sprintf("a bit at offset %d of journal file %d were flipped", at, f.Name)
	}
	return nil, ""
}
