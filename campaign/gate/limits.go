package gate

import (
	"fmt"

	"pestle/campaign/result"
	"pestle/internal/format"
	"pestle/reports"
	"pestle/reports/figures"
)

// This file checks a policy's recovery and latency.

// timing is the longest duration that some runs measured. Its text is "" if they measured none.
type timing struct {
	took          int64 // in ns
	text, command string
}

func (m timing) orLonger(other timing) timing {
	if other.text != "" && (m.text == "" || other.took > m.took) {
		return other
	}
	return m
}

func recoveryTiming(e result.Evidence) timing {
	r := e.Recovery
	if r == nil {
		return timing{}
	}
	text := fmt.Sprintf("%s waited %s for an acknowledgement after the fault %s", r.Producer, format.Span(r.Took), r.Kind)
	if whole := format.Span(r.Wait); r.Wait > r.Took && whole != format.Span(r.Took) {
		text += ", or " + whole + " with the time in which nobody could have served it"
	}
	return timing{r.Took, text, r.Command}
}

func latencyTiming(e result.Evidence) timing {
	l := e.Latency
	if l == nil {
		return timing{}
	}
	text := "the p99 latency under faults was " + format.Span(l.P99)
	if l.P99 == figures.GivenUp {
		text = fmt.Sprintf("the p99 latency under faults exceeds any limit, because %s of %s were given up after the tries of workload.send", format.Number(l.GivenUp), format.Counted(l.Messages, "message"))
	}
	if l.Slowest > 0 {
		text += "; the slowest acknowledgement took " + format.Span(l.Slowest) + " in all"
	}
	return timing{l.P99, text, l.Command}
}

func (g *evaluator) checkLimits(t Target, of []part) {
	if t.Recovery > 0 {
		g.checkLimit(ruleRecovery, t, t.Recovery, of, recoveryTiming)
	}
	if t.Latency > 0 {
		g.checkLimit(ruleLatency, t, t.Latency, of, latencyTiming)
	}
}

// checkLimit compares the longest duration of the conclusive runs with a limit. An
// inconclusive run that exceeded the limit proves nothing, but it leaves the question open:
// the slowness may be what made the run inconclusive.
func (g *evaluator) checkLimit(rule string, t Target, limit int64, of []part, timingOf func(result.Evidence) timing) {
	var conclusive, all timing
	var outdated []string
	for _, s := range of {
		if s.PredatesFigures() {
			outdated = append(outdated, s.in.Dir)
			continue
		}
		conclusive = conclusive.orLonger(timingOf(s.evidence))
		all = all.orLonger(timingOf(result.Evidence{Recovery: s.Recovery, Latency: s.Latency}))
	}
	subject := t.Kind + " " + rule
	switch {
	case outdated != nil && conclusive.took <= limit:
		g.addResult(rule, reports.Inconclusive, t.At, subject, "run the campaign again in a new directory, or remove "+rule+" from the policy",
			"%s was run by an older release, which did not record this measurement", outdated[0])
	case all.text == "":
		g.addResult(ruleEvaluated, reports.Failed, t.At, subject, "run a scenario with faults", "not measured: no message met a fault while the brokers could have served it")
	case conclusive.took <= limit && all.took > limit:
		g.addResult(rule, reports.Inconclusive, t.At, subject, all.command, "in an inconclusive run, %s (limit %s)", all.text, format.Span(limit))
	case conclusive.text == "":
		g.addResult(rule, reports.Inconclusive, t.At, subject, all.command, "measured only in inconclusive runs")
	default:
		g.check(conclusive.took <= limit, rule, reports.Failed, t.At, subject, conclusive.command, "%s (limit %s)", conclusive.text, format.Span(limit))
	}
}

// isLimit reports whether a check has a figure that a reader wants to see even if it passed.
func (r Result) isLimit() bool { return r.Rule == ruleRecovery || r.Rule == ruleLatency }
