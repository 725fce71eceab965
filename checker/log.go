package checker

import (
	"strconv"
	"strings"
)

// log is one partition of a topic whose positions say that it is a log:
// "<partition>/<offset>". Others have none, and what is judged of logs is not
// judged there.
type log struct {
	topic *topic
	name  string
	index int                           // of all logs
	holds map[uint64]*[blockSize]uint32 // by offset / blockSize: which message is there; 0: not known
}

// place is one position in a log.
type place struct {
	*log
	offset uint64
}

func (p place) String() string {
	return p.topic.name + " " + p.name + "/" + strconv.FormatUint(p.offset, 10)
}

// placeOf reads a position in a topic, or reports that it is none in a log.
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

// contested is what a place holds where two messages were: it is told once.
const contested = 1

// seen notes which message is at a place. It reports whether one was known to be
// there, and whether it is another.
func (p place) seen(id string) (known, other bool) {
	b := p.holds[p.offset/blockSize]
	if b == nil {
		b = &[blockSize]uint32{}
		p.holds[p.offset/blockSize] = b
	}
	return occupy(&b[p.offset%blockSize], id)
}

// occupy records a message in the slot of a position. It reports whether a message
// was known to be there, and whether that was another one.
func occupy(here *uint32, id string) (known, other bool) {
	print := max(contested+1, uint32(fingerprint(id)))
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

// firstIn returns the first offset from one on, and before another, at which a
// message is known to be.
func (l *log) firstIn(from, to uint64) (offset uint64, found bool) {
	for offset = from; offset < to; offset++ {
		b := l.holds[offset/blockSize]
		if b == nil {
			offset |= blockSize - 1 // the rest of the block
		} else if b[offset%blockSize] != 0 {
			return offset, true
		}
	}
	return 0, false
}

// Why nothing can be said of a log.
const (
	noLog       = "the target does not give positions in a log"
	noPositions = "no ack said where its message is"
)

// unseen notes that the run shows nothing that a property is about: where it is no
// log, none of it applies.
func (r *run) unseen(j *judgement, why string) {
	if r.now == 0 {
		j.missing = append(j.missing, "nothing was seen at all")
		return
	}
	j.blind = why
}
