package result

import (
	"fmt"
	"slices"

	"pestle/checker"
	"pestle/internal/format"
	"pestle/reports"
	"pestle/reports/figures"
	"pestle/scenarios"
)

// Evidence holds what the conclusive runs of a scenario showed: those that passed or failed.
// The release gate counts nothing else.
type Evidence struct {
	Newest   string           `json:"newest"`             // when the newest of these runs ended, in UTC; "" if unknown
	Checked  map[string]int64 `json:"checked"`            // by property, the runs in which it passed or failed
	Acks     int64            `json:"acks"`               // messages that the target acknowledged
	Faults   []FaultCount     `json:"faults"`             // fault counts, sorted by kind
	Recovery *Recovery        `json:"recovery,omitempty"` // slowest recovery; nil if none was measured
	Latency  *Latency         `json:"latency,omitempty"`  // highest latency; nil if none was measured

	Timings []Timing     `json:"timings,omitempty"` // the times that a policy can limit
	Load    figures.Load `json:"load,omitzero"`     // the rate that the producers reached

	FaultsByRole map[string]int64 `json:"faults_by_role,omitempty"` // faults that took effect; see FaultOnRole

	Hazards []checker.Hazard `json:"hazards,omitzero"` // the hazards that apply, each tested or not
}

// Conclusive returns the number of runs that passed or failed.
func (o Outcomes) Conclusive() int64 { return o.Done - o.HarnessError - o.Inconclusive }

// Evidence returns what the scenario's conclusive runs showed. If the totals mix them with
// inconclusive runs (see MixesEvidence), it returns only what the totals prove.
func (s Scenario) Evidence() Evidence {
	e := Evidence{Faults: []FaultCount{}}
	switch {
	case s.Conclusive != nil:
		e = *s.Conclusive
	case s.Runs.Inconclusive == 0:
		e = Evidence{Acks: s.Acks, Faults: s.Faults, FaultsByRole: s.FaultsByRole, Recovery: s.Recovery, Latency: s.Latency, Timings: s.Timings, Hazards: s.Hazards}
		if s.Figures != nil {
			e.Load = s.Figures.Load
		}
	}
	// Only the properties in s count: a record does not list those that its release lacked.
	e.Checked = map[string]int64{}
	for _, p := range s.Properties {
		checked := p.Failed + max(0, p.Passed-s.Runs.Inconclusive)
		if s.Conclusive != nil {
			checked = s.Conclusive.Checked[p.Slug]
		}
		if checked > 0 {
			e.Checked[p.Slug] = checked
		}
	}
	return e
}

// addEvidence sets Conclusive in the scenarios that have inconclusive runs.
func (s *summary) addEvidence(list []Scenario) {
	for i := range list {
		if list[i].Runs.Inconclusive == 0 {
			continue
		}
		conclusive := *s
		conclusive.records = slices.DeleteFunc(slices.Clone(s.records), func(r *Record) bool {
			return r.Scenario != list[i].Name || r.Outcome != reports.Passed && r.Outcome != reports.Failed
		})
		e := conclusive.scenarios()[i].Evidence()
		_, e.Newest = timeSpan(conclusive.records)
		list[i].Conclusive = &e
	}
}

// MixesEvidence reports whether a scenario has inconclusive runs, and no totals without them.
func (c Campaign) MixesEvidence() bool {
	return slices.ContainsFunc(c.Scenarios, func(s Scenario) bool { return s.Runs.Inconclusive > 0 && s.Conclusive == nil })
}

// EvidenceOf returns what some conclusive runs of a scenario showed.
func (c Campaign) EvidenceOf(s Scenario, records []Record) Evidence {
	s.Conclusive = new(Summarize(About{
		From: c.From, Seeds: c.Seeds, Scenarios: []Asked{{Name: s.Name, World: s.World}},
		Reproduce: func(_ int, seed uint64) string { return RunCommand(s.File, s.World, seed, c.Settings) },
	}, records).Scenarios[0].Evidence())
	return s.Evidence()
}

// RunCommand returns the command that runs one seed of a scenario file. world may be "".
func RunCommand(file, world string, seed uint64, settings []string) string {
	command := "pestle run " + format.QuotedPath(file)
	if world != "" {
		command += " --world " + format.Quoted(world)
	}
	command += fmt.Sprintf(" --seed %d", seed)
	for _, setting := range scenarios.SealSettings(settings) {
		command += " --set " + format.Quoted(setting)
	}
	return command
}
