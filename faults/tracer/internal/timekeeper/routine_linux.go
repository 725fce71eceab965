//go:build amd64 || arm64

package timekeeper

import (
	"bytes"
	"hash/crc32"

	"pestle/internal/runclock"
)

// This file learns what the processes do again and again in a quiet wait.
//
// An event loop shows only its earliest timer, so a broker's tick of 100 ms hides its heartbeat every
// 3 s. The heartbeat shows in the traffic, though, and its period stands in for the hidden timer.

const (
	// An overdue beat may be late by this fraction of the time for which it has been overdue.
	overdueDivisor = 4
	// forgetAfter is the period from which the widest grain is a negligible delay.
	forgetAfter = 30 * widestGrain
	// mostBeats bounds the memory for a service whose traffic never repeats.
	mostBeats = 1024
)

// beatKey identifies transfers that are alike.
type beatKey struct {
	process *process
	target  string
	sends   bool
	shape   uint32
	link    connection // instead of the other fields, for a process whose calls are not traced
}

// beat is a transfer that may recur.
type beat struct {
	last   int64 // when it last came
	review int   // the number of reviews before that
	period int64 // its shortest gap since the latest sign of work, or 0
}

// recur records that the beat has come again after the processes have slept.
func (b *beat) recur(now int64) {
	if gap := now - b.last; b.period == 0 || gap < b.period {
		b.period = gap
	}
}

// expectedAt returns how far the clock may jump without delaying the beat noticeably.
func (b *beat) expectedAt(now int64) int64 {
	due := b.last + b.period
	return max(due, now+(now-due)/overdueDivisor)
}

// routine holds the beats of one quiet wait. Its zero value has none.
type routine struct {
	beats   map[beatKey]*beat
	excess  beat // stands for all beats beyond mostBeats
	reviews int
	traffic map[connection]uint64 // the bytes of the links at the latest survey
}

// add records a transfer. The gaps during work say nothing about its period.
func (r *routine) add(key beatKey, now int64, quiet bool) {
	if r.beats == nil {
		r.beats = map[beatKey]*beat{}
	}
	b := r.beats[key]
	switch {
	case b == nil && len(r.beats) >= mostBeats:
		b = &r.excess
	case b == nil:
		b = &beat{}
		r.beats[key] = b
	case b.review != r.reviews:
		b.recur(now)
	}
	if !quiet {
		b.period = 0
	}
	b.last = now
	b.review = r.reviews
}

// review records that all processes sleep, and returns the time beyond which the beats allow no wide jump.
func (r *routine) review(now int64) (limit int64) {
	r.reviews++
	limit = never
	if r.excess.last != 0 {
		limit = r.excess.expectedAt(now)
	}
	for key, b := range r.beats {
		if now-b.last > forgetAfter {
			delete(r.beats, key)
		} else {
			limit = min(limit, b.expectedAt(now))
		}
	}
	return limit
}

// shapeOf returns a number that is the same for messages which differ only in times, counters and ids.
// Of an encrypted message, only the length is known.
func shapeOf(data []byte) uint32 {
	const tlsRecord, tlsHeaderSize = "\x17\x03\x03", 5
	if bytes.HasPrefix(data, []byte(tlsRecord)) {
		return crc32.ChecksumIEEE(data[:min(len(data), tlsHeaderSize)])
	}
	const prefixSize, lowerCase, multiplier = 4096, 0x20, 31
	var shape uint32
	for _, c := range data[:min(len(data), prefixSize)] {
		if letter := c | lowerCase; letter > 'f' && letter <= 'z' { // the earlier letters are hexadecimal digits
			shape = shape*multiplier + uint32(letter)
		}
	}
	return shape
}

// NoteTransfer records a read or a change by a thread of the service under test.
func (k *Keeper) NoteTransfer(tid int, t Transfer) { k.noteTransfer(k.threads[tid], t, k.Now()) }

func (k *Keeper) noteTransfer(th *thread, t Transfer, now int64) {
	if k.pace.Leeway != runclock.NoLeeway {
		k.routine.add(beatKey{process: th.process, target: t.Target, sends: t.Sends, shape: shapeOf(t.Data)}, now, k.pace.Quiet > 0)
	}
}

// noteLinks records the traffic among the processes whose calls are not traced, such as the heartbeats
// of a cluster.
func (k *Keeper) noteLinks(now int64) {
	if k.pace.Leeway == runclock.NoLeeway {
		return
	}
	traffic := map[connection]uint64{}
	for _, s := range k.network.ends {
		dialer := k.network.owned[s.inode]
		if dialer == nil || dialer.underTest || dialer.patient {
			continue
		}
		link := connection{s.Local, s.Peer}
		traffic[link] = s.Sent + s.Received
		if traffic[link] != k.routine.traffic[link] {
			k.routine.add(beatKey{link: link}, now, k.pace.Quiet > 0)
		}
	}
	k.routine.traffic = traffic
}
