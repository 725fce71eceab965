package run

import (
	"slices"
	"testing"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services/trials"
)

// storeModel makes the first effect of a serviceModel disappear at the first kill, and return later.
type storeModel struct {
	returnsAfter int64 // or else in the next outage, if this is 0

	absentFrom int64
	reported   bool
	returned   bool
}

const firstInput = "producer-1-1"

func (m *storeModel) tick(s *serviceModel) {
	switch {
	case m == nil || m.returned || len(s.killed) == 0:
	case m.absentFrom == 0:
		m.absentFrom = s.now
		s.note(history.AppNote(appnote.EffectsAbsent{Count: 1}))
	case s.away || m.returnsAfter > 0 && s.now >= m.absentFrom+m.returnsAfter:
		m.returned = true
		s.note(history.AppNote(appnote.EffectsAbsent{}))
		if m.reported {
			s.note(history.AppNote(appnote.Effect{Input: firstInput}))
		}
	}
}

func (m *storeModel) instruct(s *serviceModel, c *trials.Command) {
	if c.Kind == trials.ReportAbsent {
		m.reported = true
		s.note(history.AppNote(appnote.EffectGone{Input: firstInput, MissingFor: s.now - m.absentFrom}))
		s.note(history.AppNote(appnote.EffectsAbsent{}))
	}
}

func TestAnEffectThatDisappearsMustReturnWithoutAnotherFault(t *testing.T) {
	for name, test := range map[string]struct {
		store storeModel
		want  []string
	}{
		"it returns after two minutes": {storeModel{returnsAfter: 2 * minute}, nil},
		"only an outage restores it":   {storeModel{}, []string{"kill/store"}},
	} {
		s := serviceModel{steps: storeThenAck, clock: allSkipped, store: &test.store}
		if got := blamedTrials(s.run(t, crashesAndOutages())); !slices.Equal(got, test.want) {
			t.Errorf("%s: the blamed faults are %q, want %q", name, got, test.want)
		}
	}
}
