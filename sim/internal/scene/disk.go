package scene

import (
	"cmp"
	"slices"

	"pestle/broker/core"
	"pestle/broker/journal"
	"pestle/broker/step"
)

// disk holds a node's journal files, ordered by number. Unlike package sim/internal/disk, it has no
// latencies and no random outcomes, and its contents are immutable, which makes it cheap to save.
type disk []file

type file struct {
	number          uint64
	cached, durable content
	unsynced        string // the last write since the last sync
	unsyncedAt      int64
}

// content is data that is followed by zeros up to a size.
type content struct {
	data []byte `rewind:"shallow"`
	size int64
	sum  hash // of the operations that produced it
}

// operation holds the fields of a disk effect.
type operation struct {
	kind              step.EffectKind
	token, file, from uint64
	offset, size      int64
}

func (c content) write(offset int64, data string) content {
	next := make([]byte, max(len(c.data), int(offset)+len(data)))
	copy(next, c.data)
	copy(next[offset:], data)
	return content{next, max(c.size, int64(len(next))), hashBytes(c.sum.add(offset), data)}
}

// read returns nil for a range that is not inside the file.
func (c content) read(offset, size int64) []byte {
	if offset+size > c.size {
		return nil
	}
	out := make([]byte, size)
	copy(out, c.data[min(int(offset), len(c.data)):])
	return out
}

// find returns a file, or an empty one if it does not exist.
func (d disk) find(number uint64) *file {
	for i := range d {
		if d[i].number == number {
			return &d[i]
		}
	}
	return &file{}
}

func (d *disk) create(number uint64, c content) {
	d.remove(number)
	*d = append(*d, file{number: number, cached: c, durable: c})
	slices.SortStableFunc(*d, func(a, b file) int { return cmp.Compare(a.number, b.number) })
}

func (d *disk) remove(number uint64) {
	*d = slices.DeleteFunc(*d, func(f file) bool { return f.number == number })
}

// perform completes an operation, and returns the event that reports it, if there is one.
func (d *disk) perform(op operation, data string) step.Event {
	switch f := d.find(op.file); op.kind {
	case step.FxCreate:
		d.create(op.file, content{size: op.size})
		return step.Event{Kind: step.EvCreated, Token: op.token}
	case step.FxRecycle:
		d.create(op.file, d.find(op.from).cached.write(0, data))
		d.remove(op.from)
		return step.Event{Kind: step.EvCreated, Token: op.token}
	case step.FxWrite:
		f.cached, f.unsynced, f.unsyncedAt = f.cached.write(op.offset, data), data, op.offset
	case step.FxSync:
		f.durable, f.unsynced = f.cached, ""
		return step.Event{Kind: step.EvSynced, Token: op.token}
	case step.FxRead:
		result := step.Event{Kind: step.EvRead, Token: op.token, Data: f.cached.read(op.offset, op.size)}
		if result.Data == nil {
			result.Failed, result.Text = true, "the file is missing or too short"
		}
		return result
	case step.FxRemove:
		d.remove(op.file)
	}
	return step.Event{}
}

// losePower drops the unsynced writes. If torn is set, the first half of the last one survives.
func (d disk) losePower(torn bool) {
	for i := range d {
		f := &d[i]
		if torn && f.unsynced != "" {
			f.durable = f.durable.write(f.unsyncedAt, f.unsynced[:len(f.unsynced)/2])
		}
		f.cached, f.unsynced = f.durable, ""
	}
}

func (d disk) durableSum() (h hash) {
	for i := range d {
		h = h.add(int64(d[i].number), d[i].durable.size, int64(d[i].durable.sum))
	}
	return h
}

func (d disk) readDurable(at journal.Position, size int64) []byte {
	return d.find(at.File).durable.read(at.Offset, size)
}

// load passes the files to a recovery, as a restarted process would read them.
func (d disk) load(r *core.Recovery) error {
	var list []core.File
	for i := range d {
		list = append(list, core.File{Number: d[i].number, Size: d[i].cached.size})
	}
	return r.Load(list, func(number uint64, size int64) ([]byte, error) { return d.find(number).cached.read(0, size), nil })
}
