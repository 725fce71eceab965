package checker

import (
	"slices"

	"pestle/history"
	"pestle/internal/runnote"
)

// BoundedStorage is the name (slug) of the property bounded-storage.
const BoundedStorage = "bounded-storage"

const causeFilesGrow = "files-grow"

func declareBoundedStorage() declaration {
	return declaration{
		Entry: Entry{
			Slug: BoundedStorage, Class: Safety,
			Statement:  "a broker's disk usage does not grow with the number of finished messages",
			Needs:      "the run must sample a broker's disk usage",
			Exemptions: "no fault justifies a violation; a sample is skipped if a channel was just emptied or deleted",
			Headline:   "A broker's disk usage grew although most of its messages were finished",
		},
		causes: []Cause{
			{BoundedStorage, causeFilesGrow, "3efc48b2", nil, "disk usage far exceeds the size of the unfinished messages"},
		},
		counters: []Counter{
			{BoundedStorage, "max-excess-bytes", "peak excess disk usage", "peak excess disk usage"},
			{BoundedStorage, "storage-samples", "disk usage samples", "disk usage sample"},
		},
	}
}

const (
	// liveAmplification is the number of bytes on disk allowed per byte of unfinished messages.
	// Finished and unfinished messages share files.
	liveAmplification = 16

	// finishedAmplification is the number of bytes on disk allowed per byte of recently
	// finished messages (within settleTime). A broker reclaims their space only one file at
	// a time.
	finishedAmplification = 2

	// messageOverhead is the storage overhead allowed per message, in bytes.
	messageOverhead = 256
)

// boundedStorage checks that a broker's disk usage does not grow with the number of
// finished messages.
//
// Usage is sampled at the end of a quiet (fault-free) window, when the broker has had time
// to reclaim finished and discarded messages. A message counts as needed while, as far as
// the clients know, some channel has not finished it. The plan's bound allows for partly
// filled files and one preallocated file.
type boundedStorage struct {
	run *run
	findings
	samples    int64
	peakExcess int64 // Peak disk usage beyond the allowance for needed messages, in bytes.
}

func (p *boundedStorage) checkSample(e *history.Event) {
	used := int64(runnote.Read[runnote.Storage](e).Bytes)
	needed, going := p.run.needed()
	needed = max(needed, p.run.keeping.bytes)
	beyond := used - liveAmplification*needed - finishedAmplification*going
	p.samples++
	recent := p.run.onWorkload.since(e.T-2*settleTime, discarded) // Files of a recently discarded channel may still be being deleted.
	if recent == 0 {
		p.peakExcess = max(p.peakExcess, beyond)
	}
	if p.run.cfg.Storage > 0 && beyond > p.run.cfg.Storage {
		p.addUnless(recent, newViolation(e, causeFilesGrow,
			"%s used %s of disk space at %s, although it held only %s of unfinished and %s of recently finished messages",
			e.Target, byteSize(used), p.run.at(e.T), byteSize(needed), byteSize(going)))
	}
}

// needed returns the bytes of messages that some channel has yet to finish, and the bytes
// of messages whose last finish was less than settleTime ago.
func (r *run) needed() (needed, going int64) {
	for _, p := range r.producers {
		//det:orderfree the sizes are summed
		for _, m := range p.open {
			bytes := int64(m.size+messageOverhead) * int64(max(1, len(m.positions), len(m.tries)-m.failed))
			switch {
			case m.everyTryFailed():
			case m.missing > 0:
				needed += bytes
			case slices.ContainsFunc(m.deliveries, func(d delivery) bool { return d.finished > r.now-settleTime }):
				going += bytes
			}
		}
	}
	return needed, going
}

func (p *boundedStorage) result() rawResult {
	j := rawResult{findings: p.clone(), checked: p.samples - p.excused.total(), bounds: Bounds{boundStorage: p.run.cfg.Storage}, exposure: counts{
		"storage-samples": p.samples, "max-excess-bytes": p.peakExcess,
	}}
	switch {
	case p.samples == 0:
		j.missing = append(j.missing, "no broker reported its disk usage")
	case p.run.cfg.Storage <= 0:
		j.missing = append(j.missing, "the run has no limit on disk usage to check against")
	}
	return j
}
