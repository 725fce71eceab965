package simdir

import (
	"fmt"
	"slices"

	"pestle/broker/step"
	"pestle/sim/internal/disk"
	"pestle/sim/invariant"
)

// This file holds the rules for the broker's system calls. The rules about durability do
// not apply to a disk that only pretends to sync.

// violate records a broken rule, unless an earlier one is recorded.
func (d *dir) violate(name, format string, args ...any) {
	if d.violation == nil {
		d.violation = &invariant.Breach{Name: name, Detail: fmt.Sprintf(format, args...)}
	}
}

// checkSuccess checks that an effect which is reported as successful would survive a power
// loss.
func (d *dir) checkSuccess(e *step.Effect) {
	if e.Kind == step.FxWrite || e.Kind == step.FxRead || d.Disk.Lies() {
		return
	}
	n, exists := d.Disk.Lookup(e.File)
	stored, durable := d.Disk.DurableLookup(e.File)
	switch {
	case e.Kind == step.FxRemove:
		if exists || durable {
			d.violate(invariant.DiskSyncs, "the removal of %s is reported as complete, but the file would be there after a power loss", nameOf(e.File))
		}
	case e.Kind == step.FxSync && !exists: // the file was removed or recycled during the sync
	case !durable || stored != n:
		d.violate(invariant.DiskSyncs, "%s is reported as durable, but its name is not: the directory was not synced", nameOf(e.File))
	case d.Disk.Dirty(n):
		d.violate(invariant.DiskSyncs, "%s is reported as durable, but it has writes that were not synced", nameOf(e.File))
	case e.Kind == step.FxCreate && n.Size() != e.N:
		d.violate(invariant.DiskSyncs, "%s was created with %d bytes instead of %d", nameOf(e.File), n.Size(), e.N)
	}
}

// checkRename checks that a file is complete on disk before it gets a journal file's name.
func (d *dir) checkRename(n disk.Inode, to uint64) {
	if to&disk.Unfinished == 0 && !d.Disk.Lies() && d.Disk.Dirty(n) {
		d.violate(invariant.DiskSyncs, "%s got its name before its content was synced, so a power loss could leave it incomplete", nameOf(to))
	}
}

// checkWrite checks that a recycled file has durably lost its old name before it is
// overwritten.
func (d *dir) checkWrite(h *handle) {
	if h.former == h.name || h.former&disk.Unfinished != 0 || d.Disk.Lies() {
		return
	}
	if n, _ := d.Disk.DurableLookup(h.former); n == h.inode {
		d.violate(invariant.DiskSyncs, "%s is overwritten before its rename is durable, so a power loss could leave new content under the old name", nameOf(h.former))
	}
}

// checkOpen checks that a file is not reopened after it was closed with unsynced writes. A
// sync through the new descriptor might not report that those writes failed.
func (d *dir) checkOpen(file uint64) {
	if slices.Contains(d.abandoned, file) {
		d.violate(invariant.Descriptors, "%s was closed with unsynced writes and is opened again, which can hide a write error", nameOf(file))
	}
}

// checkDescriptors checks the open descriptors and the directory while no effect is in
// progress.
func (d *dir) checkDescriptors() {
	clean := 0
	for i, h := range d.handles {
		switch n, _ := d.Disk.Lookup(h.name); {
		case n != h.inode:
			d.violate(invariant.Descriptors, "%s is deleted but still open, so its disk space is not freed", nameOf(h.name))
		case slices.ContainsFunc(d.handles[:i], func(other *handle) bool { return other.inode == n }):
			d.violate(invariant.Descriptors, "%s is open twice: a descriptor was leaked", nameOf(h.name))
		case !h.dirty:
			clean++
		}
	}
	// A file that was in use or unsynced when the cache was last trimmed stays open until
	// the next trim.
	if limit := d.tuning.OpenFiles + int(workers) + 1; clean > limit {
		d.violate(invariant.Descriptors, "%d idle journal files are open, but the broker should keep only %d open", clean, d.tuning.OpenFiles)
	}
	if file, found := d.Disk.FirstUnfinished(); found {
		d.violate(invariant.Descriptors, "the unfinished file %s was left behind, so its disk space is not freed", nameOf(file))
	}
}
