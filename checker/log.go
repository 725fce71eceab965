package checker

import (
	"strconv"
	"strings"
)

// log is one partition of a Kafka-style topic, whose message positions have the form
// "<partition>/<offset>". Other topics have no logs, and the properties about offsets do
// not apply to them.
type log struct {
	topic *topic
	name  string
	index int                           // Index among the logs of all topics.
	holds map[uint64]*[blockSize]uint32 // Hash of the message ID at each offset, in blocks of blockSize; 0 if unknown.

	sentAt map[uint64]*[blockSize]int64 // When the message at each offset was first sent; recorded only if the topic has retention.
}

// place is one offset in one partition.
type place struct {
	*log
	offset uint64
}

func (p place) String() string {
	return p.topic.name + " " + p.name + "/" + strconv.FormatUint(p.offset, 10)
}

// placeOf parses a position in topic t and reports whether it is a log position.
func (r *run) placeOf(t *topic, pos string) (place, bool) {
	name, digits, isLog := strings.Cut(pos, "/")
	if !isLog {
		return place{}, false
	}
	offset, err := strconv.ParseUint(digits, 10, 63)
	if err != nil {
		return place{}, false
	}
	for _, l := range t.logs {
		if l.name == name {
			return place{l, offset}, true
		}
	}
	l := &log{topic: t, name: strings.Clone(name), index: r.logs, holds: map[uint64]*[blockSize]uint32{}}
	r.logs++
	t.logs = append(t.logs, l)
	return place{l, offset}, true
}

// contested marks an offset or ID at which two different messages were seen, so that the
// conflict is reported only once. It is stored in place of the message's hash.
const contested = 1

// uncommitted is added to the hash at an offset that is known only from a transaction's write.
// Readers may skip such an offset.
const uncommitted = 1 << 31

// seen records that message id is at this position. It reports whether the position already
// had a message, and whether that was a different one.
func (p place) seen(id string, from source) (known, other bool) {
	b := p.holds[p.offset/blockSize]
	if b == nil {
		b = &[blockSize]uint32{}
		p.holds[p.offset/blockSize] = b
	}
	here := &b[p.offset%blockSize]
	visible := from != fromWrite || isVisible(*here)
	*here &^= uncommitted
	if known, other = occupy(here, id); !visible {
		*here |= uncommitted
	}
	return known, other
}

// isVisible reports whether an entry of log.holds is a message that readers must get.
func isVisible(entry uint32) bool {
	return entry != 0 && entry&uncommitted == 0
}

// idPrint returns the hash by which a position remembers a message ID.
func idPrint(id string) uint32 { return max(contested+1, uint32(fingerprint(id))&^uncommitted) }

// occupy stores the hash of a message ID in the entry for one offset or broker-assigned ID.
// It reports whether the entry already had a message, and whether that was a different one.
func occupy(here *uint32, id string) (known, other bool) {
	print := idPrint(id)
	switch *here {
	case 0:
		*here = print
		return false, false
	case print, contested:
		return true, false
	}
	*here = contested
	return true, true
}

// firstIn returns the first offset in [from, to) that is known to hold a message.
func (l *log) firstIn(from, to uint64) (offset uint64, found bool) {
	for offset = from; offset < to; offset++ {
		b := l.holds[offset/blockSize]
		if b == nil {
			offset |= blockSize - 1 // Skip the rest of the block.
		} else if isVisible(b[offset%blockSize]) {
			return offset, true
		}
	}
	return 0, false
}

// Reasons why the properties about partition offsets cannot be checked.
const (
	noLog       = "the target does not report partition offsets"
	noPositions = "no ack reported a partition and offset"
)

// markUncheckable records in j why the run cannot check a property about partition offsets.
// An empty history counts as missing coverage instead.
func (r *run) markUncheckable(j *rawResult, why string) {
	if r.now == 0 {
		j.missing = append(j.missing, emptyHistory)
		return
	}
	j.uncheckable = why
}
