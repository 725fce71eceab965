package checker

import (
	"fmt"
	"math"

	"pestle/history"
)

// DirectoryTruth is the name (slug) of the property directory-truth.
const DirectoryTruth = "directory-truth"

const (
	causeDeadListed    = "dead-broker-listed"
	causeLiveDropped   = "live-broker-dropped"
	causeUnknownListed = "unknown-address-listed"
)

func declareDirectoryTruth() declaration {
	return declaration{
		Entry: Entry{
			Slug: DirectoryTruth, Class: Safety,
			Statement:  "a directory stops listing a dead or frozen broker within its stated bound, never drops a live one, and lists no other address",
			Needs:      "a directory must keep listing a live broker, and stop listing one that exited or froze",
			Exemptions: "two wrong answers must be at least a second apart, and at most 10 s; the bound starts anew after a fault on the directory, or a network fault on the broker",
			Headline:   "A directory listed the wrong brokers",
		},
		causes: []Cause{
			{DirectoryTruth, causeDeadListed, "fc84b8ec", nil, "dead or frozen broker still listed after the bound"},
			{DirectoryTruth, causeLiveDropped, "5ce8a208", nil, "live broker dropped from a directory without a fault"},
			{DirectoryTruth, causeUnknownListed, "eb122982", nil, "directory listed an address that no broker has"},
		},
		counters: []Counter{
			{DirectoryTruth, "listings-checked", "listings of a live broker checked", "listing of a live broker checked"},
			{DirectoryTruth, "departures-checked", "departures of a broker from a directory", "departure of a broker from a directory"},
		},
	}
}

// directoryTruth checks that a directory lists the brokers that are up, and no others. A
// broker that has exited or is frozen leaves the list within the directory's bound. A broker
// that was listed stays listed until a fault affects it or the directory.
type directoryTruth struct {
	run *run
	findings
	listings   int64 // Number of times that a directory listed a broker that it had to list.
	departures int64 // Number of times that a directory dropped a broker that had gone.
}

// checkAddresses checks that an answer has only the addresses of brokers.
func (p *directoryTruth) checkAddresses(d *directory, names []string, e *history.Event) {
	for _, name := range names {
		if !d.strange && !isBrokerName(name) {
			d.strange = true
			p.add(newViolation(e, causeUnknownListed, "%s listed %.100s at %s, which is not the address of any broker", d.name, name, p.run.at(e.T)))
		}
	}
}

// bound returns how long a directory may list a broker that is down, or 0 if it promises no
// limit or the broker is not down.
func (a answer) bound() int64 {
	switch a.about.state {
	case brokerExited:
		return a.from.exited
	case brokerUnpowered, brokerFrozen:
		return a.from.silent
	}
	return 0
}

// isStale reports whether the broker has been down for too long to be in the answer. A
// directory that was disturbed, or may have received delayed packets, starts to count anew.
func (p *directoryTruth) isStale(a answer) bool {
	if a.bound() == 0 || a.asked < a.about.changedAt+a.bound() {
		return false
	}
	about, directory, of := p.run.brokers.of(a.about.name), p.run.onBrokers.of(p.run.brokers.of(a.from.name)), stalled
	if isBrokerName(a.from.name) {
		of = anyDisruption
	}
	all := p.run.onBrokers.of(anyBroker)
	from := max(a.about.changedAt, p.run.onBrokers.lastEnd(about, networkFault), directory.lastEnd(of), all.lastEnd(of))
	excuses := func(t int64, more excuseCause) excuseCause {
		return p.run.onBrokers.since(about, t, networkFault) | directory.since(t, of|more) | all.since(t, of)
	}
	if excuses(math.MaxInt64, 0) == 0 && p.run.passed(deadline{from: from, allowed: a.bound(), on: directory}, a.asked+1) {
		return true
	}
	a.excuse(&p.findings, excuses(a.about.changedAt, cpuStarved).when(a.listed))
	return false
}

func (p *directoryTruth) reportStale(a answer) {
	what := "down"
	if a.about.state == brokerFrozen {
		what = "frozen"
	}
	p.add(Violation{
		T: p.run.now, Code: causeDeadListed,
		Detail: fmt.Sprintf("%s has been %s since %s, but %s still listed it at %s; it promises to stop within %s",
			a.about.name, what, p.run.at(a.about.changedAt), a.from.name, p.run.at(p.run.now), duration(a.bound())),
	})
}

func (p *directoryTruth) reportDropped(a answer) {
	p.add(Violation{
		T: p.run.now, Code: causeLiveDropped,
		Detail: fmt.Sprintf("%s listed %s at %s, but not from %s to %s, and no fault explains it", a.from.name, a.about.name, p.run.at(a.listedAt), p.run.at(a.wrongSince), p.run.at(p.run.now)),
	})
}

func (p *directoryTruth) result(all []*directory) rawResult {
	j := rawResult{findings: p.clone(), checked: p.listings + p.departures, bounds: Bounds{}, exposure: counts{"listings-checked": p.listings, "departures-checked": p.departures}}
	for _, d := range all {
		j.bounds[boundExited], j.bounds[boundSilent] = max(j.bounds[boundExited], d.exited), max(j.bounds[boundSilent], d.silent)
	}
	switch {
	case len(all) == 0:
		p.run.markUncheckable(&j, noDirectory)
	case p.listings == 0:
		j.missing = []string{"no broker was listed for long enough without a fault"}
	case p.departures == 0:
		j.missing = []string{"no broker was down for long enough to leave a directory"}
	}
	return j
}
