package driver

import (
	"cmp"

	"pestle/checker"
	"pestle/history"
)

// This file picks up the violations of a run with standard faults while it is in progress.

// Finding is the first example of one cause of violations. A Finding never changes.
type Finding struct {
	Property    string
	Fingerprint string
	Text        string   // a clause that says what happened
	Trial       string   // the name of the standard fault that caused it, or ""
	Earlier     *Finding // the run's previous finding, or nil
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

// with returns the latest finding after the new ones of a verdict have been added. f may be nil.
func (f *Finding) with(verdict checker.Verdict) *Finding {
	latest := f
	for _, p := range verdict.Properties {
		for _, v := range p.Violations {
			if fingerprint := v.Identify(p.Slug).Fingerprint; !latest.has(fingerprint) {
				latest = &Finding{Property: p.Slug, Fingerprint: fingerprint, Text: cmp.Or(v.Headline, v.Detail), Trial: v.Trial, Earlier: latest}
			}
		}
	}
	return latest
}

// sink passes an event to Options.Sink. A check of an instance can take a violation back, so it looks
// for findings only at the events between two standard faults.
func (l *runner) sink(e *history.Event) error {
	if err := l.Sink(e); err != nil {
		return err
	}
	if l.Plan.Standard == nil || l.Verdict == nil {
		return nil
	}
	switch e.What {
	case history.NoteAppTrial, history.NoteAppClosed, history.NoteAppDrained, history.PhaseHeal:
		l.found = l.found.with(l.Verdict())
	}
	return nil
}

// hasFailed reports whether a violation is certain. Call it only while no fault is active.
func (l *runner) hasFailed() bool {
	if l.found == nil && l.Plan.Standard != nil && l.Verdict != nil {
		l.found = l.found.with(l.Verdict())
	}
	return l.found != nil
}
