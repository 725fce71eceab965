package index

import (
	"slices"

	"pestle/broker/codec"
	"pestle/broker/journal"
)

// Message is one stored message. Its body is always in the journal, and may be
// in memory.
type Message struct {
	Offset  uint64
	LogTime int64 // log time at its publish, ns: its timestamp
	Due     int64 // log time before which it is not delivered; 0: at once
	Size    uint32
	Sum     uint32           // CRC-32C of the body
	Where   journal.Position // of the body
	Body    []byte           // nil: not in memory
	Corrupt bool             // the journal gave back something else: never to be delivered

	// Unread is the page that has LogTime, Size, Sum and Where.Offset; nil: they are known.
	Unread *Page
}

// Matches reports whether a body is the message's.
func (m *Message) Matches(body []byte) bool {
	return uint64(len(body)) == uint64(m.Size) && journal.Sum(body) == m.Sum
}

func slotOf(m *Message) slot {
	s := slot{log: m.LogTime, due: m.Due, file: m.Where.File, at: uint64(m.Where.Offset), size: m.Size, sum: m.Sum, flag: slotUsed}
	if m.Corrupt {
		s.flag |= slotCorrupt
	}
	return s
}

func (s *slot) message(offset uint64) Message {
	return Message{
		Offset: offset, LogTime: s.log, Due: s.due, Size: s.size, Sum: s.sum, Corrupt: s.flag&slotCorrupt != 0,
		Where: journal.Position{File: s.file, Offset: int64(s.at)},
	}
}

func (c *chunk) message(offset uint64, s *slot) Message {
	m := s.message(offset)
	if c.bodies != nil {
		m.Body = c.bodies[offset%chunkSize]
	}
	return m
}

// Page has the slots of a segment on disk, in the journal file behind that of their
// bodies. It stands there twice: one damaged sector must not cost thousands of messages.
type Page struct {
	At   [2]journal.Position
	Size int64 // bytes

	sum    uint32 // CRC-32C
	mean   uint32 // bytes of a body
	base   uint64 // offset of the first slot, a multiple of chunkSize
	loaded *pageSlots
}

// file is the journal file that has the bodies.
func (p *Page) file() uint64 { return p.At[0].File - 1 }

// IsLoaded reports that the page is in memory.
func (p *Page) IsLoaded() bool { return p.loaded != nil }

// pageSlots is a page in memory.
type pageSlots struct {
	packed [][]byte // chunks
	open   int      // the one of them that is unpacked; -1: none
	slots  [chunkSize]slot
}

// parse returns a copy of what was read of the page; nil: it is something else.
func (p *Page) parse(data []byte) *pageSlots {
	if int64(len(data)) != p.Size || journal.Sum(data) != p.sum {
		return nil
	}
	in := &pageSlots{open: -1}
	for d := (codec.Decoder{In: slices.Clone(data)}); len(d.In) > 0 && d.Err == nil; {
		in.packed = append(in.packed, d.Bytes())
	}
	return in
}

// message returns one of the page's messages, as far as in, which may be nil, tells.
func (p *Page) message(in *pageSlots, offset uint64) Message {
	m := Message{Offset: offset, Where: journal.Position{File: p.file()}}
	if in == nil {
		m.Unread = p
		return m
	}
	if i := int((offset - p.base) / chunkSize); i != in.open {
		if in.open = i; i >= len(in.packed) || !unpackSlots(in.packed[i], &in.slots) {
			clear(in.slots[:])
		}
	}
	if s := &in.slots[offset%chunkSize]; s.flag == slotUsed && s.file == p.file() {
		return s.message(offset)
	}
	m.Corrupt = true // this program cannot have written the page
	return m
}
