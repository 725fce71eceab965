package reports

import (
	"slices"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/history/queue"
	"pestle/scenarios"
)

// Extract collects the parts of a history that the reports need: the counts and selected
// events. Its size does not grow with the number of messages.
type Extract struct {
	*Tally
	// Lines holds the first and last events, the events about the run as a whole, and the
	// events of the first few messages and of messages named in the verdict.
	Lines []history.Event

	keptIDs   map[string]bool // IDs of the messages whose events are kept
	messages  int             // number of messages kept only because they were among the first sent
	spare     bool            // the last entry of Lines is there only as the latest event, and the next event replaces it
	channels  []string
	rates     []rate
	latencies latencies
	open      map[string]int // the number of messages that each producer has sent, and is not done with
}

// rate counts the sends and deliveries in one time bucket of the report's charts, at the
// finest resolution.
type rate struct {
	t                    int64 // time of the bucket's first event
	attempts, acks, lost int64
	isWaiting            bool    // at the bucket's end, some producer waited for an answer or for its next try
	deliveries           []int64 // indexed like Extract.channels
}

// NewExtract returns an empty Extract for a run with the given plan and verdict.
func NewExtract(plan scenarios.Plan, verdict checker.Verdict) *Extract {
	x := &Extract{Tally: NewTally(plan), keptIDs: map[string]bool{}, latencies: latencies{}, open: map[string]int{}}
	x.meter.OnMessage = x.latencies.add
	for _, p := range verdict.Properties {
		for _, v := range p.Violations {
			for _, id := range messagesOf(v) {
				x.keptIDs[id] = true
			}
		}
	}
	return x
}

// Observe processes the next event of the merged history.
func (x *Extract) Observe(e *history.Event) {
	x.Tally.Observe(e)
	x.count(e)
	x.trackOpenMessages(e)
	if e.Ev == history.Attempt && x.messages <= few && !x.keptIDs[e.ID] {
		x.keptIDs[e.ID] = true
		x.messages++
	}
	if x.spare {
		x.Lines = x.Lines[:len(x.Lines)-1]
	}
	x.spare = len(x.Lines) > 0 && !x.keeps(e)
	x.Lines = append(x.Lines, *e)
}

func (x *Extract) keeps(e *history.Event) bool {
	if id := messageOf(e); id != "" {
		return x.keptIDs[id]
	}
	return e.What != history.NoteTick && e.What != history.NoteCommitted && e.What != history.NoteStarved && e.What != history.NoteListed &&
		e.What != history.NoteEffectsRead && e.What != history.NoteAppStarved && e.What != history.NoteClientStarved && e.What != history.NoteEffect && !queue.IsRecord(e.What)
}

func (x *Extract) trackOpenMessages(e *history.Event) {
	switch {
	case e.Ev == history.Attempt && e.Try <= 1:
		x.open[e.Src]++
	case e.Ev == history.Ack, e.Ev == history.Note && e.What == history.NoteGaveUp:
		x.open[e.Src]--
		if x.open[e.Src] <= 0 {
			delete(x.open, e.Src)
		}
	case e.Ev == history.Fault && faults.Kind(e.What).Spec().Ends:
		delete(x.open, e.Target)
	default:
		return
	}
	if len(x.rates) > 0 {
		x.rates[len(x.rates)-1].isWaiting = len(x.open) > 0
	}
}

func (x *Extract) count(e *history.Event) {
	switch e.Ev {
	case history.Attempt, history.Ack, history.Fail, history.Unknown, history.Consume:
	default:
		return
	}
	last := len(x.rates) - 1
	if last < 0 || (e.T-x.Origin)/steps[0] != (x.rates[last].t-x.Origin)/steps[0] {
		x.rates = append(x.rates, rate{t: e.T, isWaiting: len(x.open) > 0})
		last++
	}
	r := &x.rates[last]
	switch e.Ev {
	case history.Attempt:
		r.attempts++
	case history.Ack:
		r.acks++
	case history.Consume:
		channel := slices.Index(x.channels, e.Channel)
		if channel < 0 {
			channel = len(x.channels)
			x.channels = append(x.channels, e.Channel)
		}
		for len(r.deliveries) <= channel {
			r.deliveries = append(r.deliveries, 0)
		}
		r.deliveries[channel]++
	default:
		r.lost++
	}
}
