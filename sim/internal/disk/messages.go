package disk

import (
	"slices"

	"pestle/internal/ondisk/marks"
)

// This file decides whether a call concerns a file that holds the workload's messages.

// callFails is faultHits for a fault that can be aimed at the files that hold messages. target is nil
// for the directory and for a file that is being created, and data is what the call writes.
func (d *Disk) callFails(kind Kind, target *file, data []byte) bool {
	f := &d.faults[kind]
	if !f.on {
		return false
	}
	meets := marks.In(data) || target != nil && target.holdsMessages() || kind == Full && d.isFreshSegment(target)
	if f.OnlyMessages && !meets || !d.drawsHit(f) {
		return false
	}
	if meets && f.MetMessages != nil {
		f.Felt, f.MetMessages = f.MetMessages, nil
	}
	f.recordHit()
	return true
}

// isFreshSegment reports whether a file is new or blank, in a journal that holds messages.
func (d *Disk) isFreshSegment(f *file) bool {
	isFresh := f == nil || f.isBlank()
	return isFresh && slices.ContainsFunc(d.names, func(e entry) bool { return e.file.holdsMessages() })
}

func (f *file) isBlank() bool {
	return !slices.ContainsFunc(f.written.pages, func(p *page) bool { return p != nil && !marks.IsBlank(p[:]) })
}

// holdsMessages reports whether a search of the file has ever found a message.
func (f *file) holdsMessages() bool {
	if !f.heldMessages {
		f.heldMessages = slices.ContainsFunc(f.written.pages, func(p *page) bool { return p != nil && marks.In(p[:]) })
	}
	return f.heldMessages
}
