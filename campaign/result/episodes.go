package result

import (
	"slices"

	"pestle/reports"
	"pestle/scenarios"
)

// EpisodeCount says how often one combination of an episode's parts was tested.
type EpisodeCount struct {
	scenarios.Episode
	Times int64 `json:"times"` // the number of episodes whose main fault met their state of the queue
}

// SetEpisodes records the combinations that a run has tested.
func (r *Record) SetEpisodes(list []reports.Episode) {
	r.Episodes = nil
	for _, e := range list {
		if e.Tested() {
			e.Channel, e.Details = "", scenarios.EpisodeDetails{}
			r.Episodes = append(r.Episodes, e.Episode)
		}
	}
}

// addEpisodes counts the episodes of a run that passed or failed.
func (s *Scenario) addEpisodes(r *Record) {
	if r.Outcome != reports.Passed && r.Outcome != reports.Failed {
		return
	}
	for _, e := range r.Episodes {
		i := slices.IndexFunc(s.Episodes, func(c EpisodeCount) bool { return c.Episode == e })
		if i < 0 {
			i = len(s.Episodes)
			s.Episodes = append(s.Episodes, EpisodeCount{Episode: e})
		}
		s.Episodes[i].Times++
	}
}
