package effects

import (
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services"
	"pestle/services/internal/inputs"
)

// newTestLedger returns a Ledger whose notes reach its record of inputs, as they do in a run.
func newTestLedger(plan services.Plan, note func(appnote.Note)) *Ledger {
	var names []string
	for _, e := range plan.Effects() {
		names = append(names, e.Name)
	}
	record := inputs.New(names...)
	return NewLedger(plan, record, func(n appnote.Note) {
		line := history.AppNote(n)
		record.Observe(1, &line)
		note(n)
	})
}

func accept(l *Ledger, id string) {
	l.inputs.Observe(1, &history.Event{Ev: history.Attempt, ID: id})
	l.inputs.Observe(1, &history.Event{Ev: history.Ack, ID: id})
}
