package checker

import (
	"cmp"
	"fmt"
	"slices"

	"pestle/internal/appnote"
)

// ApplicationProgress is the name (slug) of the property application-progress.
const ApplicationProgress = "application-progress"

const (
	causeNoEffectInWindow = "no-effect-in-quiet-window"
	causeStoppedWorking   = "application-stopped-working"
	causeInstanceStopped  = "instance-stopped-working"
	causeHung             = "waits-on-silent-connection"
	causeNeedsInputs      = "waits-for-further-inputs"
)

func declareApplicationProgress() declaration {
	return declaration{
		Entry: Entry{
			Slug: ApplicationProgress, Class: Liveness,
			Statement:  "once faults have stopped, an application with waiting inputs has a new effect within the recovery bound, and each instance works again without a restart",
			Needs:      "the application must have an effect after a fault, in a quiet window (fault-free period) or in a check of its recovery",
			Exemptions: "application.promises can allow a stall for a class of faults; the bound grows by twice the time that the application took to its first effect if an instance was just restarted, and by the time for which an instance waited for CPU",
			Headline:   "The application stopped working although no fault was active",
		},
		causes: []Cause{
			{ApplicationProgress, causeNoEffectInWindow, "7fb4797b", nil, "no new effect within the recovery bound while no fault was active"},
			{ApplicationProgress, causeStoppedWorking, "f0cc505b", nil, "application had no more effects although inputs were waiting"},
			{ApplicationProgress, causeInstanceStopped, "be0517d9", nil, "one instance stopped working while others went on"},
			{ApplicationProgress, causeHung, "61f1bb4d", nil, "application waited on a silent connection until it was reset"},
			{ApplicationProgress, causeNeedsInputs, "ac089c85", nil, "application took up interrupted work only when further inputs came"},
		},
		counters: []Counter{
			{ApplicationProgress, "quiet-windows", "", "quiet windows with effects after a fault", "quiet window with effects after a fault"},
			{ApplicationProgress, "recoveries", "", "recoveries from a fault", "recovery from a fault"},
		},
	}
}

// applicationProgress checks that the application keeps working.
//
// In a quiet window, the first ack after the latest new effect starts a deadline for the next
// one. Only a reading of the effects that began after the deadline proves a violation, so a
// store that cannot be read fails nothing. A window has at most one violation.
//
// After the drain, the application has stopped working if its newest inputs have had no effect for
// long. The harness also checks each instance after outages; see application_recovery.go.
type applicationProgress struct {
	run *run
	findings
	owed            *input // The input whose ack started the deadline; nil if no effect is owed.
	counted, closed int64  // Start of the latest window that was counted as evidence, and that was closed early.
	windows         int64
	recoveryChecks
}

func (p *applicationProgress) acked(in *input) {
	p.check.acked(in)
	if !in.hasEffects() && (p.owed == nil || !p.run.quiet.contains(p.owed.ackedAt)) {
		p.owed = in
	}
}

// closeWindow ends the checks in the current window, after a violation or a fault on an instance.
func (p *applicationProgress) closeWindow() { p.closed = p.run.quiet.start }

// found records the first effect of an input.
func (p *applicationProgress) found() {
	p.owed = nil
	p.exits = nil
	if p.run.quiet.open && p.run.faults.effective > 0 && p.counted != p.run.quiet.start {
		p.counted = p.run.quiet.start
		p.windows++
	}
}

// effectBy returns the deadline for an effect. The time for which the brokers were excused
// does not count.
func (p *applicationProgress) effectBy(a *application, from int64) deadline {
	due, _ := p.run.due(p.run.progressBy(from))
	d := deadline{from: from, allowed: p.run.cfg.Recovery, slack: due - from - p.run.cfg.Recovery, on: &a.scope}
	if allowance := restartAllowance(a.startup); a.restarted > 0 && a.restarted+allowance > from {
		d.slack += allowance
	}
	return d
}

// read checks the deadline after a reading of the effects that began at the given time.
func (p *applicationProgress) read(a *application, began int64) {
	p.check.readAt = began
	in := p.owed
	if in == nil || a.effects == 0 || !p.run.quiet.contains(in.ackedAt) || p.closed == p.run.quiet.start {
		return
	}
	if d := p.effectBy(a, in.ackedAt); p.run.passed(d, began) {
		p.closeWindow()
		exits := p.crashLoop(p.run.quiet.start, began)
		p.run.metAt(&p.findings, d, began, func(due int64) Violation {
			v := Violation{
				ID: in.id, T: due, Code: causeNoEffectInWindow,
				Detail: fmt.Sprintf("%s was acked at %s, in a quiet window, but the application had no new effect by %s", in.id, p.run.at(in.ackedAt), p.run.at(due)),
			}
			return p.asCrashLoop(v, exits, "")
		})
	}
}

func (p *applicationProgress) result(a *application) rawResult {
	j := rawResult{findings: p.run.conclude(&p.findings), exposure: counts{"quiet-windows": p.windows, "recoveries": p.recoveries}, checked: p.windows + p.recoveries}
	var stalls []stall
	for _, v := range slices.Concat(j.findings.list, j.findings.unlisted) {
		stalls = append(stalls, stall{Violation: v, workedAt: v.T})
	}
	j.findings.list = nil
	j.findings.unlisted = nil
	j.findings.total = 0
	suspects := p.run.lineup(a)
	for _, s := range slices.Concat(stalls, p.stalls, p.finalStall(a)) {
		a.weigh(&j, a.promises.blame(appnote.Recovery, suspects.ofStall(s)), s.Violation)
	}
	for _, s := range p.unproven {
		b := a.promises.blame(appnote.Recovery, suspects.ofStall(s))
		j.suspect(b, s.Detail)
		if !j.findings.excuse(notPromised.when(!b.promised)) {
			j.findings.doubt = cmp.Or(j.findings.doubt, s.Detail)
		}
	}
	if a.declared {
		j.bounds = Bounds{boundRecovery: p.run.cfg.Recovery, boundSlowStart: restartAllowance(a.startup)}
	}
	if p.windows+p.recoveries == 0 && len(p.stalls) == 0 {
		j.missing = append(j.missing, "the application had no effect in a quiet window (fault-free period) after a fault; make phases.quiet.for longer than it needs to recover")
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
	exits := p.crashLoop(p.run.faults.lastEnded, a.finalAt)
	d := p.effectBy(a, max(in.ackedAt, a.lastEffectAt))
	if len(exits) > 0 { // Each life may repeat old effects.
		d = p.effectBy(a, max(in.ackedAt, a.lastNewAt))
	}
	d.allowed += p.run.cfg.MsgTimeout
	if !p.run.passed(d, a.finalAt) {
		return nil
	}
	v := Violation{
		ID: in.id, T: a.finalAt, Code: causeStoppedWorking,
		Detail: fmt.Sprintf("the application's last effect was at %s; at %s its newest inputs, such as %s, still had none", p.run.at(a.lastEffectAt), p.run.at(a.finalAt), in.id),
	}
	return []stall{{Violation: p.asCrashLoop(v, exits, ""), workedAt: v.T}}
}
