package filepoint

import (
	"cmp"
	"slices"
)

// Planned is a trial, and the run without a fault whose settings it uses.
type Planned struct {
	Trial
	Learned int // an index into the argument of Plan
}

// Plan returns every trial at the points that some runs without a fault have passed, in the order in
// which to try them. The runs that share a point take turns with its faults.
//
// One point of each kind in a publish leads, and then one of each other kind. The rest follow, the
// rarest first. So a sweep that is cut short has still met most of the broker's code.
func Plan(learned [][]Point) []Planned {
	var points []Point
	passedBy := map[Point][]int{}
	follows := map[Point]Op{}
	for run, list := range learned {
		for i, p := range list {
			if passedBy[p] == nil {
				follows[p] = list[max(0, i-1)].Op
				points = append(points, p)
			}
			passedBy[p] = append(passedBy[p], run)
		}
	}
	sortByValue(points, follows)
	var trials []Planned
	for i, p := range points {
		runs := passedBy[p]
		for j, fault := range Faults() {
			if fault.Suits(p.Op) {
				trials = append(trials, Planned{Trial{fault, p}, runs[(i+j)%len(runs)]})
			}
		}
	}
	return trials
}

// The rounds of a sweep.
const (
	publishRound = iota
	kindRound
	repeatRound
)

// sortByValue also tells operations apart by the one that they follow, because a write after a removal
// is rare even if writes are not.
func sortByValue(points []Point, follows map[Point]Op) {
	type operation struct {
		op, follows Op
		path        string
	}
	type use struct {
		operation
		verb Verb
	}
	operationOf := func(p Point) operation { return operation{p.Op, follows[p], p.Path} }
	total := map[operation]int{}
	uses := map[use]int{}
	for _, p := range points {
		total[operationOf(p)]++
		uses[use{operationOf(p), p.Step.Verb}]++
	}
	const firstStartFactor = 8 // many of its operations are rare, but no message is at stake yet
	repeats := map[use]int{}
	round, rank := map[Point]int{}, map[Point]int{}
	for _, p := range points {
		u := use{operationOf(p), p.Step.Verb}
		repeats[u]++
		rank[p] = repeats[u] * total[u.operation]
		const chosenRepeat = 3 // by then, earlier messages are at stake too
		switch {
		case u.verb == Publish && repeats[u] == min(chosenRepeat, uses[u]):
			round[p] = publishRound
		case u.verb != Publish && repeats[u] == 1:
			round[p] = kindRound
		default:
			round[p] = repeatRound
		}
		if u.verb == Start {
			rank[p] *= firstStartFactor
		}
	}
	slices.SortStableFunc(points, func(a, b Point) int {
		return cmp.Or(cmp.Compare(round[a], round[b]), cmp.Compare(rank[a], rank[b]))
	})
}
