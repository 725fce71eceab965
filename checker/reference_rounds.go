package checker

import (
	"maps"
	"slices"

	"pestle/checker/internal/model"
	"pestle/history/queue"
)

// modelRounds passes the generator's records to the reference model. It judges each round soon after
// its end, and keeps only the result.
type modelRounds struct {
	used    bool // some round has a request
	current model.History
	ended   *model.History // the previous round, while faults that affected it may still be recorded
	endedAt int64
	judged  modelSummary
}

// modelSummary is the model's judgement of some rounds.
type modelSummary struct {
	found     map[string]findings // by property
	evidence  model.Evidence
	unaudited []string
}

func (m *modelRounds) add(r *run, record queue.Record) error {
	_, endsRound := record.(*queue.RoundEnded)
	if m.ended != nil && (endsRound || r.now > m.endedAt+failoverLag) {
		m.judged.add(r, m.ended)
		m.ended = nil
	}
	err := m.current.Add(r.now, record)
	if m.used = m.used || !m.current.IsEmpty(); endsRound {
		m.ended, m.endedAt = new(m.current), r.now
		m.current = model.History{}
	}
	return err
}

// summarize returns the judgement of all records so far. It does not change m.
func (m *modelRounds) summarize(r *run) *modelSummary {
	all := modelSummary{maps.Clone(m.judged.found), m.judged.evidence, slices.Clone(m.judged.unaudited)}
	if m.ended != nil {
		all.add(r, m.ended)
	}
	all.add(r, &m.current)
	return &all
}

// add judges a round, and gives each finding to the property that declares its cause.
func (s *modelSummary) add(r *run, round *model.History) {
	if round.IsEmpty() {
		return
	}
	report := round.Judge(r.modelEnvironment(), s.evidence)
	if s.evidence, s.unaudited = report.Evidence, append(s.unaudited, report.Unaudited...); s.found == nil {
		s.found = map[string]findings{}
	}
	for _, property := range new(Checker).modelRows() {
		found := s.found[property.Slug]
		found = found.clone()
		for _, f := range report.Findings {
			if slices.ContainsFunc(property.causes, func(c Cause) bool { return c.Code == string(f.Rule) }) {
				found.addUnless(excuseCause(f.Excuse), Violation{ID: f.ID, Channel: f.Channel, Pos: f.Pos, T: f.At, Code: string(f.Rule), Detail: f.Detail})
			}
		}
		s.found[property.Slug] = found
	}
}
