package reports

import (
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/reports/figures"
	"pestle/scenarios"
	"pestle/services/report"
	"pestle/workload"
)

// Totals holds the event counts of a history. Each retry counts as a send, but a message
// counts once.
type Totals struct {
	Attempts int64 `json:"attempts"` // sends started
	Acks     int64 `json:"acks"`     // sends acknowledged
	Fails    int64 `json:"fails"`    // sends that definitely failed
	Unknowns int64 `json:"unknowns"` // sends with an unknown outcome
	Messages int64 `json:"messages"` // distinct messages attempted
	Acked    int64 `json:"acked"`    // distinct messages acknowledged
	Consumes int64 `json:"consumes"` // deliveries to a handler, over all channels
	Finishes int64 `json:"finishes"` // finishes, over all channels
	Requeues int64 `json:"requeues"` // requeues, over all channels
}

// Tally counts a history one event at a time. It keeps per-message state only while a send
// is outstanding.
type Tally struct {
	Totals    Totals
	Faults    map[string]int64 // number of faults that took effect, by kind
	Origin    int64            // time of the first event
	meter     *figures.Meter
	episodes  []Episode
	service   *report.Tally // nil without an application of the user's
	effective map[int]bool  // plan numbers of the faults that took effect

	leaderKills map[int]bool
	starved     bool

	any  bool
	sent ids
}

// NewTally returns an empty Tally for a run of the plan.
func NewTally(plan scenarios.Plan) *Tally {
	return &Tally{Faults: map[string]int64{}, meter: newMeter(plan), leaderKills: leaderKills(plan), episodes: plannedEpisodes(plan), effective: map[int]bool{}, sent: ids{}, service: report.NewTally(plan.Service())}
}

// Count returns the Tally of a whole history.
func Count(plan scenarios.Plan, events []history.Event) *Tally {
	t := NewTally(plan)
	for i := range events {
		t.Observe(&events[i])
	}
	return t
}

// TookEffect reports whether the history shows an effect of the fault with this number.
func (t *Tally) TookEffect(ref int) bool { return t.effective[ref] }

// Observe processes the next event of the merged history.
func (t *Tally) Observe(e *history.Event) {
	if !t.any {
		t.Origin, t.any = e.T, true
	}
	t.meter.Observe(e)
	t.observeEpisode(e)
	t.service.Observe(e)
	switch e.Ev {
	case history.Attempt:
		t.Totals.Attempts++
		t.add(e.ID, false)
	case history.Ack:
		t.Totals.Acks++
		t.add(e.ID, true)
	case history.Fail:
		t.Totals.Fails++
	case history.Unknown:
		t.Totals.Unknowns++
	case history.Consume:
		t.Totals.Consumes++
	case history.Finish:
		t.Totals.Finishes++
	case history.Requeue:
		t.Totals.Requeues++
	case history.Note:
		_, instanceStarved := e.AppNote().(appnote.Starved)
		t.starved = t.starved || instanceStarved || e.What == history.NoteStarved || e.What == history.NoteClientStarved
	case history.Fault:
		if e.Edge == history.EdgeEffective {
			t.Faults[e.What]++
			t.effective[e.Ref] = true
		}
	}
}

// ids records which messages were sent and acked, as sets of sequence numbers for each
// producer.
type ids map[int]*struct{ sent, acked workload.Ranges }

// add counts a message once, however often it is sent. An ID that is not in Pestle's format
// is counted every time.
func (t *Tally) add(text string, acked bool) {
	id, err := workload.ParseID(text)
	had := t.sent[id.Producer]
	if had == nil {
		had = &struct{ sent, acked workload.Ranges }{}
		t.sent[id.Producer] = had
	}
	if err != nil || had.sent.Add(id.Counter) {
		t.Totals.Messages++
	}
	if acked && (err != nil || had.acked.Add(id.Counter)) {
		t.Totals.Acked++
	}
}
