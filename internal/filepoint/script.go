package filepoint

import (
	"slices"
	"strconv"
	"strings"
)

// Verb says what a step of the workload does.
type Verb string

// The verbs from Update to Delete are the chores of systems.Maintainer.
const (
	Start     Verb = "start"   // the first start, on an empty directory
	Restart   Verb = "restart" // a start after a graceful stop
	Recover   Verb = "recover" // a start after a kill
	Rotate    Verb = "rotate"  // a start with a new key, of a broker that encrypts its files
	Stop      Verb = "stop"
	MakeTopic Verb = "create"
	Publish   Verb = "publish"
	Consume   Verb = "consume"
	Update    Verb = "update"
	Compact   Verb = "compact"
	Erase     Verb = "erase"
	Trim      Verb = "trim"
	Purge     Verb = "purge"
	Delete    Verb = "delete"
)

// Starts reports whether the step starts the broker.
func (v Verb) Starts() bool { return v == Start || v == Restart || v == Recover || v == Rotate }

// administers reports whether the step is a request of an operator.
func (v Verb) administers() bool { return !v.Starts() && v != Stop && v != Publish && v != Consume }

// Noun returns the step's name in a sentence, with its article.
func (v Verb) Noun() string {
	switch v {
	case Start:
		return "the first start"
	case Recover:
		return "a recovery"
	case Rotate:
		return "the rotation of the key"
	case Stop:
		return "a graceful stop"
	case MakeTopic:
		return "the creation of a topic"
	case Consume:
		return "a delivery"
	case Update:
		return "the update of a topic"
	case Compact:
		return "a compaction"
	case Erase:
		return "the deletion of a message"
	case Delete:
		return "the deletion of a topic"
	}
	return "a " + string(v)
}

// Step is one step of the workload.
type Step struct {
	Verb     Verb
	Number   int  // counts the steps with this verb, from 1
	Side     bool // it uses the second topic, which gets the steps that remove all messages
	Messages int
}

// Name returns the step's name in a trial, such as publish-2.
func (s Step) Name() string { return string(s.Verb) + "-" + strconv.Itoa(s.Number) }

// IsCoveredBy reports whether a pattern for Trial.Matches selects every trial in the step.
func (s Step) IsCoveredBy(pattern string) bool {
	const stepAt = 3
	for i, word := range strings.Fields(pattern) {
		if word != "*" && (i != stepAt || !matchesWord(word, s.Name())) {
			return false
		}
	}
	return true
}

// Script returns the steps of each life of the broker. A life that does not end with Stop ends with
// a kill. Stored plans name these steps, so a step must keep its name and its place.
func Script() [][]Step {
	const main, side = false, true
	return [][]Step{{
		{Start, 1, main, 0},
		{MakeTopic, 1, main, 0},
		{Publish, 1, main, 12},
		{Consume, 1, main, 6},
		{Update, 1, main, 0},
		{Compact, 1, main, 0},
		{Publish, 2, main, 2},
		{MakeTopic, 2, side, 0},
		{Publish, 3, side, 3},
		{Stop, 1, main, 0},
	}, {
		{Restart, 1, main, 0},
		{Publish, 4, main, 10},
		{Consume, 2, main, 12},
		{Erase, 1, main, 0},
		{Consume, 3, side, 2},
		{Purge, 1, side, 0},
		{Publish, 5, side, 2},
		{Delete, 1, side, 0},
		{MakeTopic, 3, side, 0},
		{Publish, 6, side, 2},
	}, {
		{Recover, 1, main, 0},
		{Publish, 7, main, 2},
		{Trim, 1, main, 0},
		{Compact, 2, main, 0},
		{Consume, 4, main, 6},
	}, {
		{Rotate, 1, main, 0},
		{Publish, 8, main, 2},
	}}
}

// BeforeRotation returns the points of a run that precede its key rotation, or none if it has no such step.
func BeforeRotation(points []Point) []Point {
	i := slices.IndexFunc(points, func(p Point) bool { return p.Step.Verb == Rotate })
	return points[:max(i, 0)]
}

func findStep(name string) (Step, bool) {
	for _, s := range slices.Concat(Script()...) {
		if s.Name() == name {
			return s, true
		}
	}
	return Step{}, false
}
