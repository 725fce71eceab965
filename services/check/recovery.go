package check

import (
	"cmp"
	"fmt"
	"strings"

	"pestle/internal/appnote"
	"pestle/internal/finding"
	"pestle/internal/phrase"
)

// This file judges the checks in which the harness waits for an application, or for one instance
// alone, to work again after a fault. They belong to the property application-progress.

// recoveryChecks holds the results of the checks so far.
type recoveryChecks struct {
	check      recoveryCheck // The latest check.
	recoveries int64
	stalls     []stall
	unproven   []stall          // The checks that have failed without proving anything.
	exits      []exit           // The exits since an input last had its first effect.
	workedAt   map[string]int64 // By instance, when it last started or handled an input.
}

// stall is a time at which the application, or one instance, did not work.
type stall struct {
	finding.Violation
	workedAt  int64 // Faults before this time are not to blame.
	unfaulted bool  // The trouble had begun before the trial's fault.
}

// exit is an exit of a process that no fault has caused.
type exit struct {
	appnote.Exited
	at int64
}

// recoveryCheck is the evidence of one check.
type recoveryCheck struct {
	began       int64
	first       *input // The first new input that was acked; nil if none was.
	deliveredAt int64  // When one of Pestle's own consumers first received a new input; 0 if none did.
	readAt      int64  // When the latest reading of the effects began.
	blamed      bool   // The check has added a violation.
}

// FailedStarts is the number of exits from which a process counts as being in a crash loop.
const FailedStarts = 3

func (c *recoveryCheck) acked(in *input) {
	if c.first == nil && in.sentAt >= c.began {
		c.first = in
	}
}

func (c *recoveryCheck) delivered(in *input, at int64) {
	if in.sentAt >= c.began {
		c.deliveredAt = cmp.Or(c.deliveredAt, at)
	}
}

func (p *applicationProgress) note(a *application, at int64, note appnote.Note) {
	switch n := note.(type) {
	case appnote.Checked:
		p.check = recoveryCheck{began: at, readAt: p.check.readAt}
	case appnote.Exited:
		p.exits = append(p.exits, exit{n, at})
	case appnote.Started:
		p.workedAt[n.Instance] = at
	case appnote.Handled:
		p.workedAt[n.Instance] = at
	case appnote.Recovered:
		p.workedAt[n.Instance] = at
		p.recoveries++
	case appnote.Stalled:
		s := p.describeStall(a, at, n)
		if why := p.whyBlameless(a); why != "" {
			s.Detail = fmt.Sprintf("%s had not recovered by %s, but %s", cmp.Or(n.Instance, "the application"), p.run.At(at), why)
			p.unproven = append(p.unproven, s)
		} else {
			p.stalls = append(p.stalls, s)
			p.check.blamed = true
		}
	case appnote.Hung:
		p.stalls = append(p.stalls, p.describeHang(a, at, n))
		p.check.blamed = false
	case appnote.Dependent:
		if p.check.blamed {
			p.stalls, p.check.blamed = p.stalls[:len(p.stalls)-1], false
		}
	}
}

// whyBlameless returns a clause that says why a check without a recovery proves nothing, or "".
func (p *applicationProgress) whyBlameless(a *application) string {
	c := &p.check
	d := p.run.Timeout(c.began)
	unstarved := d
	unstarved.Allowed = min(d.Allowed, appnote.EnoughCPU)
	now := p.run.State().Now
	looping := p.crashLoop(c.began, now)
	storeLoops := len(looping) > 0 && strings.Contains(a.trials.at(now).name, "/"+looping[0].Instance+"/")
	switch {
	case storeLoops: // It refuses its own data.
		return ""
	case p.run.cfg.HasConsumers && (c.deliveredAt == 0 || c.deliveredAt > d.plain()):
		return "the brokers did not serve Pestle's own clients either"
	case len(looping) > 0:
		return ""
	case c.readAt < d.plain():
		return "its effects could not be read"
	case a.lastEffectAt > now-d.Allowed/4:
		return "it was still working on older inputs"
	case !p.run.Passed(unstarved, c.readAt):
		return "it was waiting for CPU; use a less loaded machine"
	}
	return ""
}

// crashLoop returns the exits in a period of the process that has had most, if they make a crash loop.
func (p *applicationProgress) crashLoop(from, to int64) (most []exit) {
	byProcess := map[string][]exit{}
	for _, x := range p.exits {
		if x.at < from || x.at > to {
			continue
		}
		byProcess[x.Instance] = append(byProcess[x.Instance], x)
		if own := byProcess[x.Instance]; len(own) >= max(FailedStarts, len(most)) {
			most = own
		}
	}
	return most
}

// IsCrashLoop reports whether a violation is about a process that keeps exiting.
func IsCrashLoop(v finding.Violation) bool { return strings.Contains(v.Headline, inCrashLoop) }

// inCrashLoop is a part of the headline of each violation about a crash loop.
const inCrashLoop = " is in a crash loop"

// asCrashLoop returns a violation reworded as the crash loop with the given exits, if there are any.
func (p *applicationProgress) asCrashLoop(v finding.Violation, exits []exit, after string) finding.Violation {
	if len(exits) == 0 {
		return v
	}
	last := exits[len(exits)-1]
	v.Headline = "the process " + last.Instance + inCrashLoop + after
	v.Detail = fmt.Sprintf("%s exited %d times from %s to %s, and no new input had an effect; its last exit: %s", last.Instance, len(exits), p.run.At(exits[0].at), p.run.At(last.at), last.How)
	return v
}

func (p *applicationProgress) describeStall(a *application, at int64, n appnote.Stalled) stall {
	t := a.trials.at(at)
	s := stall{Violation: p.stallViolation(a, at, n), workedAt: at}
	if n.Instance != "" {
		s.workedAt = p.workedAt[n.Instance]
	}
	exits := p.crashLoop(p.check.began, at)
	s.unfaulted = len(exits) > 0 && len(p.crashLoop(0, t.began)) > 0
	if s.unfaulted || t.what == "" {
		s.Violation = p.asCrashLoop(s.Violation, exits, "")
	} else {
		s.Violation = p.asCrashLoop(s.Violation, exits, " after "+t.what)
	}
	return s
}

func (p *applicationProgress) describeHang(a *application, at int64, n appnote.Hung) stall {
	t := a.trials.at(at)
	v := finding.Violation{ID: n.Input, T: at, Code: CauseHung, Trial: t.name, Headline: "the application hangs after " + cmp.Or(t.what, "a connection goes silent")}
	v.Detail = fmt.Sprintf("%s did not work for the %s in which the connection was silent, and went on when it was reset", cmp.Or(n.Instance, "the application"), phrase.Duration(n.For))
	if n.OnlyInput {
		v.Headline = "input " + n.Input + " hangs after " + cmp.Or(t.what, "a connection goes silent")
		v.Detail = fmt.Sprintf("%s had no effect in the %s in which the connection was silent, although later inputs had theirs; it was finished when the connection was reset", n.Input, phrase.Duration(n.For))
	}
	if t.class == appnote.Crash {
		v.Code = CauseNeedsInputs
		v.Headline = "work stays undone until further inputs come, after " + t.what
		v.Detail = fmt.Sprintf("%s had no effect in the %s without a new input, and had one when new inputs came", n.Input, phrase.Duration(n.For))
	}
	if t.class == appnote.BadInput {
		v.Code = CauseStoppedWorking
		v.Detail = "the application exited again and again in the " + phrase.Duration(n.For) + " after " + t.what
		v = p.asCrashLoop(v, p.crashLoop(t.began, at), " after "+t.what)
	}
	return stall{Violation: v, workedAt: at}
}

func (p *applicationProgress) stallViolation(a *application, at int64, n appnote.Stalled) finding.Violation {
	t := a.trials.at(at)
	after, waited := cmp.Or(t.what, "an outage"), phrase.Duration(at-p.check.began)
	v := finding.Violation{T: at, Code: CauseStoppedWorking, Trial: t.name, Headline: "the application stops working after " + after}
	if p.check.first != nil {
		v.ID = p.check.first.id
	}
	switch {
	case len(p.crashLoop(p.check.began, at)) > 0:
	case n.Instance != "":
		v.Code, v.Headline = CauseInstanceStopped, "instance "+n.Instance+" stops working after "+after
		v.Detail = fmt.Sprintf("%s handled no input in the %s until %s, while the other instances were stopped", n.Instance, waited, p.run.At(at))
	case v.ID == "":
		v.Detail = fmt.Sprintf("no input was accepted in the %s until %s, although no fault was active; the last answer was: %.200s", waited, p.run.At(at), cmp.Or(a.refusal, "none"))
		v.Headline = "no input is accepted after " + after
	default:
		v.Detail = fmt.Sprintf("no new input had an effect in the %s until %s, although no fault was active; the last effect was at %s", waited, p.run.At(at), p.run.At(a.lastEffectAt))
	}
	return v
}
