package storage

import (
	"pestle/broker/index"
	"pestle/broker/internal/guard"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Fetch is a request to read a range of a partition's messages, with their bodies.
type Fetch struct {
	Group     uint32
	Partition uint32
	// From and UpTo are the half-open range of offsets to read. UpTo is lowered if the
	// fetch stops early, so that Items covers the whole range.
	From, UpTo uint64
	Most       int    // maximum number of messages
	Bytes      uint64 // maximum total size of the bodies, unless a single body is larger
	Intact     bool   // omit messages that are known to be corrupt
	// Placeholders replaces the messages of an unreadable index page, at which the fetch would
	// otherwise stop, with placeholders; see index.Placeholder.
	Placeholders bool
	// MostGuard and BytesGuard name the thresholds that Most and Bytes come from, if any.
	MostGuard, BytesGuard guard.ID

	Items []state.Copy           // the result; Content is nil if a body could not be read
	Done  func(fx *step.Effects) // called when all reads have completed or failed

	held *index.Index // if it is not nil, it takes the place of the partition's index; see FetchHeld
	size uint64       // total size of the bodies in Items
	left int          // number of outstanding reads
	read []byte       // buffer for the data read from the journal

	durable journal.Position // how far the journal was readable when the reads began
}

// WasUnwritten reports whether an item lacks its body only because the disk had yet to store it.
func (f *Fetch) WasUnwritten(x *state.Copy) bool {
	return x.Content == nil && !x.Where.Before(f.durable)
}

// fetchRead is one disk read for a Fetch. It covers the bodies of consecutive items.
type fetchRead struct {
	*Fetch
	first, last int // indexes in Items of the first and last body that the read covers
	from        journal.Position
}

const readGap = 4 << 10 // largest gap in bytes between two bodies that are fetched with a single read

// NewFetch returns an empty Fetch for a partition, reusing released buffers if there are
// any.
func (w *Writer) NewFetch(group, partition uint32) *Fetch {
	f := w.spare
	if w.spare = nil; f == nil {
		f = &Fetch{}
	}
	f.Group, f.Partition = group, partition
	return f
}

// Release lets NewFetch reuse the buffers of f. The caller must not use f afterwards.
func (w *Writer) Release(f *Fetch) {
	const most = 2 << 20 // read buffers of this many bytes or more are not reused
	if clear(f.Items); cap(f.read) < most {
		w.spare = &Fetch{Items: f.Items[:0], read: f.read[:0]}
	}
}

// LoadPage reads an index page into the cache, falling back to the page's second copy, and
// then runs the callback. If either copy was readable, the page stays in memory at least
// until the end of the event loop step that runs the callback.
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
				fx.Warn("an index page is unreadable; using its second copy",
					step.Int("file", p.At[0].File), step.Int("offset", p.At[0].Offset), step.Int("bytes", p.Size), step.Advice("check the disk"))
			} else if p.At[0].File > w.Files[0].Seq { // otherwise the page's file has been removed, and the page is not needed
				fx.Error("both copies of an index page are unreadable; its messages are not delivered, and their journal file and all later ones are kept",
					step.Int("file", p.At[0].File), step.Int("offset", p.At[0].Offset), step.Int("second_offset", p.At[1].Offset),
					step.Advice("if this persists, replace the node, or stop a standalone broker and run pestle broker salvage"))
			}
			then(fx)
		})
	})
}

// Fetch collects the requested messages, reads their bodies and calls f.Done. It stops at
// the first message whose index page cannot be read.
func (w *Writer) Fetch(f *Fetch, fx *step.Effects) { w.collect(f, f.From, nil, fx) }

// collect adds the messages from the given offset on to f.Items, loading index pages as
// needed, and then reads the bodies. The argument tried is the index page whose load was
// just attempted, or nil.
func (w *Writer) collect(f *Fetch, from uint64, tried *index.Page, fx *step.Effects) {
	var unread index.Message
	l, p := f.held, w.Group(f.Group).Partition(f.Partition)
	if l == nil && p != nil {
		l = &p.Messages
	}
	if l != nil {
		l.From(from, func(m index.Message) bool {
			switch n := len(f.Items); {
			case m.Offset >= f.UpTo:
			case m.Corrupt && f.Intact:
				return true
			case n < f.Most && f.Placeholders && m.Unread != nil && m.Unread == tried:
				f.Items = append(f.Items, state.Copy{Message: index.Placeholder(m.Offset, w.Group(f.Group).LogTime), Content: []byte{}})
				return true
			case w.Config.Guards.AddIf(f.MostGuard, n == f.Most), w.Config.Guards.AddIf(f.BytesGuard, n > 0 && f.size+uint64(m.Size) > f.Bytes), m.Unread != nil && m.Unread == tried:
				f.UpTo = m.Offset
			case m.Unread != nil:
				unread = m
			default:
				if f.held != nil && p != nil {
					stored, _ := p.Messages.At(m.Offset)
					m.Body = stored.Body
				}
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

// readBodies reads the bodies of f.Items that are not in memory. Bodies that are close
// together in a file share one read.
func (w *Writer) readBodies(f *Fetch, fx *step.Effects) {
	f.durable = w.durable
	for i := 0; i < len(f.Items); i++ {
		if !w.needsRead(&f.Items[i]) {
			continue
		}
		first, end := i, endOf(&f.Items[i])
		for i+1 < len(f.Items) && w.needsRead(&f.Items[i+1]) {
			next := &f.Items[i+1]
			if gap := next.Where.Offset - end; next.Where.File != f.Items[first].Where.File || gap < 0 || w.Config.Guards.AddIf(guard.ReadGap, gap > w.readGap()) {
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

// needsRead reports whether a message's body is not in memory and can be read from the
// journal.
func (w *Writer) needsRead(x *state.Copy) bool {
	return x.Content == nil && !x.Corrupt && w.Readable(x.Where)
}

// endOf returns the file offset just after the message's body.
func endOf(x *state.Copy) int64 { return x.Where.Offset + int64(x.Size) }

func (w *Writer) readFor(f *Fetch, first, last int, fx *step.Effects) {
	r := fetchRead{f, first, last, f.Items[first].Where}
	f.left++
	w.read(r.from, endOf(&f.Items[last])-r.from.Offset, fx, func(ev step.Event, fx *step.Effects) { w.fetched(r, ev, fx) })
}

// fetched handles a completed read for a Fetch, and calls Done after the last one.
func (w *Writer) fetched(r fetchRead, ev step.Event, fx *step.Effects) {
	r.left--
	if ev.Failed && r.first < r.last { // retry each body separately, since only one may be unreadable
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
				x.Where = m.Where // the message was moved during the read, and its old file may have been recycled
				w.readFor(r.Fetch, i, i, fx)
			}
		}
	}
	if r.left == 0 {
		r.Done(fx)
	}
}
