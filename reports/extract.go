package reports

import (
	"slices"

	"pestle/checker"
	"pestle/history"
	"pestle/scenarios"
)

// Extract is what the reports need of a history, taken line by line: the counts, and
// the lines that are told one by one. It does not grow with the messages.
type Extract struct {
	*Tally
	// Lines are the first and the last one, those about the run as a whole, and those of
	// the messages that the verdict names, or of the first ones.
	Lines []history.Event

	told     map[string]bool // messages
	messages int             // of told: first ones
	spare    bool            // the last of Lines is there for being the last
	channels []string
	rates    []rate
}

// rate counts the sends and deliveries of one finest step of the timeline.
type rate struct {
	t                    int64 // in it
	attempts, acks, lost int64
	deliveries           []int64 // by channel
}

// NewExtract returns an Extract for the reports of a run with that verdict, still empty.
func NewExtract(plan scenarios.Plan, verdict checker.Verdict) *Extract {
	x := &Extract{Tally: NewTally(plan), told: map[string]bool{}}
	for _, p := range verdict.Properties {
		for _, v := range p.Violations {
			for _, id := range messagesOf(v) {
				x.told[id] = true
			}
		}
	}
	return x
}

// Observe takes the next line, in merged order.
func (x *Extract) Observe(e *history.Event) {
	x.Tally.Observe(e)
	x.count(e)
	if e.Ev == history.Attempt && x.messages <= few && !x.told[e.ID] {
		x.told[e.ID] = true
		x.messages++
	}
	if x.spare {
		x.Lines = x.Lines[:len(x.Lines)-1]
	}
	x.spare = len(x.Lines) > 0 && !x.tells(e)
	x.Lines = append(x.Lines, *e)
}

func (x *Extract) tells(e *history.Event) bool {
	if e.ID != "" {
		return x.told[e.ID]
	}
	return e.What != history.NoteTick && e.What != history.NoteCommitted && e.What != history.NoteStarved
}

func (x *Extract) count(e *history.Event) {
	switch e.Ev {
	case history.Attempt, history.Ack, history.Fail, history.Unknown, history.Consume:
	default:
		return
	}
	last := len(x.rates) - 1
	if last < 0 || (e.T-x.Origin)/steps[0] != (x.rates[last].t-x.Origin)/steps[0] {
		x.rates = append(x.rates, rate{t: e.T})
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
