package campaign

import (
	"cmp"
	"fmt"
	"slices"

	"pestle/checker"
	"pestle/history"
	"pestle/reports"
	"pestle/scenarios"
	"pestle/sim"
)

// moments reruns a failed simulation and returns the simulator events that involve the
// messages named in its report. It returns nil if the run did not fail. Collecting these
// events during every run would make runs many times slower.
func moments(plan scenarios.Plan, o Options, verdict checker.Verdict, events []history.Event, trace string) ([]history.Moment, error) {
	if _, _, failed := reports.Subject(verdict); !failed {
		return nil, nil
	}
	stories := []*sim.Story{sim.NewStory("")}
	for _, id := range reports.Told(verdict, events) {
		stories = append(stories, sim.NewStory(id))
	}
	again, err := sim.Run(sim.Options{
		DiscardHistories: true,
		Plan:             plan, Noise: o.Noise, Until: o.Until,
		Observe: func(m history.Moment) {
			for _, s := range stories {
				s.Observe(m)
			}
		},
	})
	if err != nil {
		return nil, fmt.Errorf("rerun the failing plan to record its timeline: %w", err)
	}
	if now := formatTraceHash(again.TraceHash); now != trace {
		return nil, fmt.Errorf("rerun the failing plan to record its timeline: the simulation is not deterministic (trace hash %s, but %s in the first run)", now, trace)
	}
	return mergeStories(stories), nil
}

// formatTraceHash formats a trace hash as in verdict.json.
func formatTraceHash(trace uint64) string { return fmt.Sprintf("%016x", trace) }

// mergeStories merges several lists of simulator events in trace order, without duplicates.
func mergeStories(stories []*sim.Story) []history.Moment {
	var list []history.Moment
	for _, s := range stories {
		list = append(list, s.Moments...)
	}
	slices.SortStableFunc(list, func(a, b history.Moment) int {
		return cmp.Or(cmp.Compare(a.Event, b.Event), cmp.Compare(b.From, a.From)) // among duplicates, keep the one that names the event that sent its data
	})
	return slices.CompactFunc(list, func(a, b history.Moment) bool { return a.Event == b.Event })
}

// Retell rewrites a run's HTML report to include its minimal reproduction.
func Retell(dir string, smallest reports.Smallest) error {
	saved, err := OpenSaved(dir)
	if err != nil {
		return err
	}
	saved.Run.Smallest = &smallest
	return saved.WriteHTML(dir)
}
