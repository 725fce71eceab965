package explore

import (
	"errors"
	"fmt"
	"slices"

	"pestle/sim/internal/chance"
	"pestle/sim/internal/scene"
)

// ErrImpossible means that a schedule has a deviation that its choice point does not offer.
var ErrImpossible = errors.New("the schedule does not fit this build of the broker")

// Execution describes the run of one schedule.
type Execution struct {
	Schedule  Schedule   `json:"schedule"`
	Violation *Violation `json:"violation,omitempty"`
	Hash      string     `json:"hash"`    // of the final state
	Elapsed   int64      `json:"elapsed"` // virtual time at the end, in ns
	Steps     []Step     `json:"steps"`
}

// Replay runs one schedule on a new cluster. It must not be called while a Searcher is open.
func Replay(s Schedule) (*Execution, error) {
	var shared scene.Shared
	done, err := chance.Lend(&shared)
	if err != nil {
		return nil, err
	}
	defer done()
	return replay(s, &shared)
}

func replay(s Schedule, shared *scene.Shared) (*Execution, error) {
	found, err := FindScene(s.Scene)
	if err != nil {
		return nil, err
	}
	var trace scene.Trace
	w := scene.New(found, shared, &trace)
	if err := follow(w, s); err != nil {
		return nil, err
	}
	for w.Next() {
		w.Proceed()
	}
	if err := w.Finish(); err != nil {
		return nil, fmt.Errorf("check %s: %w", s, err)
	}
	return &Execution{s, w.Violation(), hashOf(w), w.Elapsed(), trace.Steps}, nil
}

func hashOf(w *scene.World) string { return fmt.Sprintf("%016x", w.Key()) }

// follow runs a schedule up to and including its last deviation, or to an earlier violation.
func follow(w *scene.World, s Schedule) error {
	for _, d := range s.Deviations {
		for w.Next() && w.Choice() < d.Choice {
			w.Proceed()
		}
		switch {
		case w.Violation() != nil:
			return nil
		case w.Choice() < d.Choice:
			return fmt.Errorf("%w: %s ends after %d choice points; search the scene again", ErrImpossible, s, w.Choice())
		case !slices.Contains(w.Deviations(), d):
			return fmt.Errorf("%w: choice point %d of %s offers no %s for node %d; search the scene again", ErrImpossible, d.Choice, s, d.Kind, d.Node)
		}
		w.Deviate(d)
	}
	return nil
}
