package checker

import (
	"fmt"
	"slices"
)

// join checks that a broker becomes known and used. Once the broker and a directory have been
// up and undisturbed for the directory's join bound, the directory lists the broker. If the
// directory also has a reach bound, some consumer then connects to the broker.
type join struct {
	*run
	findings
	listed int64 // Number of times that a directory listed a broker after it had come up.
}

func (p *join) reportUnlisted(a answer) {
	p.addMissedDeadline(&p.findings, Violation{
		T: p.now, Code: causeNeverListed,
		Detail: fmt.Sprintf("%s has been up since %s, but %s still did not list it at %s; it promises to within %s",
			a.about.name, p.at(a.about.changedAt), a.from.name, p.at(p.now), duration(a.from.join)),
	})
}

// checkReached checks that a consumer has connected to a listed broker, if any consumer is
// connected at all and nothing has been disturbed for long enough.
func (p *join) checkReached(a answer) {
	b, from := a.about, a.asked-a.from.join-a.from.reach-p.recovery()
	if a.from.reach == 0 || b.reached || !b.member || b.state != brokerUp || b.changedAt > from ||
		p.anywhere.since(from, anyDisruption) || p.anywhere.since(p.origin, dataDamaged|badDisk) ||
		!slices.ContainsFunc(p.consumers, func(c *consumer) bool { return c.connectedSince(from) }) {
		return
	}
	b.reached = true
	p.addMissedDeadline(&p.findings, Violation{
		T: p.now, Code: causeNeverReached,
		Detail: fmt.Sprintf("%s has been up since %s and %s lists it, but no consumer had connected to it at %s", b.name, p.at(b.changedAt), a.from.name, p.at(p.now)),
	})
}

// connectedSince reports whether the consumer is connected, and its channel has had a
// connection since t or earlier.
func (by *consumer) connectedSince(t int64) bool {
	return by.connected > 0 && slices.ContainsFunc(by.streams, func(s *stream) bool { return s.firstReader > 0 && s.firstReader <= t })
}

func (p *join) result(watched bool) rawResult {
	j := rawResult{findings: p.clone(), exposure: counts{"arrivals-listed": p.listed}}
	if !watched {
		p.markUncheckable(&j, noDirectory)
	} else if p.listed == 0 {
		j.missing = []string{"no directory listed a broker"}
	}
	return j
}
