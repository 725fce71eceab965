package driver

import (
	"cmp"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/format"
	"pestle/run"
	"pestle/services/app"
)

// This file picks up the violations and suspicions of a run while it is in progress.

// Finding is the first example of one cause of violations. A Finding never changes.
type Finding struct {
	Property    string
	Fingerprint string
	Text        string   // a clause that says what happened
	Trial       string   // the name of the standard fault that caused it, or ""
	OfBrokers   bool     // the run has no standard faults, and this is the first violation of its property
	Earlier     *Finding // the run's previous finding, or nil
}

// Brief returns the property and the text on one line of limited length. The text may quote a log.
func (f *Finding) Brief() string {
	const longest = 240
	text := []rune(format.Printable(strings.Join(strings.Fields(f.Text), " ")))
	if len(text) > longest {
		text = append(text[:longest], '…')
	}
	return f.Property + ": " + string(text)
}

// has reports whether f or an earlier finding has a fingerprint. f may be nil.
func (f *Finding) has(fingerprint string) bool {
	return f != nil && (f.Fingerprint == fingerprint || f.Earlier.has(fingerprint))
}

// firstProperty returns the property of the earliest finding, or "" if f is nil.
func (f *Finding) firstProperty() string {
	if f == nil {
		return ""
	}
	return cmp.Or(f.Earlier.firstProperty(), f.Property)
}

// with returns the latest finding after the new ones of some properties have been added. f may be nil.
func (f *Finding) with(properties []checker.Property) *Finding {
	latest := f
	for _, p := range properties {
		for _, v := range p.Violations {
			if fingerprint := v.Identify(p.Slug).Fingerprint; !latest.has(fingerprint) {
				latest = &Finding{Property: p.Slug, Fingerprint: fingerprint, Text: cmp.Or(v.Headline, v.Detail), Trial: v.Trial, Earlier: latest}
			}
		}
	}
	return latest
}

// withSuspicions is like with, for the first suspicion about each promise and class of faults. A class that
// has broken the promise gets none, because its further trials do not wait in full.
func (f *Finding) withSuspicions(verdict checker.Verdict) *Finding {
	latest := f
	for _, u := range verdict.Undecided {
		key := u.Promise + "@" + u.Class
		if u.Promised && !latest.has(key) && !u.IsMoot(verdict.Classes) {
			latest = &Finding{Fingerprint: key, Text: u.Text, Trial: u.Trial, Earlier: latest}
		}
	}
	return latest
}

// pickUpCertain adds the first violation of each property, in a run without standard faults. The summary
// follows the last phase at once.
func (l *runner) pickUpCertain() {
	if l.Certain == nil || l.Plan.Demands().ChoosesFaults || l.verifying {
		return
	}
	for _, p := range l.Certain() {
		if p.Violations[0].Code == checker.CauseMessageStranded && !l.found.has(p.Slug) {
			l.enqueue(run.Event{Kind: run.Stranded})
		}
		if !l.found.has(p.Slug) { // its cause may still change, from a late broker to an absent one
			l.found = &Finding{Property: p.Slug, Fingerprint: p.Slug, Text: p.Violations[0].Detail, OfBrokers: true, Earlier: l.found}
		}
	}
}

// sink passes an event to Options.Sink, and picks up what the test of a service has made final.
func (l *runner) sink(e *history.Event) error {
	if l.twin.pending {
		l.twin.early = append(l.twin.early, *e)
	}
	if err := l.Sink(e); err != nil || l.Verdict == nil {
		return err
	}
	switch l.app.CheckpointAt(e) {
	case app.StallsFinal:
		l.pickUpStalls()
	case app.ViolationsFinal:
		l.found = l.found.with(l.Verdict().Properties)
	case app.SuspicionsDue:
		verdict := l.Verdict()
		l.found = l.found.with(verdict.Properties)
		l.suspected = l.suspected.withSuspicions(verdict)
	}
	return nil
}

func (l *runner) pickUpStalls() {
	isOther := func(p checker.Property) bool { return p.Slug != checker.ApplicationProgress }
	l.found = l.found.with(slices.DeleteFunc(l.Verdict().Properties, isOther))
}

// hasFailed reports whether a violation of the standard faults is certain. Call it only while no fault is active.
func (l *runner) hasFailed() bool {
	if !l.Plan.Demands().ChoosesFaults {
		return false
	}
	if l.found == nil && l.Verdict != nil {
		l.found = l.found.with(l.Verdict().Properties)
	}
	return l.found != nil
}
