package report

import (
	"cmp"
	"strings"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services/check"
)

// This file finds out whether coarse jumps of the clock may have caused a failure. They make short
// timers late, so a program that counts ticks needs more of the run's time than it would in real
// time, and a heartbeat can miss its lease.

const (
	// harmlessCoarseJumps is the number of coarse jumps that cannot explain a missed deadline. The first
	// ones of a wait are the shortest.
	harmlessCoarseJumps = 3
	// harmlessLateJumps is the number of late jumps that take only a small part of a long wait from the service.
	harmlessLateJumps = 100
	// ampleWait gives a store that counts its ticks about as many as the brief wait of an exact repeat would.
	ampleWait = 60 * minute
)

// stretch is a part of a run.
type stretch struct {
	length int64
	late   int // the jumps that made a timer of the service late
}

// wasAmple reports whether a repeat would give the service no more ticks than it has had.
func (s stretch) wasAmple() bool { return s.length >= ampleWait && s.late <= harmlessLateJumps }

func (s stretch) plus(other stretch) stretch {
	return stretch{s.length + other.length, s.late + other.late}
}

// episode is a trial together with the waits and the malformed inputs that follow it.
type episode struct {
	began int64
	stretch
}

// episodeAt returns the stretch of the episode in which something was found.
func (c clockEvidence) episodeAt(t int64) (found stretch) {
	for _, e := range c.episodes {
		if e.began < t {
			found = e.stretch
		}
	}
	return found
}

// clockEvidence is what a run's history says about its jumps and its waits.
type clockEvidence struct {
	clock      appnote.Clock
	clockAt    int64 // the time of that note
	episodes   []episode
	queueEmpty bool // the brokers were known to hold nothing for the service at the end

	trials       map[string]stretch // by name
	coarseBefore map[string]int     // by trial, the number of coarse jumps before it
}

// Jumps collects what a history says about the jumps of its clock. The harness notes the clock just after each trial has
// begun, and just after the drain has.
type Jumps struct {
	clockEvidence
	trial      string        // the latest trial whose fault has taken effect, until the next one begins
	beginning  appnote.Trial // the trial whose note about the clock comes next
	current    stretch       // the trial in progress
	trialEnded bool          // the next note of the clock ends that trial
}

// NewJumps returns the Jumps of an empty history.
func NewJumps() *Jumps {
	return &Jumps{clockEvidence: clockEvidence{episodes: []episode{{}}, trials: map[string]stretch{}, coarseBefore: map[string]int{}}}
}

// Observe takes in the next line of the harness's history.
func (r *Jumps) Observe(e *history.Event) {
	if e.Ev == history.Phase && e.What == history.PhaseDrain {
		r.trialEnded = true
	}
	switch n := e.AppNote().(type) {
	case appnote.TrialBegan:
		r.beginning = n.Trial
		r.trialEnded = true
	case appnote.Struck:
		r.trial = n.Name
	case appnote.Clock:
		r.observeClock(n, e.T)
	case appnote.EffectsFinal:
		r.queueEmpty = n.Backlog == 0 && !n.BacklogUnknown
	}
}

func (r *Jumps) observeClock(n appnote.Clock, at int64) {
	passed := stretch{length: at - cmp.Or(r.clockAt, at), late: n.LateJumps - r.clock.LateJumps}
	r.current = r.current.plus(passed)
	latest := &r.episodes[len(r.episodes)-1]
	latest.stretch = latest.plus(passed)
	if r.beginning.Name != "" && r.beginning.Class != appnote.BadInput {
		r.episodes = append(r.episodes, episode{began: at})
	}
	r.clockAt = at
	r.clock = n
	if r.beginning.Name != "" {
		r.coarseBefore[r.beginning.Name] = n.CoarseJumps
		r.beginning = appnote.Trial{}
	}
	if !r.trialEnded {
		return
	}
	if r.trial != "" {
		r.trials[r.trial] = r.current
	}
	r.trial = ""
	r.trialEnded = false
	r.current = stretch{}
}

// mayExplain reports whether a violation rests on a deadline that coarse jumps may have shortened. That
// can be a deadline of the service's own, such as a lease, if a jump made one of its timers late.
func (c clockEvidence) mayExplain(p Property, v check.Violation) bool {
	trial := c.trials[v.Trial]
	wait := c.episodeAt(v.T)
	// A kill at a step decides the fate of its input before any timer is late.
	isKill := strings.HasPrefix(v.Trial, history.AtStepKill)
	lacksEffect := p.Slug == check.NoLostEffects && v.Code != check.CauseEffectGone && v.Code != check.CauseSetAside
	missing := lacksEffect || p.Slug == check.ApplicationInvariant // which may only lack a late repair
	switch {
	case v.Code == "malformed-input-never-given-up": // it rests on a count
		return false
	case trial.late > 0 && !isKill:
		return true
	case p.IsLiveness:
		return !trial.wasAmple()
	case missing && wait.wasAmple():
		return false
	case missing:
		mayBeQueued := !c.queueEmpty || v.Code == check.CauseStranded
		return mayBeQueued || wait.late > harmlessLateJumps
	}
	return false
}

// OnDeadline returns the trial of the first violation, and reports whether coarse jumps may explain
// every violation.
func (c clockEvidence) OnDeadline(verdict Verdict) (trial string, all bool) {
	for _, p := range verdict.Properties {
		for _, v := range p.Violations {
			if !c.mayExplain(p, v) {
				return "", false
			}
		}
	}
	first := verdict.Main
	return first.Trial, verdict.Failed && c.clock.CoarseJumps-c.coarseBefore[first.Trial] > harmlessCoarseJumps
}
