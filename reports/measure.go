package reports

import (
	"fmt"
	"slices"

	"pestle/checker"
	"pestle/internal/format"
	"pestle/internal/worlds"
	"pestle/reports/figures"
	"pestle/scenarios"
)

// This file connects a run with its figures.

func newMeter(plan scenarios.Plan) *figures.Meter {
	config := figures.Config{Brokers: plan.Target.Size(), Tries: plan.Workload.Tries, Recovery: plan.Phases.Recovery, Intervals: map[string]int64{}, MsgTimeout: plan.Workload.MsgTimeout, SetsRate: plan.SetsRate()}
	for _, c := range plan.Workload.Consumers {
		config.Consumers = append(config.Consumers, figures.Consumer{Name: c.Name, Channel: c.Channel, InFlight: c.InFlight})
	}
	for _, p := range plan.Workload.Producers {
		if !p.OnRequest {
			config.Intervals[p.Name] = p.Interval
		}
	}
	return figures.NewMeter(config)
}

// Measure adds to the run what a tally of its whole history shows. The run must have its world.
func (r *Run) Measure(t *Tally, verdict checker.Verdict) {
	r.Origin, r.Starved, r.Episodes = t.Origin, t.starved, t.Episodes()
	measured, effective := t.meter.Result()
	measured.Acked = t.Totals.Acked
	measured.Lost, measured.LostMore = countLost(verdict)
	r.Figures, r.Outages, r.Failovers = &measured, nil, nil
	for _, f := range effective {
		if f.Outage.Producer != "" {
			r.Outages = append(r.Outages, f.Outage)
		}
		// Where a kill takes effect later than the history says, the first ack may come from the old leader.
		if t.leaderKills[f.Ref] && worlds.Has(r.World, worlds.PromptKills) {
			r.Failovers = append(r.Failovers, Failover{Fault: f.Ref, Process: f.Target, FirstAck: f.FirstAck})
		}
	}
}

// countLost returns the number of acknowledged messages that were lost, and whether there may be more. A
// message is one violation for each channel that misses it. What a vanished topic or channel held is not known.
func countLost(verdict checker.Verdict) (lost int64, more bool) {
	ids := map[string]bool{}
	for _, p := range verdict.Properties {
		if p.Slug != checker.NoDataLoss {
			continue
		}
		known := slices.Concat(p.Violations, p.Unlisted)
		for _, v := range known {
			if v.ID != "" && v.Code != checker.CauseBatchTorn && v.Code != checker.CauseMissingOnReplica {
				ids[v.ID] = true
			}
		}
		more = p.Total > int64(len(known)) || p.Status == checker.Inconclusive || slices.ContainsFunc(known, checker.Violation.Vanished)
	}
	return int64(len(ids)), more
}

// StallWarnings returns a warning if a producer waited for longer than the scenario's recovery bound, in
// ns, although the brokers could have served it.
func (r Run) StallWarnings(bound int64) []string {
	f := r.shownFigures()
	if f == nil || f.Recovery == nil || bound <= 0 || f.Recovery.Counted <= bound {
		return nil
	}
	o := f.Recovery
	return []string{fmt.Sprintf("Nothing that %s sent was acknowledged for %s while enough brokers were up, after fault %d (%s of %s). The recovery bound is %s.",
		o.Producer, format.Span(o.Counted), o.Fault, o.Kind, o.Target, format.Span(bound))}
}

// shownFigures returns nil if the figures say nothing about what was tested: Pestle's own sends only
// drive a service or a sweep.
func (r Run) shownFigures() *figures.Figures {
	if r.Figures == nil || r.Figures.Sending == 0 && r.Figures.Latency.Messages == 0 || r.serviceState().IsUsers || r.FileTrial != nil {
		return nil
	}
	return r.Figures
}

// figures returns the summary's lines about what the clients went through.
func (s *summary) figures() (text string) {
	if f := s.run.shownFigures(); f != nil {
		for _, line := range f.Lines() {
			text += labelled(line.Name, line.Value)
		}
	}
	return text
}
