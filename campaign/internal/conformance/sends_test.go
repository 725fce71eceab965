package conformance

import (
	"fmt"
	"slices"
	"strings"

	"pestle/history"
)

// send is one attempt by a producer to send a message.
type send struct {
	began  int64
	ended  int64        // time of the response; 0 if there was none
	answer history.Kind // Ack, Fail or Unknown; "" if there was no response
	text   string       // text of the response
}

// sends returns the sends that a producer started during the interval.
func (r *Run) sends(producer string, from, to int64) []send {
	type key struct {
		id  string
		try int
	}
	var list []send
	index := map[key]int{}
	for _, e := range r.Events {
		if e.Src != producer {
			continue
		}
		k := key{e.ID, e.Try}
		switch e.Ev {
		case history.Attempt:
			if e.T >= from && e.T <= to {
				index[k] = len(list)
				list = append(list, send{began: e.T})
			}
		case history.Ack, history.Fail, history.Unknown:
			if i, ours := index[k]; ours {
				list[i].ended, list[i].answer, list[i].text = e.T, e.Ev, e.Text
			}
		}
	}
	return list
}

// count returns the number of events of a kind that a process recorded during the interval.
func (r *Run) count(process string, kind history.Kind, from, to int64) int {
	n := 0
	for _, e := range r.Events {
		if e.Src == process && e.Ev == kind && e.T >= from && e.T <= to {
			n++
		}
	}
	return n
}

// waits returns, in ascending order, the latencies of the sends that both started and were
// acked during the interval.
func (r *Run) waits(producer string, from, to int64) []int64 {
	var list []int64
	for _, s := range r.sends(producer, from, to) {
		if s.answer == history.Ack && s.ended <= to {
			list = append(list, s.ended-s.began)
		}
	}
	slices.Sort(list)
	return list
}

// quantile returns the given percentile of a sorted list, or an error if the list is too
// short.
func quantile(list []int64, percent int) (int64, error) {
	if len(list) < minActivity {
		return 0, fmt.Errorf("only %d sends were acknowledged", len(list))
	}
	return list[min(len(list)*percent/100, len(list)-1)], nil
}

// noted returns the first note event of the given type in the interval. An empty src or
// target matches any process.
func (r *Run) noted(what, src, target string, from, to int64) (history.Event, bool) {
	i := slices.IndexFunc(r.Events, func(e history.Event) bool {
		return e.Ev == history.Note && e.What == what && (src == "" || e.Src == src) && (target == "" || e.Target == target) &&
			e.T >= from && e.T <= to
	})
	if i < 0 {
		return history.Event{}, false
	}
	return r.Events[i], true
}

// answered counts the sends whose response contains the given text.
func answered(list []send, says string) int {
	n := 0
	for _, s := range list {
		if strings.Contains(s.text, says) {
			n++
		}
	}
	return n
}

// lost counts the acknowledged messages that were never delivered although later messages
// of the same producer were. A producer's final messages are not counted, because the run
// may end before they are delivered.
func (r *Run) lost() int {
	const later = second // exceeds any reordering among concurrent sends
	acked, last := map[string]history.Event{}, map[string]int64{}
	consumed := map[string]bool{}
	for _, e := range r.Events {
		switch e.Ev {
		case history.Ack:
			acked[e.ID] = e
		case history.Consume:
			consumed[e.ID] = true
		}
	}
	for id, e := range acked {
		if consumed[id] {
			last[e.Src] = max(last[e.Src], e.T)
		}
	}
	n := 0
	for id, e := range acked {
		if !consumed[id] && e.T < last[e.Src]-later {
			n++
		}
	}
	return n
}
