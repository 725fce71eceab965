package index

import (
	"slices"

	"pestle/broker/internal/codec"
	"pestle/broker/journal"
)

// Message is one stored message. Its body is always in the journal, and may be
// in memory.
type Message struct {
	Offset  uint64
	LogTime int64 // publish time on the Raft group's clock, in ns
	Due     int64 // earliest delivery time on the group's clock, or 0 if the message is not deferred
	Size    uint32
	Sum     uint32           // CRC-32C of the body
	Where   journal.Position // position of the body in the journal
	Body    []byte           // cached body, or nil if it is not in memory
	Corrupt bool             // the body in the journal is damaged, so the message is never delivered

	// Unread is the index page that must be loaded to learn LogTime, Size, Sum and
	// Where.Offset. It is nil if those fields are valid.
	Unread *Page
}

// Matches reports whether body has the message's size and checksum.
func (m *Message) Matches(body []byte) bool {
	return uint64(len(body)) == uint64(m.Size) && Intact(body, m.Sum)
}

// Placeholder returns an entry that stands for a message of which only the offset is known.
// No body matches it, so a leader fetches the message from another node when it is due. Its
// timestamp must not be earlier than the real one.
func Placeholder(offset uint64, logTime int64) Message {
	return Message{Offset: offset, LogTime: logTime, Sum: 1}
}

// IsPlaceholder reports whether m came from Placeholder. A real message is never empty.
func (m *Message) IsPlaceholder() bool { return m.Size == 0 && m.Unread == nil }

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
		m.Body = c.bodies[offset%chunkSize].data
	}
	return m
}

// Page describes the on-disk index entries of a run of consecutive messages. A page is
// stored in the journal file after the one with the messages' bodies. It is stored twice,
// so that one damaged sector cannot lose thousands of messages.
type Page struct {
	At   [2]journal.Position
	Size int64 // size of one copy, in bytes

	sum    uint32 // CRC-32C of the page
	mean   uint32 // mean body size of the page's messages, in bytes
	base   uint64 // message offset of the first index entry, a multiple of chunkSize
	loaded *pageSlots
}

// file returns the number of the journal file that holds the page's message bodies.
func (p *Page) file() uint64 { return p.At[0].File - 1 }

// IsLoaded reports whether the page is in memory.
func (p *Page) IsLoaded() bool { return p.loaded != nil }

// pageSlots holds the entries of an index page that has been read from disk.
type pageSlots struct {
	packed [][]byte // the page's index entries, delta-encoded in chunks
	open   int      // which element of packed is decoded in slots, or -1
	slots  [chunkSize]slot
}

// matches reports whether data has the page's size and checksum.
func (p *Page) matches(data []byte) bool {
	return int64(len(data)) == p.Size && journal.Sum(data) == p.sum
}

// parse copies data and splits it into the page's chunks. It returns nil if data does not
// match the page's size and checksum.
func (p *Page) parse(data []byte) *pageSlots {
	if !p.matches(data) {
		return nil
	}
	in := &pageSlots{open: -1}
	for d := (codec.Decoder{In: slices.Clone(data)}); len(d.In) > 0 && d.Err == nil; {
		in.packed = append(in.packed, d.Bytes())
	}
	return in
}

// message returns the message at offset, given the page's loaded index entries. If they are
// nil, the result has Unread set and only its offset and file are known.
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
	m.Corrupt = true // the index entry is invalid, so the broker cannot have written this page
	return m
}
