package index

import (
	"encoding/binary"
	"fmt"
	"slices"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/guard"
	"pestle/broker/journal"
)

// Listing is the on-disk index of one journal file's messages. It is stored at the start of
// the next file, and consists of a directory and pages.
//
// At startup only the directory is read. For each index that has messages in the file, the
// directory holds:
//
//   - the index's key;
//   - the number of segments, and for each segment its first offset, message count, mean
//     body size, page size in bytes and the page's CRC-32C (4 bytes);
//   - the number of chunks whose messages keep their slots, and for each chunk its first
//     offset ÷ 64, its size in bytes and its slots (see packSlots).
//
// The pages are stored back to back in the order of the segments. A page consists of the
// chunks that its segment overlaps, each prefixed with its length in bytes.
type Listing struct {
	Directory []byte
	Pages     []byte

	pending []pendingSegment
}

// pendingSegment is a run of messages whose index page has no position in the journal yet.
type pendingSegment struct {
	segment
	of *Index
}

// Add appends the entries of index l for the messages in the given journal file. They are
// stored under key, which identifies the partition.
func (x *Listing) Add(l *Index, key, file uint64) {
	var found segments
	before := len(x.pending)
	var row []Message // current run of messages with consecutive offsets
	end := func() {
		if s, ok := x.addPage(row, l.Sizes); ok {
			found.add(s, l.Sizes)
			x.pending = append(x.pending, pendingSegment{s, l})
		}
		row = row[:0]
	}
	l.chunksIn(file, func(c *chunk, slots *[chunkSize]slot) {
		for i := range slots {
			if slots[i].flag == 0 {
				continue
			}
			offset := c.base + uint64(i)
			if n := len(row); l.Sizes.Guards.AddIf(guard.MaxSegment, n == l.Sizes.maxSegment()) || n > 0 && row[n-1].Offset+1 != offset {
				end()
			}
			row = append(row, slots[i].message(offset))
		}
	})
	end()

	var chunks []byte
	count := uint64(0)
	l.chunksIn(file, func(c *chunk, slots *[chunkSize]slot) {
		some := false
		for i := range slots {
			if s := &slots[i]; s.flag != 0 && s.due == 0 && found.page(c.base+uint64(i)) != nil {
				*s, c.listed = slot{}, true
			}
			some = some || slots[i].flag != 0
		}
		if some {
			chunks = appendChunk(codec.AppendUint(chunks, c.base/chunkSize), slots)
			count++
		}
	})
	if len(found) == 0 && count == 0 {
		return
	}
	dst := codec.AppendUint(codec.AppendUint(x.Directory, key), uint64(len(x.pending)-before))
	for s := range found.from(0) {
		dst = codec.AppendUint(codec.AppendUint(dst, s.lo), s.hi-s.lo)
		dst = codec.AppendUint(codec.AppendUint(dst, uint64(s.mean)), uint64(s.Size))
		dst = binary.LittleEndian.AppendUint32(dst, s.sum)
	}
	x.Directory = append(codec.AppendUint(dst, count), chunks...)
}

// chunksIn calls do for each chunk that may have messages in the given journal file, with a
// copy of those messages' index entries. The copies have the corrupt flag cleared, because
// the read error may have been transient.
func (l *Index) chunksIn(file uint64, do func(*chunk, *[chunkSize]slot)) {
	var slots *[chunkSize]slot // allocated late, because most indexes have nothing in the file
	for _, c := range l.chunks {
		if c.used == 0 || c.oldest > file || c.newest < file {
			continue
		}
		if slots == nil {
			slots = new([chunkSize]slot)
		}
		*slots = *c.readSlots(slots)
		for i := range slots {
			if slots[i].flag &= slotUsed; slots[i].file != file {
				slots[i] = slot{}
			}
		}
		do(c, slots)
	}
}

// addPage encodes an index page for a run of consecutive messages, and returns the segment
// that represents the run in memory. It returns false if the page would free fewer than
// minSegment in-memory index entries.
func (x *Listing) addPage(row []Message, sizes Sizes) (segment, bool) {
	count, bytes := uint64(0), uint64(0)
	for i := range row {
		if row[i].Due == 0 {
			count, bytes = count+1, bytes+uint64(row[i].Size)
		}
	}
	if count < sizes.minSegment() {
		return segment{}, false
	}
	var slots [chunkSize]slot
	sizes.Guards.AddIf(guard.MinSegment, count < minSegment)
	begin, lo := len(x.Pages), row[0].Offset
	for i := range row {
		at := row[i].Offset % chunkSize
		if row[i].Due == 0 {
			slots[at] = slotOf(&row[i])
		}
		if at == chunkSize-1 || i == len(row)-1 {
			x.Pages = appendChunk(x.Pages, &slots)
			clear(slots[:])
		}
	}
	page := x.Pages[begin:]
	return segment{lo, lo + uint64(len(row)), &Page{
		Size: int64(len(page)), sum: journal.Sum(page), mean: uint32(bytes / count), base: lo - lo%chunkSize,
	}}, true
}

func appendChunk(dst []byte, slots *[chunkSize]slot) []byte {
	packed := packSlots(make([]byte, 0, usualPacked), slots)
	return append(codec.AppendUint(dst, uint64(len(packed))), packed...)
}

// Placed records where in the journal the two copies of the index pages were written, and
// adds references to the pages to their indexes.
func (x *Listing) Placed(at [2]journal.Position) {
	for _, s := range x.pending {
		s.place(&at)
		s.of.segments.add(s.segment, s.of.Sizes)
	}
}

// place sets the positions of the page's two copies to next, and advances next past them.
func (p *Page) place(next *[2]journal.Position) {
	p.At = *next
	next[0].Offset += p.Size
	next[1].Offset += p.Size
}

// ReadDirectory decodes the directory of an on-disk index, and calls do for each
// partition's Index in it. It needs the journal positions of the two copies of the index
// pages, and the size of one copy in bytes.
func ReadDirectory(in []byte, at [2]journal.Position, pages uint64, do func(key uint64, l *Index)) error {
	d := &codec.Decoder{In: in}
	for len(d.In) > 0 && d.Err == nil {
		key, l, end := d.Uint(), &Index{}, uint64(0)
		for range d.Count(8) {
			lo, count, mean, size, sum := d.Uint(), d.Uint(), d.Uint32(), d.Uint(), d.Fixed32()
			if lo < end || lo >= End-maxSegment || count == 0 || count > maxSegment || size > pages {
				return fmt.Errorf("invalid index segment of %d messages at offset %d", count, lo)
			}
			end, pages = lo+count, pages-size
			p := &Page{Size: int64(size), sum: sum, mean: mean, base: lo - lo%chunkSize}
			p.place(&at)
			l.segments.add(segment{lo, end, p}, l.Sizes)
		}
		end = 0
		for range d.Count(10) {
			number, packed := d.Uint(), d.Bytes()
			c, ok := readChunk(packed, at[0].File-1)
			if !ok || number < end || number >= End/chunkSize {
				return fmt.Errorf("invalid index entries for the messages from offset %d", number*chunkSize)
			}
			c.base, end = number*chunkSize, number+1
			l.chunks = append(l.chunks, c)
		}
		if d.Err == nil {
			do(key, l)
		}
	}
	return d.Err
}

// readChunk builds a chunk from a copy of delta-encoded index entries. It returns false
// unless the entries are valid and refer to the given journal file.
func readChunk(packed []byte, file uint64) (*chunk, bool) {
	var slots [chunkSize]slot
	if !unpackSlots(packed, &slots) {
		return nil, false
	}
	c := &chunk{packed: slices.Clone(packed), oldest: file, newest: file, used: binary.LittleEndian.Uint64(packed)}
	for i := range slots {
		if s := &slots[i]; c.used>>i&1 != 0 && (s.flag != slotUsed || s.file != file) {
			return nil, false
		}
		c.defers = c.defers || slots[i].due != 0
	}
	return c, c.used != 0
}
