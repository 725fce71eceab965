package model

import (
	"cmp"
	"slices"
)

// judge holds everything that is derived from a history.
type judge struct {
	*History
	timing
	Report

	topics   table[string, topic]
	messages table[int, message]
	routes   table[route, unrest]
}

// table is a map that lists its values in the order of their creation.
type table[K comparable, V any] struct {
	byKey map[K]*V
	all   []*V
}

// get returns the value for a key. It calls create if there is none yet.
func (t *table[K, V]) get(key K, create func() *V) *V {
	if t.byKey[key] == nil {
		if t.byKey == nil {
			t.byKey = map[K]*V{}
		}
		t.byKey[key] = create()
		t.all = append(t.all, t.byKey[key])
	}
	return t.byKey[key]
}

// Judge checks the records so far, and adds its evidence to that of earlier rounds. It does not
// change the history.
func (h *History) Judge(e Environment, earlier Evidence) Report {
	e.Incidents = slices.Concat(e.Incidents, h.vacancies(e.Elected))
	j := &judge{History: h, timing: newTiming(e, h.measured), Report: Report{Evidence: earlier}}
	for _, c := range h.calls {
		j.addRequest(c)
	}
	for _, s := range h.sessions {
		j.addConnection(s)
	}
	// Dead letters connect the topics, so each step is done for all of them before the next.
	j.eachTopic((*topic).seal, (*topic).findCopies)
	for _, m := range j.messages.all {
		j.traceCopies(m)
	}
	j.eachTopic((*topic).sortCopies, (*topic).followLeases, (*topic).findStays)
	j.eachTopic((*topic).checkPublishes, (*topic).checkDeadLetters, (*topic).checkChannels, (*topic).checkResponses)
	slices.SortStableFunc(j.Findings, func(a, b Finding) int { return cmp.Compare(a.At, b.At) })
	return j.Report
}

func (j *judge) eachTopic(steps ...func(*topic)) {
	for _, step := range steps {
		for _, t := range j.topics.all {
			step(t)
		}
	}
}

func (t *topic) checkChannels() {
	for _, ch := range t.channels.all {
		ch.findSelfPauses()
		ch.checkLoss()
		ch.checkDeliveries()
		ch.checkOrder()
		ch.checkOwners()
		ch.checkProgress()
		ch.checkRedrives()
	}
	if !t.isAudited() && slices.ContainsFunc(t.copies, func(c *storedCopy) bool { return c.stored.sure }) {
		t.Unaudited = append(t.Unaudited, t.name)
	}
}

func sortBy[T any](list []T, key func(T) int64) {
	slices.SortStableFunc(list, func(a, b T) int { return cmp.Compare(key(a), key(b)) })
}

func countIf[T any](list []T, meets func(T) bool) (n int) {
	for _, x := range list {
		if meets(x) {
			n++
		}
	}
	return n
}
