// Package hazards describes the situations that a queue must survive. Each hazard is one file, which has
// its name and sentences, what it needs of a target and a world, its episodes, the faults that it is blamed
// for, and the observer that finds its evidence in a history.
//
// The package knows no scenario, checker or report. Those loop over All, and hand a hazard only facts:
//
//	for _, h := range hazards.All() {
//		observers = append(observers, h.Observe(run)) // the checker tells each what happens
//	}
//	episodes := hazards.Episodes(space) // the planner draws their remaining parts
//	names := hazards.BlamedFor(fault)   // a report asks after a violation
//
// # Adding a hazard
//
// Add a file named after it, a line to the list in list.go, and histories with and without its
// evidence to checker/hazards_test.go. Count only what a history shows: a broken target must have failed
// whenever the observer counts. Give the hazard a planted bug in cmd/internal/defects.
//
// If the observer needs a fact that only the checker has, add it to Run or to an event in observer.go.
//
//det:ring0
package hazards
