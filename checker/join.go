package checker

import (
	"fmt"
	"slices"
)

// Join is the name (slug) of the property join.
const Join = "join"

const (
	causeNeverListed  = "broker-not-listed"
	causeNeverReached = "broker-not-reached"
)

func declareJoin() declaration {
	return declaration{
		Entry: Entry{
			Slug: Join, Class: Liveness,
			Statement:  "a broker that starts, resumes or joins the cluster is soon listed by every directory, and consumers then connect to it",
			Needs:      "consumers must discover their brokers, and a directory must list a broker",
			Exemptions: "the time allowed starts when the last fault on the broker or the directory ends; a broker may stay unlisted for 60 s after a disk error, or while its data is damaged; connections are checked only if the system promises them",
			Headline:   "A broker was not discovered",
		},
		causes: []Cause{
			{Join, causeNeverListed, "f3012130", nil, "ready broker missing from a directory"},
			{Join, causeNeverReached, "ff20d2b6", nil, "no consumer connected to a listed broker"},
		},
		counters: []Counter{
			{Join, "arrivals-listed", "arrivals of a broker in a directory", "arrival of a broker in a directory"},
		},
	}
}

// join checks that a broker becomes known and used. Once the broker and a directory have been
// up and undisturbed for the directory's join bound, the directory lists the broker. If the
// directory also has a reach bound, some consumer then connects to the broker.
type join struct {
	run *run
	findings
	listed int64 // Number of times that a directory listed a broker after it had come up.
}

func (p *join) reportUnlisted(a answer) {
	p.add(Violation{
		T: p.run.now, Code: causeNeverListed,
		Detail: fmt.Sprintf("%s has been up since %s, but %s still did not list it at %s; it promises to within %s",
			a.about.name, p.run.at(a.about.changedAt), a.from.name, p.run.at(p.run.now), duration(a.from.join)),
	})
}

// checkReached checks that a consumer has connected to a listed broker, if any consumer is
// connected at all and nothing has been disturbed for long enough.
func (p *join) checkReached(a answer) {
	b, from := a.about, a.asked-a.from.join-a.from.reach-p.run.recovery()
	if a.from.reach == 0 || b.reached || !b.member || b.state != brokerUp || b.changedAt > from ||
		p.run.onBrokers.any.since(from, anyDisruption|damagedBroker) != 0 ||
		slices.ContainsFunc(p.run.streams, func(s *stream) bool { return p.run.disruptedSince(s, from) != 0 }) ||
		!p.run.passed(deadline{from: b.changedAt, allowed: a.asked - from, on: p.run.onBrokers.of(p.run.brokers.of(b.name))}, a.asked+1) ||
		!slices.ContainsFunc(p.run.consumers, func(c *consumer) bool { return c.connectedSince(from) }) {
		return
	}
	b.reached = true
	p.add(Violation{
		T: p.run.now, Code: causeNeverReached,
		Detail: fmt.Sprintf("%s has been up since %s and %s lists it, but no consumer had connected to it at %s", b.name, p.run.at(b.changedAt), a.from.name, p.run.at(p.run.now)),
	})
}

// connectedSince reports whether the consumer is connected, and its channel has had a
// connection since t or earlier.
func (by *consumer) connectedSince(t int64) bool {
	return by.connected > 0 && slices.ContainsFunc(by.streams, func(s *stream) bool { return s.firstReader > 0 && s.firstReader <= t })
}

func (p *join) result(all []*directory) rawResult {
	j := rawResult{findings: p.clone(), checked: p.listed, bounds: Bounds{}, exposure: counts{"arrivals-listed": p.listed}}
	for _, d := range all {
		j.bounds[boundJoin] = max(j.bounds[boundJoin], d.join)
	}
	if len(all) == 0 {
		p.run.markUncheckable(&j, noDirectory)
	} else if p.listed == 0 {
		j.missing = []string{"no directory listed a broker"}
	}
	return j
}
