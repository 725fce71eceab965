package storage

import (
	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Fetch is a number of messages of a partition whose bodies are wanted.
type Fetch struct {
	Group      uint32
	Partition  uint32
	From, UpTo uint64 // offsets; when it is done, nothing but Items is stored below UpTo
	Most       int    // messages at most …
	Bytes      uint64 // … and bytes of them, but for one larger
	Intact     bool   // those that are known to be corrupt are left out

	Items []state.Copy           // that have no Content are not there
	Done  func(fx *step.Effects) // is called when all are there that can be

	size uint64 // bytes of Items
	left int    // reads outstanding
	read []byte // what was read
}

// fetchRead is a part of a journal file that is read for them.
type fetchRead struct {
	*Fetch
	first, last int // items whose bodies are in it
	from        journal.Position
}

const readGap = 4 << 10 // bytes between two bodies that are read along with them

// NewFetch returns one for messages of a partition.
func (w *Writer) NewFetch(group, partition uint32) *Fetch {
	f := w.spare
	if w.spare = nil; f == nil {
		f = &Fetch{}
	}
	f.Group, f.Partition = group, partition
	return f
}

// Release takes back the memory of a Fetch that nobody needs any more.
func (w *Writer) Release(f *Fetch) {
	const most = 2 << 20 // bytes that are kept
	if clear(f.Items); cap(f.read) < most {
		w.spare = &Fetch{Items: f.Items[:0], read: f.read[:0]}
	}
}

// LoadPage reads a page of the index, from its second place if need be. Unless neither has it,
// its messages are not Unread from the call of then to the end of that step.
func (w *Writer) LoadPage(p *index.Page, fx *step.Effects, then func(fx *step.Effects)) {
	loads := func(ev step.Event) bool { return !ev.Failed && w.Cache.Load(p, ev.Data) }
	fx.Point(step.PointPageRead)
	w.read(p.At[0], p.Size, fx, func(ev step.Event, fx *step.Effects) {
		if loads(ev) {
			then(fx)
			return
		}
		w.read(p.At[1], p.Size, fx, func(ev step.Event, fx *step.Effects) {
			if loads(ev) {
				fx.Log(step.Warn, "the index cannot be read at offset %d of journal file %d (%d bytes), and its second copy is taken: look at the disk", p.At[0].Offset, p.At[0].File, p.Size)
			} else if p.At[0].File > w.Files[0].Seq { // else nobody needs it any more
				fx.Log(step.Error, "neither copy of the index can be read at offsets %d and %d of journal file %d: its messages wait, and keep all files from theirs on; if this goes on, replace this node of a cluster, or stop a broker alone and run pestle broker salvage", p.At[0].Offset, p.At[1].Offset, p.At[0].File)
			}
			then(fx)
		})
	})
}

// Fetch finds the messages, up to the first whose page cannot be read, and their bodies.
func (w *Writer) Fetch(f *Fetch, fx *step.Effects) { w.collect(f, f.From, nil, fx) }

// collect adds the messages from an offset on. Tried is the page that was just read for it.
func (w *Writer) collect(f *Fetch, from uint64, tried *index.Page, fx *step.Effects) {
	var unread index.Message
	if p := w.Group(f.Group).Partition(f.Partition); p != nil {
		p.Messages.From(from, func(m index.Message) bool {
			switch n := len(f.Items); {
			case m.Offset >= f.UpTo:
			case m.Corrupt && f.Intact:
				return true
			case n == f.Most, n > 0 && f.size+uint64(m.Size) > f.Bytes, m.Unread != nil && m.Unread == tried:
				f.UpTo = m.Offset
			case m.Unread != nil:
				unread = m
			default:
				f.Items, f.size = append(f.Items, state.Copy{Message: m, Content: m.Body}), f.size+uint64(m.Size)
				return true
			}
			return false
		})
	}
	if page := unread.Unread; page != nil {
		w.LoadPage(page, fx, func(fx *step.Effects) { w.collect(f, unread.Offset, page, fx) })
		return
	}
	w.readBodies(f, fx)
}

// readBodies reads those that are not in memory. Those that stand close together are read
// at once.
func (w *Writer) readBodies(f *Fetch, fx *step.Effects) {
	for i := 0; i < len(f.Items); i++ {
		if !w.missing(&f.Items[i]) {
			continue
		}
		first, end := i, endOf(&f.Items[i])
		for i+1 < len(f.Items) && w.missing(&f.Items[i+1]) {
			next := &f.Items[i+1]
			if gap := next.Where.Offset - end; next.Where.File != f.Items[first].Where.File || gap < 0 || gap > readGap {
				break
			}
			end = endOf(next)
			i++
		}
		w.readFor(f, first, i, fx)
	}
	if f.left == 0 {
		f.Done(fx)
	}
}

// missing reports that a body is to be read from the journal, and can be.
func (w *Writer) missing(x *state.Copy) bool {
	return x.Content == nil && !x.Corrupt && w.Readable(x.Where)
}

// endOf is where the body ends in its file.
func endOf(x *state.Copy) int64 { return x.Where.Offset + int64(x.Size) }

func (w *Writer) readFor(f *Fetch, first, last int, fx *step.Effects) {
	r := fetchRead{f, first, last, f.Items[first].Where}
	f.left++
	w.read(r.from, endOf(&f.Items[last])-r.from.Offset, fx, func(ev step.Event, fx *step.Effects) { w.fetched(r, ev, fx) })
}

// fetched takes what was read for a Fetch.
func (w *Writer) fetched(r fetchRead, ev step.Event, fx *step.Effects) {
	r.left--
	if ev.Failed && r.first < r.last { // it may be one of them only
		for i := r.first; i <= r.last; i++ {
			w.readFor(r.Fetch, i, i, fx)
		}
		return
	}
	begin := len(r.read)
	r.read = append(r.read, ev.Data...)
	data := r.read[begin:]
	for i := r.first; i <= r.last; i++ {
		x := &r.Items[i]
		if at := x.Where.Offset - r.from.Offset; !ev.Failed && x.Matches(data[at:at+int64(x.Size)]) {
			x.Content = data[at : at+int64(x.Size) : at+int64(x.Size)]
			continue
		}
		if p := w.Group(r.Group).Partition(r.Partition); p != nil {
			if m, stored := p.Messages.At(x.Offset); stored && m.Unread == nil && m.Where != x.Where && w.Readable(m.Where) {
				x.Where = m.Where // it was moved meanwhile, and the file may be another one
				w.readFor(r.Fetch, i, i, fx)
			}
		}
	}
	if r.left == 0 {
		r.Done(fx)
	}
}
