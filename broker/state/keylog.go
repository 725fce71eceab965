package state

import (
	"crypto/sha256"
	"math"
	"slices"
	"sort"

	"pestle/broker/internal/codec"
)

// keyChunkBytes is the default size of a chunk of a keyLog, which then holds about 1,800 keys.
const keyChunkBytes = 64 << 10

// keyLog holds the latest publish of each of a partition's producers, oldest first. Most of them
// are idempotency keys, of which there can be a million. The log therefore has no pointer for a key,
// keeps the records as a checkpoint encodes them, and forgets them a chunk at a time.
//
// A record's position counts the bytes that were appended before it. Bytes are never overwritten, so
// a checkpoint can share them.
type keyLog struct {
	chunks     []keyChunk
	count      int
	forgotUpTo int64 // log time of the newest record that was forgotten; replicated only from feature level 5 on
	pace       keyPace

	positions map[keyDigest]uint64 // also has forgotten keys, whose positions precede the first chunk
	indexed   uint64               // position from which the records are not in positions yet
	forgotten [][]byte             // records whose keys have yet to be removed from positions
}

type keyChunk struct {
	start   uint64 // position of the first record
	records []byte
	count   int
	newest  int64 // no record has a later log time
}

func (c *keyChunk) end() uint64 { return c.start + uint64(len(c.records)) }

type keyDigest [keyDigestSize]byte

func digestOf(producer []byte) keyDigest {
	if len(producer) == keyDigestSize {
		return keyDigest(producer)
	}
	sum := sha256.Sum256(producer)
	return keyDigest(sum[keyDigestSize:]) // KeySequence uses the other half
}

// keyRecord describes the last publish command of a producer that a partition has stored.
type keyRecord struct {
	partition uint32
	producer  []byte
	epoch     uint32
	first     uint64 // sequence number of the publish's first message
	count     uint64
	offset    uint64 // offset of that message
	logTime   int64
}

func (x *keyRecord) append(dst []byte) []byte {
	dst = codec.AppendBytes(codec.AppendUint(dst, uint64(x.partition)), x.producer)
	return appendUints(dst, uint64(x.epoch), x.first, x.count, x.offset, uint64(x.logTime))
}

func decodeKeyRecord(d *codec.Decoder) keyRecord {
	return keyRecord{d.Uint32(), d.Bytes(), d.Uint32(), uint64(d.Int()), d.Uint(), d.Uint(), d.Int()}
}

// firstRecord returns the first of some valid records, and its size.
func firstRecord(records []byte) (keyRecord, int) {
	d := codec.Decoder{In: records}
	x := decodeKeyRecord(&d)
	return x, len(records) - len(d.In)
}

// add appends the encoded record of a producer that the log does not have.
func (l *keyLog) add(record []byte, logTime int64, chunkBytes int) {
	if len(l.chunks) == 0 {
		l.chunks = []keyChunk{{}}
	} else if last := &l.chunks[len(l.chunks)-1]; len(last.records)+len(record) > chunkBytes {
		l.chunks = append(l.chunks, keyChunk{start: last.end(), records: make([]byte, 0, chunkBytes)})
	}
	c := &l.chunks[len(l.chunks)-1]
	c.records, c.count, c.newest = append(c.records, record...), c.count+1, max(c.newest, logTime)
	l.count++
	l.pace.added++
	l.purge(2)
}

// chunkAt returns the index of the first chunk that ends after a position.
func (l *keyLog) chunkAt(position uint64) int {
	return sort.Search(len(l.chunks), func(i int) bool { return l.chunks[i].end() > position })
}

// index makes up to the given number of further records searchable, and returns how many it did.
func (l *keyLog) index(most int) (n int) {
	if l.positions == nil && l.count > 0 {
		l.positions = map[keyDigest]uint64{}
	}
	for _, c := range l.chunks[l.chunkAt(l.indexed):] {
		for l.indexed = max(l.indexed, c.start); l.indexed < c.end(); n++ {
			if n == most {
				return n
			}
			x, size := firstRecord(c.records[l.indexed-c.start:])
			l.positions[digestOf(x.producer)] = l.indexed
			l.indexed += uint64(size)
		}
	}
	return n
}

// purge frees the memory of up to n forgotten keys.
func (l *keyLog) purge(n int) {
	for ; n > 0 && len(l.forgotten) > 0; n-- {
		x, size := firstRecord(l.forgotten[0])
		if key := digestOf(x.producer); l.positions[key] < l.chunks[0].start {
			delete(l.positions, key)
		}
		if l.forgotten[0] = l.forgotten[0][size:]; len(l.forgotten[0]) == 0 {
			l.forgotten[0], l.forgotten = nil, l.forgotten[1:]
		}
	}
}

// locate returns the chunk of a producer's record, and the record's place in it.
func (l *keyLog) locate(producer string) (chunk, at int, known bool) {
	if producer == "" {
		return 0, 0, false
	}
	l.index(math.MaxInt)
	position, known := l.positions[digestOf([]byte(producer))]
	if !known || position < l.chunks[0].start {
		return 0, 0, false
	}
	chunk = l.chunkAt(position)
	return chunk, int(position - l.chunks[chunk].start), true
}

func (l *keyLog) find(producer string) (x keyRecord, known bool) {
	chunk, at, known := l.locate(producer)
	if known {
		x, _ = firstRecord(l.chunks[chunk].records[at:])
	}
	return x, known
}

// remove removes the record of a known producer. It copies a chunk, but an idempotency key never
// needs it.
func (l *keyLog) remove(producer string) {
	if l.count--; l.count == 0 {
		*l = keyLog{forgotUpTo: l.forgotUpTo}
		return
	}
	i, at, _ := l.locate(producer)
	delete(l.positions, digestOf([]byte(producer)))
	c := &l.chunks[i]
	_, size := firstRecord(c.records[at:])
	c.records, c.count = slices.Concat(c.records[:at], c.records[at+size:]), c.count-1
	l.indexed = c.start
	if l.index(c.count); c.count == 0 {
		l.chunks = slices.Delete(l.chunks, i, i+1)
	}
	l.indexed = l.chunks[len(l.chunks)-1].end()
}

// forget drops the oldest records, at most the given number, until one has a log time after upTo.
// It returns how many it dropped.
func (l *keyLog) forget(most int, upTo int64) (dropped int) {
	for len(l.chunks) > 0 {
		c := &l.chunks[0]
		n, size, newest := c.prefix(most-dropped, upTo)
		if n == 0 {
			l.shrink()
			return dropped
		}
		l.forgotUpTo = max(l.forgotUpTo, newest)
		dropped, l.count, l.forgotten = dropped+n, l.count-n, append(l.forgotten, c.records[:size])
		if c.start, c.records, c.count = c.start+uint64(size), c.records[size:], c.count-n; c.count == 0 {
			l.chunks[0], l.chunks = keyChunk{}, l.chunks[1:]
		}
	}
	*l = keyLog{forgotUpTo: l.forgotUpTo} // a map keeps its memory when keys are deleted
	return dropped
}

// shrink frees the index after a burst, if few of its keys are left. The next search builds a new one.
func (l *keyLog) shrink() {
	if len(l.positions) > 4*MaxProducers && l.count <= MaxProducers {
		l.positions, l.forgotten, l.indexed = nil, nil, 0
	}
}

// countUpTo returns the number of records that forget would drop for a log time.
func (l *keyLog) countUpTo(upTo int64) (total int) {
	for i := range l.chunks {
		n, _, _ := l.chunks[i].prefix(math.MaxInt, upTo)
		total += n
		if n < l.chunks[i].count {
			break
		}
	}
	return total
}

// countAfter returns about how many records have a later log time. It counts whole chunks.
func (l *keyLog) countAfter(logTime int64) int {
	n := l.count
	for _, c := range l.chunks {
		if c.newest > logTime {
			break
		}
		n -= c.count
	}
	return n
}

// prefix returns the number, the size and the latest log time of the chunk's records that keyLog.forget drops.
func (c *keyChunk) prefix(most int, upTo int64) (n, size int, newest int64) {
	if c.count <= most && c.newest <= upTo {
		return c.count, len(c.records), c.newest
	}
	for ; n < min(most, c.count); n++ {
		x, length := firstRecord(c.records[size:])
		if x.logTime > upTo {
			break
		}
		size += length
		newest = max(newest, x.logTime)
	}
	return n, size, newest
}

// keepNewest forgets all but the newest n records.
func (l *keyLog) keepNewest(n int) { l.forget(l.count-n, math.MaxInt64) }

// oldest returns the log time of the first record. The log must not be empty.
func (l *keyLog) oldest() int64 {
	x, _ := firstRecord(l.chunks[0].records)
	return x.logTime
}

// all yields the records, oldest first.
func (l *keyLog) all(yield func(keyRecord) bool) {
	for _, c := range l.chunks {
		for d := (codec.Decoder{In: c.records}); len(d.In) > 0; {
			if !yield(decodeKeyRecord(&d)) {
				return
			}
		}
	}
}
