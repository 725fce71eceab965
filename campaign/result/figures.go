package result

import (
	"fmt"
	"slices"
	"strings"

	"pestle/internal/format"
	"pestle/reports"
	"pestle/reports/figures"
	"pestle/services/check"
)

// This file carries the figures of the runs into a campaign's summary.

// Latency is the latency of one run's messages under faults, as a policy judges it.
type Latency struct {
	Seed     uint64 `json:"seed"`
	P99      int64  `json:"p99"`                // 99th percentile, in ns; 9007199254740991 if that message was given up
	Messages int64  `json:"messages,omitempty"` // number of the messages that count
	GivenUp  int64  `json:"given_up,omitempty"` // number of those that were given up
	Slowest  int64  `json:"slowest,omitempty"`  // the longest whole time of any acknowledged message of the run, in ns
	Command  string `json:"command"`
}

// Recovery is a run's longest counted outage, as a policy judges it. In a campaign whose scenarios have
// no figures, it is the time from the end of a fault to the next acknowledgement.
type Recovery struct {
	Scenario string `json:"scenario"`
	Seed     uint64 `json:"seed"`
	Kind     string `json:"kind"`               // kind of the fault
	Took     int64  `json:"took"`               // the counted wait from the fault's start, in ns
	Wait     int64  `json:"wait,omitempty"`     // the whole wait, in ns
	Producer string `json:"producer,omitempty"` // the producer that waited
	Command  string `json:"command"`
}

// Timing is the worst time that some runs measured in a scope.
type Timing struct {
	figures.Timing
	Command string `json:"command"` // the command that repeats the run
}

// addTimings keeps those timings of a run that are the worst of their kind.
func (s *summary) addTimings(to *Scenario, r *Record) {
	for _, t := range r.Figures.Timings {
		i := slices.IndexFunc(to.Timings, func(o Timing) bool {
			return o.Measure == t.Measure && o.Scope == t.Scope && o.Starved == t.Starved && o.AtMost == t.AtMost
		})
		switch {
		case i < 0:
			to.Timings = append(to.Timings, Timing{t, s.reproduce(r)})
		case t.Took > to.Timings[i].Took:
			to.Timings[i] = Timing{t, s.reproduce(r)}
		}
	}
}

// SetFigures stores a run's figures, which may be nil, and the fields that repeat a part of them.
func (r *Record) SetFigures(f *figures.Figures) {
	r.Figures, r.Recovery = f, nil
	if f == nil {
		return
	}
	r.Acks, r.Latency = f.Acked, f.UnderFaults.P99
	if o := f.Recovery; o != nil {
		r.Recovery = &Slowest{Kind: o.Kind, Took: o.Counted}
	}
}

func (s *summary) recovery(r *Record) *Recovery {
	slowest := &Recovery{Scenario: r.Scenario, Seed: r.Seed, Kind: r.Recovery.Kind, Took: r.Recovery.Took, Command: s.reproduce(r)}
	if r.Figures != nil && r.Figures.Recovery != nil {
		slowest.Wait, slowest.Producer = r.Figures.Recovery.Wait, r.Figures.Recovery.Producer
	}
	return slowest
}

func (s *summary) latency(r *Record) *Latency {
	l := &Latency{Seed: r.Seed, P99: r.Latency, Command: s.reproduce(r)}
	if f := r.Figures; f != nil {
		l.Messages, l.GivenUp, l.Slowest = f.UnderFaults.Messages, f.UnderFaults.GivenUp, f.Latency.Slowest
	}
	return l
}

// addFigures gives each scenario the sum of its runs' figures, and the runs that a policy's limits meet first.
func (s *summary) addFigures(list []Scenario) {
	measured := make([][]figures.Figures, len(list))
	for _, r := range s.records {
		i := s.index[r.Scenario]
		scenario := &list[i]
		if slow := scenario.Recovery; r.Recovery != nil && (slow == nil || r.Recovery.Took > slow.Took) {
			scenario.Recovery = s.recovery(r)
		}
		if slow := scenario.Latency; r.Latency > 0 && (slow == nil || r.Latency > slow.P99) {
			scenario.Latency = s.latency(r)
		}
		if r.Figures != nil {
			measured[i] = append(measured[i], *r.Figures)
			s.addTimings(scenario, r)
		}
	}
	for i := range list {
		list[i].Figures = figures.Sum(measured[i])
	}
}

// PredatesFigures reports whether release 0.9.0 or an earlier one ran the scenario. Its Recovery and
// Latency then have another meaning, and must not be compared with a limit or with newer ones.
func (s Scenario) PredatesFigures() bool { return s.Figures == nil && s.Runs.withVerdict() > 0 }

// ShownFigures returns the figures for a report, or nil if they say nothing about what was tested:
// Pestle's own sends only drive a service or a sweep.
func (s Scenario) ShownFigures() *figures.Figures {
	isOfService := func(p Property) bool { return check.IsProperty(p.Slug) && p.Applicable() }
	if s.Figures == nil || s.Figures.Latency.Messages == 0 || s.Files != nil || slices.ContainsFunc(s.Properties, isOfService) {
		return nil
	}
	return s.Figures
}

func printFigures(b *strings.Builder, s Scenario) {
	f := s.ShownFigures()
	if f == nil {
		return
	}
	if warning := f.Load.Warning(); warning != "" {
		printLine(b, "warning: "+warning)
	}
	for _, line := range f.Lines() {
		fmt.Fprintf(b, "  %s\n", reports.Wrap(line.Name+": "+format.Printable(line.Value), 4))
	}
}
