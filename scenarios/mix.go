//det:ring0

package scenarios

import (
	"fmt"

	"pestle/internal/form"
)

const mixKey = "mix"

func mixKeys() []form.Key {
	return []form.Key{
		{Path: mixKey, Shape: form.List, Lo: 1, Hi: 16, About: "Built-in scenarios that take turns: each seed runs one of them. Only the keys name and about can stand beside this one, and --set changes every part."},
		{Path: "mix[].scenario", Shape: form.Text, Hi: 200, Required: true, About: "The name of a built-in scenario."},
		{Path: "mix[].weight", Shape: form.Number, Lo: 1, Hi: 100, Default: "1", About: "How many seeds the scenario gets in each round."},
	}
}

// mixPart is one of the scenarios of a mix.
type mixPart struct {
	Scenario
	weight int64
}

// SeedsPerRound returns how many consecutive seeds run every part of a mix. It is 1 for other scenarios.
func (s Scenario) SeedsPerRound() (n int64) {
	for _, part := range s.mix {
		n += part.weight
	}
	return max(1, n)
}

// partFor returns the part of a mix that a seed runs. Each part's seeds are spread evenly over a
// round, so that even a short campaign has the right shares.
func (s Scenario) partFor(seed uint64) Scenario {
	round := s.SeedsPerRound()
	credit, next := make([]int64, len(s.mix)), 0
	for range (seed-1)%uint64(round) + 1 {
		next = 0
		for i, part := range s.mix {
			if credit[i] += part.weight; credit[i] > credit[next] {
				next = i
			}
		}
		credit[next] -= round
	}
	return s.mix[next].In(s.selectedWorld())
}

func (s Scenario) expandMix(seed uint64) (Plan, error) {
	p, err := Expand(s.partFor(seed), seed)
	if err != nil {
		return Plan{}, err
	}
	p.Scenario, p.Part = s.Name, p.Scenario
	return p, nil
}

func (s Scenario) mixRunsIn(world string) (err error) {
	for _, part := range s.mix {
		err = firstError(err, part.RunsIn(world))
	}
	return err
}

func (s Scenario) mixNotes() (notes []string) {
	for _, part := range s.mix {
		notes = append(notes, part.Notes()...)
	}
	return notes
}

// Title returns the name of the plan's scenario, with the part if that is a mix.
func (p Plan) Title() string {
	if p.Part == "" {
		return p.Scenario
	}
	return fmt.Sprintf("%s (%s)", p.Scenario, p.Part)
}
