package gate

import (
	"fmt"
	"slices"

	"pestle/campaign/result"
	"pestle/internal/form"
	"pestle/internal/format"
	"pestle/internal/gap"
	"pestle/reports"
	"pestle/reports/figures"
)

// This file checks a policy's recovery and latency, and the rate at which they were measured.

// Limit is the most that a policy allows for the recovery or the latency in one scope.
type Limit struct {
	At    string
	Rule  string        // recovery or latency
	Scope figures.Scope // "" for a single value
	Most  int64         // in ns
}

func limitKeys() []form.Key {
	limit := func(path, about string) form.Key {
		return form.Key{Path: "targets[]." + path, Shape: form.Duration, Lo: form.Millisecond, Hi: form.Hour, About: about}
	}
	recovery := limit("recovery", "maximum time, in any run, for which one producer has no acknowledgement after the start of a fault; time in which nobody could have served it is left out. A mapping has a limit for each scope, and also limits the wait of a channel")
	latency := limit("latency", "maximum p99 latency, in any run, of the messages that meet a fault, from the time at which a message was due to its acknowledgement; the same time is left out, and a message that was given up exceeds any limit. A mapping has a limit for each scope")
	recovery.OrMap, latency.OrMap = true, true
	return []form.Key{
		recovery,
		limit("recovery.one-broker", "the longest wait of a producer or a channel after faults that hit only one broker"),
		limit("recovery.any", "the longest wait of a producer or a channel after any fault"),
		latency,
		limit("latency.calm", "the p99 of the messages that meet no fault"),
		limit("latency.one-broker", "the p99 of the messages that meet faults on only one broker"),
		limit("latency.any", "the p99 of the messages that meet any fault"),
	}
}

func bindLimits(v form.Values, target string) (limits []Limit) {
	for _, rule := range []string{ruleRecovery, ruleLatency} {
		path := target + "." + rule
		before := len(limits)
		for _, scope := range v.Keys.Children(form.Pattern(path)) {
			if at := path + "." + scope; v.Has(at) {
				limits = append(limits, Limit{At: v.Where[at], Rule: rule, Scope: figures.Scope(scope), Most: v.Number(at)})
			}
		}
		if len(limits) == before && v.Has(path) {
			limits = append(limits, Limit{At: v.Where[target], Rule: rule, Most: v.Number(path)})
		}
	}
	return limits
}

func (l Limit) appliesTo(t result.Timing) bool {
	if isLatency := t.Measure == figures.P99Latency; isLatency != (l.Rule == ruleLatency) {
		return false
	}
	if l.Scope == "" {
		return t.Scope == figures.Any && t.Measure != figures.ChannelWait
	}
	return t.Scope == l.Scope
}

// longest returns the longest of the timings that the limit applies to, or nil.
func (l Limit) longest(timings []result.Timing) (found *result.Timing) {
	for i, t := range timings {
		if l.appliesTo(t) && (found == nil || t.Took > found.Took) {
			found = &timings[i]
		}
	}
	return found
}

// timingsOf returns what some runs measured. Release 0.10.0 recorded only what a single value limits.
func timingsOf(e result.Evidence) (list []result.Timing) {
	if e.Timings != nil {
		return e.Timings
	}
	if r := e.Recovery; r != nil {
		outage := &figures.Outage{Kind: r.Kind, Producer: r.Producer, Wait: r.Wait}
		list = append(list, result.Timing{Timing: figures.Timing{Measure: figures.ProducerWait, Scope: figures.Any, Took: r.Took, Outage: outage}, Command: r.Command})
	}
	if l := e.Latency; l != nil {
		list = append(list, result.Timing{Timing: figures.Timing{Measure: figures.P99Latency, Scope: figures.Any, Took: l.P99, Messages: l.Messages, GivenUp: l.GivenUp}, Command: l.Command})
	}
	return list
}

func describeTiming(t *result.Timing) string {
	if t.Outage != nil {
		return describeWait(t.Took, t.Outage)
	}
	when := map[figures.Scope]string{figures.Calm: "without a fault", figures.OneBroker: "under faults on one broker", figures.Any: "under faults"}[t.Scope]
	if t.Took == figures.GivenUp {
		return fmt.Sprintf("the p99 latency %s exceeds any limit, because %s of %s were given up; see workload.send", when, format.Number(t.GivenUp), format.Counted(t.Messages, "message"))
	}
	return fmt.Sprintf("the p99 latency %s was %s", when, format.Span(t.Took))
}

func describeWait(counted int64, o *figures.Outage) string {
	who, what, leftOut := o.Producer, "for an acknowledgement", "nobody could have served it"
	if o.Channel != "" {
		who, what, leftOut = "the channel "+o.Channel, "for a delivery", "no healthy consumer asked for one"
	}
	text := fmt.Sprintf("%s waited %s %s after the fault %s", who, format.Span(counted), what, o.Kind)
	if o.Episode > 0 {
		text += fmt.Sprint(" of episode ", o.Episode)
	}
	if whole := format.Span(o.Wait); o.Wait > counted && whole != format.Span(counted) {
		text += ", or " + whole + " with the time in which " + leftOut
	}
	return text
}

// checkLimit compares the longest time of the conclusive runs with a limit. A time that exceeds it proves
// nothing if a process lacked CPU or the run was inconclusive, but it leaves the question open.
func (g *evaluator) checkLimit(t Target, l Limit, of []part) {
	var ofConclusive, ofAll []result.Timing
	var outdated []string
	for _, s := range of {
		all := timingsOf(result.Evidence{Recovery: s.Recovery, Latency: s.Latency, Timings: s.Timings})
		lacksScopes := s.Timings == nil && all != nil
		if s.PredatesFigures() || lacksScopes && l.Scope != "" {
			outdated = append(outdated, s.in.Dir)
			continue
		}
		ofConclusive, ofAll = append(ofConclusive, timingsOf(s.evidence)...), append(ofAll, all...)
	}
	worst, conclusive := l.longest(withoutNeedlessBounds(ofAll)), l.longest(withoutNeedlessBounds(slices.Clone(ofConclusive)))
	proven := l.longest(slices.DeleteFunc(slices.Clone(ofConclusive), func(t result.Timing) bool { return t.Starved || t.AtMost }))
	subject, limit := t.Kind+" "+l.Rule, format.Span(l.Most)
	if l.Scope != "" {
		subject += " " + string(l.Scope)
	}
	switch {
	case proven != nil && proven.Took > l.Most:
		g.addResult(l.Rule, reports.Failed, l.At, subject, proven.Command, "%s (limit %s)", describeTiming(proven), limit)
	case outdated != nil:
		g.addResult(l.Rule, reports.Inconclusive, l.At, subject, "run the campaign again in a new directory, or remove "+l.Rule+" from the policy",
			"%s was run by an older release, which did not record this measurement", outdated[0])
	case worst == nil:
		why, next := l.whyUnmeasured()
		g.addResult(ruleEvaluated, reports.Failed, l.At, subject, next, "not measured: %s", why)
	case worst.Took > l.Most && worst.AtMost:
		g.addResult(l.Rule, reports.Inconclusive, l.At, subject, "run a scenario in which one broker fails while a channel's consumers stay up",
			"%s (limit %s), but a fault on one of its consumers may explain that", describeTiming(worst), limit)
	case worst.Took > l.Most && worst.Starved:
		g.addResult(l.Rule, reports.Inconclusive, l.At, subject, "run the campaign in a new directory, on a less loaded machine or with a lower --parallel",
			"%s (limit %s), but a broker or a client lacked CPU for much of that time", describeTiming(worst), limit)
	case worst.Took > l.Most:
		g.addResult(l.Rule, reports.Inconclusive, l.At, subject, worst.Command, "in an inconclusive run, %s (limit %s)", describeTiming(worst), limit)
	case conclusive == nil:
		g.addResult(l.Rule, reports.Inconclusive, l.At, subject, worst.Command, "measured only in inconclusive runs")
	default:
		g.addResult(l.Rule, reports.Passed, l.At, subject, "", "%s (limit %s)", describeTiming(conclusive), limit)
	}
}

// withoutNeedlessBounds removes the upper bounds of a channel's wait, if that wait was also measured exactly.
func withoutNeedlessBounds(timings []result.Timing) []result.Timing {
	isExact := func(t result.Timing) bool {
		return t.Measure == figures.ChannelWait && t.Scope == figures.OneBroker && !t.AtMost
	}
	if !slices.ContainsFunc(timings, isExact) {
		return timings
	}
	return slices.DeleteFunc(timings, func(t result.Timing) bool { return t.AtMost })
}

func (l Limit) whyUnmeasured() (why, next string) {
	switch l.Scope {
	case figures.Calm:
		return "no message was sent while no fault was active", "run a scenario with a longer warm-up, or with quiet windows"
	case figures.OneBroker:
		return "no message met faults that hit only one broker", "run a scenario with such faults, as faults: hazards has"
	}
	return "no message met a fault while the brokers could have served it", "run a scenario with faults"
}

// checkRates reports each scenario whose conclusive runs together fell short of its rate.
func (g *evaluator) checkRates(t Target, of []part) {
	for _, same := range groupParts(of, part.sameAs) {
		var load figures.Load
		for _, s := range same {
			load.Add(s.evidence.Load)
		}
		if load.IsMissed() {
			g.blockUnlessAccepted(t, gap.MissedRate, ruleRate, same[0].label()+" rate", load.Remedy(), format.UpperFirst(load.Shortfall())+".")
		}
	}
}

// isLimit reports whether a check has a figure that a reader wants to see even if it passed.
func (r Result) isLimit() bool { return r.Rule == ruleRecovery || r.Rule == ruleLatency }
