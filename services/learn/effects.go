package learn

import (
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
)

// This file compares what the stores and the outside hosts have got before and after the workers' release.

// reading is all that has been stored or called at one time.
type reading struct {
	records []record
	calls   []Call
	read    []*Store // the stores that could be read
}

// trace is what one input has left behind.
type trace struct {
	id       string // as the history of a run writes it
	marks    []mark
	example  string    // the text of the input
	readings []reading // the first is from before the workers could work on the input
	answered *reading  // from just after the caller's answer; nil if workers were held
}

// placeOf returns the name of a record's table, key or field if the record has the mark, and otherwise "".
func (m mark) placeOf(r record) string {
	place := r.store.Service + " " + r.database + " " + r.table
	switch {
	case r.store.Kind == KeyValue && m.inKey(r):
		return place + " " + m.pattern(r.fields[fieldKey]) + " " + m.pattern(r.fields[fieldName])
	case r.store.Kind != KeyValue && m.markedColumn(r) != "":
		return place
	}
	return ""
}

// histories returns the history of each place that has had the mark.
func (t *trace) histories(m mark) map[string]history {
	all := map[string]history{}
	for i, reading := range t.readings {
		for _, r := range reading.records {
			place := m.placeOf(r)
			if place == "" {
				continue
			}
			if all[place] == nil {
				all[place] = make(history, len(t.readings))
			}
			all[place][i] = append(all[place][i], r)
		}
	}
	return all
}

// candidate is an effect, with the time at which it was complete.
type candidate struct {
	Effect
	reading int
}

// effects returns the finished effects of the input, the best first. Of two that are alike, the later
// one shows that more of the work is done.
func (t *trace) effects() (list []Effect) {
	var found []candidate
	for _, m := range t.marks {
		histories := t.histories(m)
		for _, place := range slices.Sorted(maps.Keys(histories)) {
			if c, is := m.storedEffect(histories[place]); is {
				found = append(found, c)
			}
		}
		found = append(found, t.callEffects(m)...)
	}
	demoteMessageCopies(found)
	slices.SortStableFunc(found, func(a, b candidate) int {
		if a.rank != b.rank {
			return a.rank - b.rank
		}
		return b.reading - a.reading
	})
	for _, c := range found {
		list = append(list, c.Effect)
	}
	return list
}

// demoteMessageCopies treats a table of past messages like an outbox, if a changed row shows the result
// of the work. A crash may lose such a copy although the work is completed.
func demoteMessageCopies(found []candidate) {
	isChangedRow := func(c candidate) bool { return c.rank == rankRow && c.Single }
	if !slices.ContainsFunc(found, isChangedRow) {
		return
	}
	for i := range found {
		if found[i].copiesMessage {
			found[i].rank = rankBookkeeping
		}
	}
}

func (m mark) storedEffect(h history) (c candidate, found bool) {
	if len(h.last()) == 0 {
		return c, false
	}
	find := m.rowEffect
	if h.last()[0].store.Kind == KeyValue {
		find = m.keyEffect
	}
	c.Effect, found = find(h)
	c.Returns = m.returns
	c.peer = c.Service
	c.label = m.labelOf(h.last()[0])
	for c.reading = 1; found && c.reading < len(h)-1; c.reading++ {
		if earlier, had := find(h[:c.reading+1]); had && earlier.What == c.What {
			break
		}
	}
	return c, found
}

// notification matches the calls that only tell of the work, and that their receivers expect to repeat.
var notification = regexp.MustCompile(`(?i)^MAIL |hook|callback|notif|slack|telegram|discord|mail|sendgrid|postmark`)

// telemetry matches the calls that are no part of the work.
var telemetry = regexp.MustCompile(`(?i)sentry|datadog|newrelic|honeycomb|/v1/(traces|logs|metrics)$`)

func (t *trace) callEffects(m mark) (list []candidate) {
	held := len(t.readings[0].calls)
	calls := t.readings[len(t.readings)-1].calls
	for i, call := range calls[held:] {
		pattern := strings.TrimSuffix(call.Method+" "+call.Host+m.pattern(call.Path), "/")
		if m.isShort() || !m.in(call.Text) || call.Method == http.MethodGet || call.Method == http.MethodHead || telemetry.MatchString(pattern) {
			continue
		}
		if at := slices.IndexFunc(list, func(c candidate) bool { return c.Calls == pattern }); at >= 0 {
			list[at].Once = false // it is repeated without any fault
			continue
		}
		c := candidate{Effect: Effect{What: "the call " + pattern, Calls: pattern, Returns: m.returns, Once: call.Method == http.MethodPost, rank: rankCall, peer: call.Host}}
		c.reading = slices.IndexFunc(t.readings, func(r reading) bool { return len(r.calls) > held+i })
		isCallback := strings.Contains(t.example, "//"+call.Host)
		if isCallback || notification.MatchString(pattern) {
			c.rank = rankNotification
			c.Once = false
		}
		list = append(list, c)
	}
	return list
}

// places describes where the input's marks are in the latest reading.
func (t *trace) places() (list []string) {
	for _, m := range t.marks {
		for _, h := range t.histories(m) {
			for _, r := range h.last() {
				name := strings.Trim(r.table, "\"`")
				if r.store.Kind == KeyValue {
					name = m.pattern(r.fields[fieldKey])
				}
				list = append(list, name+" in "+r.store.Service)
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(list)))
}
