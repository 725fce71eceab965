package check

import (
	"cmp"
	"fmt"
	"slices"

	"pestle/internal/appnote"
	"pestle/internal/finding"
)

// The codes of the causes of application-progress.
const (
	CauseNoEffectInWindow = "no-effect-in-quiet-window"
	CauseStoppedWorking   = "application-stopped-working"
	CauseInstanceStopped  = "instance-stopped-working"
	CauseHung             = "waits-on-silent-connection"
	CauseNeedsInputs      = "waits-for-further-inputs"
	CauseNeverGivenUp     = "malformed-input-never-given-up"
)

// applicationProgress checks that the application keeps working.
//
// In a quiet window, the first ack after the latest new effect starts a deadline for the next
// one. Only a reading of the effects that began after the deadline proves a violation, so a
// store that cannot be read fails nothing. A window has at most one violation.
//
// After the drain, the application has stopped working if its newest inputs have had no effect for
// long. The harness also checks each instance after outages; see recovery.go.
type applicationProgress struct {
	run             *run
	owed            *input // The input whose ack started the deadline; nil if no effect is owed.
	counted, closed int64  // Start of the latest window that was counted as evidence, and that was closed early.
	windows         int64
	attempts        appnote.Attempts // The attempts at the failing input of the latest trial.
	recoveryChecks
}

func (p *applicationProgress) acked(in *input) {
	p.check.acked(in)
	if !in.hasEffects() && (p.owed == nil || !p.run.State().isQuietAt(p.owed.ackedAt)) {
		p.owed = in
	}
}

// closeWindow ends the checks in the current window, after a violation or a fault on an instance.
func (p *applicationProgress) closeWindow() { p.closed = p.run.State().QuietSince }

// found records the first effect of an input.
func (p *applicationProgress) found() {
	p.owed = nil
	p.exits = nil
	if s := p.run.State(); s.Quiet && s.Faulted && p.counted != s.QuietSince {
		p.counted = s.QuietSince
		p.windows++
	}
}

// effectBy returns the deadline for an effect. The time for which the brokers were excused
// does not count.
func (p *applicationProgress) effectBy(a *application, from int64) Deadline {
	d := Deadline{From: from, Allowed: p.run.cfg.Recovery, Slack: p.run.BrokersSlack(from)}
	if allowance := finding.RestartAllowance(a.startup); a.restarted > 0 && a.restarted+allowance > from {
		d.Slack += allowance
	}
	return d
}

// read checks the deadline after a reading of the effects that began at the given time.
func (p *applicationProgress) read(a *application, began int64) {
	p.check.readAt = began
	in := p.owed
	if in == nil || a.effects == 0 || !p.run.State().isQuietAt(in.ackedAt) || p.closed == p.run.State().QuietSince {
		return
	}
	if d := p.effectBy(a, in.ackedAt); p.run.Passed(d, began) {
		p.closeWindow()
		exits := p.crashLoop(p.run.State().QuietSince, began)
		p.run.MetAt(d, began, func(due int64) finding.Violation {
			v := finding.Violation{
				ID: in.id, T: due, Code: CauseNoEffectInWindow,
				Detail: fmt.Sprintf("%s was acked at %s, in a quiet window, but the application had no new effect by %s", in.id, p.run.At(in.ackedAt), p.run.At(due)),
			}
			return p.asCrashLoop(v, exits, "")
		})
	}
}

func (p *applicationProgress) result(a *application) Result {
	j := Result{Exposure: map[string]int64{"quiet-windows": p.windows, "recoveries": p.recoveries}, Checked: p.windows + p.recoveries}
	var stalls []stall
	for _, v := range p.run.Missed() {
		stalls = append(stalls, stall{Violation: v, workedAt: v.T})
	}
	suspects := p.run.lineup(a)
	for _, s := range slices.Concat(stalls, p.stalls, p.finalStall(a)) {
		p.run.weigh(a, &j, a.promises.blame(appnote.Recovery, suspects.ofStall(s)), s.Violation)
	}
	for _, s := range p.unproven {
		b := a.promises.blame(appnote.Recovery, suspects.ofStall(s))
		j.suspect(b, s.Detail)
		if !j.excuse(p.run.unpromised(b)) {
			j.Doubt = cmp.Or(j.Doubt, s.Detail)
		}
	}
	if p.windows+p.recoveries == 0 && len(p.stalls) == 0 {
		j.Missing = append(j.Missing, "the application had no effect in a quiet window (fault-free period) after a fault; make phases.quiet.for longer than it needs to recover")
	}
	return p.run.effectsResult(a, j, "")
}

// finalStall returns the stall at the end of the run, unless there is none or a check has found it.
func (p *applicationProgress) finalStall(a *application) []stall {
	checked := len(p.stalls) > 0 && a.trials.stalled
	if !a.looksStopped() || checked || p.run.cfg.Recovery == 0 {
		return nil
	}
	in := a.newest
	exits := p.crashLoop(p.run.State().LastFaultEnded, a.finalAt)
	d := p.effectBy(a, max(in.ackedAt, a.lastEffectAt))
	if len(exits) > 0 { // Each life may repeat old effects.
		d = p.effectBy(a, max(in.ackedAt, a.lastNewAt))
	}
	d.Allowed += p.run.cfg.MsgTimeout
	if !p.run.Passed(d, a.finalAt) {
		return nil
	}
	v := finding.Violation{
		ID: in.id, T: a.finalAt, Code: CauseStoppedWorking,
		Detail: fmt.Sprintf("the application's last effect was at %s; at %s its newest inputs, such as %s, still had none", p.run.At(a.lastEffectAt), p.run.At(a.finalAt), in.id),
	}
	return []stall{{Violation: p.asCrashLoop(v, exits, ""), workedAt: v.T}}
}

func declareApplicationProgress() Property {
	return Property{
		Slug: ApplicationProgress, IsLiveness: true, ByClass: true,
		Statement:  "once faults have stopped, an application with waiting inputs has a new effect within the recovery bound, each instance works again without a restart, and a malformed input does not come back for ever",
		Needs:      "the application must have an effect after a fault, in a quiet window (fault-free period) or in a check of its recovery",
		Exemptions: "application.promises can allow a stall for a class of faults; the bound grows by twice the time that the application took to its first effect if an instance was just restarted, and by the time for which an instance waited for CPU",
		Headline:   "The application stopped working although no fault was active",
		Causes: []Cause{
			{CauseNoEffectInWindow, "7fb4797b", "no new effect within the recovery bound while no fault was active"},
			{CauseStoppedWorking, "f0cc505b", "application had no more effects although inputs were waiting"},
			{CauseInstanceStopped, "be0517d9", "one instance stopped working while others went on"},
			{CauseHung, "61f1bb4d", "application waited on a silent connection until it was reset"},
			{CauseNeedsInputs, "ac089c85", "application took up interrupted work only when further inputs came"},
			{CauseNeverGivenUp, "f7bf8ceb", "application kept retrying a malformed input without a limit"},
		},
		Counters: []Counter{
			{"quiet-windows", "quiet windows with effects after a fault", "quiet window with effects after a fault"},
			{"recoveries", "recoveries from a fault", "recovery from a fault"},
		},
		result: func(a *application) Result { return a.progress.result(a) },
	}
}
