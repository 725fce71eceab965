package checker

import (
	"slices"

	"pestle/history"
)

const (
	// storedShare is how many bytes of a broker's files there may be for each byte
	// that is still needed: what is needed and what is not lie in the same files.
	storedShare = 16

	// goingShare is the same for what was finished less than settleTime ago: it goes
	// file by file.
	goingShare = 2

	// storedBeside is what is stored beside a payload, in bytes.
	storedBeside = 256
)

// boundedStorage: the files of a broker do not grow with what has been finished.
//
// Evidence is what they take up at the end of a quiet window, when there was time
// to tidy up, also what somebody has thrown away. Needed is what some channel has still
// to get or to finish, as far as the clients know. The plan's bound leaves room for files
// that are begun, and for one that is made ahead.
type boundedStorage struct {
	*run
	findings
	looked int64
	most   int64 // beyond what is needed
}

func (p *boundedStorage) holds(e *history.Event) {
	needed, going := p.needed()
	beyond := int64(e.Size) - storedShare*needed - goingShare*going
	p.looked++
	if p.threw > e.T-2*settleTime { // files go one by one
		return
	}
	p.most = max(p.most, beyond)
	if p.cfg.Storage > 0 && beyond > p.cfg.Storage {
		p.add(breach(e, causeFilesGrow,
			"%s had files of %d bytes at %s, and %d bytes were still needed, and %d a moment before", e.Target, e.Size, p.at(e.T), needed, going))
	}
}

// needed is how many bytes of messages some channel still has to finish, and how many
// the last one has finished less than settleTime ago.
func (r *run) needed() (needed, going int64) {
	for _, p := range r.producers {
		//det:orderfree they are added up
		for _, m := range p.open {
			bytes := int64(m.size+storedBeside) * int64(max(1, len(m.positions), len(m.tries)-m.failed))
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

func (p *boundedStorage) judge() judgement {
	j := judgement{findings: p.clone(), exposure: counts{
		"storage-samples": p.looked, "max-excess-bytes": p.most,
	}}
	switch {
	case p.looked == 0:
		j.missing = append(j.missing, "no broker told how large its files are")
	case p.cfg.Storage <= 0:
		j.missing = append(j.missing, "no bound is known to judge by")
	}
	return j
}
