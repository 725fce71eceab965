package checker

import (
	"cmp"
	"fmt"
	"strings"

	"pestle/internal/appnote"
)

// This file judges the checks in which the harness waits for an application, or for one instance
// alone, to work again after a fault. They belong to the property application-progress.

// recoveryChecks holds the results of the checks so far.
type recoveryChecks struct {
	check      recoveryCheck // The latest check.
	recoveries int64
	stalls     []Violation
}

// recoveryCheck is the evidence of one check.
type recoveryCheck struct {
	began       int64
	first       *input // The first new input that was acked; nil if none was.
	deliveredAt int64  // When one of Pestle's own consumers first received a new input; 0 if none did.
	readAt      int64  // When the latest reading of the effects began.
	blamed      bool   // The check has added a violation.

	exits    int // Exits of the process that the trial has hit.
	lastExit string
}

// failedStarts is the number of exits from which a process counts as unable to start.
const failedStarts = 3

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
		p.check = recoveryCheck{began: at}
	case appnote.Exited:
		if strings.Contains(a.trials.at(at).name, "/"+n.Instance+"/") {
			p.check.exits++
			p.check.lastExit = n.Instance + ": " + n.How
		}
	case appnote.Recovered:
		p.recoveries++
	case appnote.Stalled:
		if why := p.whyBlameless(a); why != "" {
			p.doubt = cmp.Or(p.doubt, fmt.Sprintf("%s had not recovered by %s, but %s", cmp.Or(n.Instance, "the application"), p.at(at), why))
		} else {
			p.stalls = append(p.stalls, p.describeStall(a, at, n))
			p.check.blamed = true
		}
	case appnote.Dependent:
		if p.check.blamed {
			p.stalls, p.check.blamed = p.stalls[:len(p.stalls)-1], false
		}
	}
}

// whyBlameless returns a clause that says why a check without a recovery proves nothing, or "".
func (p *applicationProgress) whyBlameless(a *application) string {
	c := &p.check
	d := p.timeout(c.began, &a.scope)
	switch {
	case c.exits >= failedStarts: // A store refuses its own data.
		return ""
	case len(p.cfg.Streams) > 0 && (c.deliveredAt == 0 || c.deliveredAt > d.plain()):
		return "the brokers did not serve Pestle's own clients either"
	case c.readAt < d.plain():
		return "its effects could not be read"
	case a.lastEffectAt > p.now-d.allowed/4:
		return "it was still working on older inputs"
	case !p.passed(d, c.readAt):
		return "it was waiting for CPU; use a less loaded machine"
	}
	return ""
}

func (p *applicationProgress) describeStall(a *application, at int64, n appnote.Stalled) Violation {
	t := a.trials.at(at)
	after, waited := cmp.Or(t.what, "an outage"), duration(at-p.check.began)
	v := Violation{T: at, Code: causeStoppedWorking, Trial: t.name, Headline: "the application stops working after " + after}
	if p.check.first != nil {
		v.ID = p.check.first.id
	}
	switch {
	case p.check.exits >= failedStarts:
		v.Detail = fmt.Sprintf("the process failed to start %d times in the %s until %s; %s", p.check.exits, waited, p.at(at), p.check.lastExit)
	case n.Instance != "":
		v.Code, v.Headline = causeInstanceStopped, "instance "+n.Instance+" stops working after "+after
		v.Detail = fmt.Sprintf("%s handled no input in the %s until %s, while the other instances were stopped", n.Instance, waited, p.at(at))
	case v.ID == "":
		v.Detail = fmt.Sprintf("no input was accepted in the %s until %s, although no fault was active; the last answer was: %.200s", waited, p.at(at), cmp.Or(a.refusal, "none"))
		v.Headline = "no input is accepted after " + after
	default:
		v.Detail = fmt.Sprintf("no new input had an effect in the %s until %s, although no fault was active; the last effect was at %s", waited, p.at(at), p.at(a.lastEffectAt))
	}
	return v
}
