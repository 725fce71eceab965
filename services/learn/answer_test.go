package learn

import (
	"net/http"
	"slices"
	"testing"

	"pestle/internal/appnote"
)

// monolith is a shop whose API is also its worker.
type monolith struct {
	*shop
	quick string // the work that is done before any store can be read
	steps []appnote.Step
}

func (m monolith) Steps() []appnote.Step { return m.steps }

func (m monolith) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := m.shop.RoundTrip(r)
	if m.quick != "" {
		m.run(m.quick, m.jobs[len(m.jobs)-1])
	}
	return response, err
}

func TestTheEffectOfOneServiceComesAfterItsAnswer(t *testing.T) {
	const (
		intake, intakeRow    = "INSERT INTO events (note) VALUES ('$1')", "a new row of events in api"
		invoice, invoiceRow  = "INSERT INTO invoices (order_id) VALUES ('$1')", "a new row of invoices in api"
		webhook, webhookCall = "call POST shop /webhook $1", "the call POST shop/webhook"
	)
	answer := appnote.Step{Medium: appnote.Caller}
	call := appnote.Step{Name: "the write to shop"}
	query := func(text string) appnote.Step { return appnote.Step{Name: "the write to api", Sample: text} }
	for name, test := range map[string]struct {
		worker []string
		quick  string
		steps  []appnote.Step
		want   string
		early  bool
	}{
		"a webhook":           {worker: []string{webhook}, want: webhookCall},
		"a slow webhook":      {worker: append(slices.Repeat([]string{noEffect}, 13), webhook), want: webhookCall},
		"a row":               {worker: []string{invoice}, want: invoiceRow},
		"a changed record":    {worker: []string{"UPDATE events SET kind = 'x' WHERE note = '$1'"}, want: "a change of kind in a row of events in api"},
		"a quick webhook":     {quick: webhook, steps: []appnote.Step{query(intake), answer, call}, want: webhookCall},
		"a quick row":         {quick: invoice, steps: []appnote.Step{query(""), answer, query("SELECT * FROM events"), query(invoice)}, want: invoiceRow},
		"work in the request": {quick: webhook, steps: []appnote.Step{query(intake), call, answer}, want: intakeRow, early: true},
		"no tracer":           {quick: webhook, want: intakeRow, early: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := &shop{api: intake, worker: test.worker}
			task := s.open(t, schema, withID)
			task.Services = []string{"api"}
			path, err := Follow(t.Context(), task, monolith{s, test.quick, test.steps})
			if err != nil {
				t.Fatal(err)
			}
			if got := path.Effect.What; got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
			if got := path.Effect.Early; got != test.early {
				t.Errorf("the effect is early: %v, want %v", got, test.early)
			}
		})
	}
}
