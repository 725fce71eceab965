package main

import "slices"

// This file decides how many seeds a cell gets, and which of their results counts.

const (
	episodeSeeds = 4 // for a defect, in a way that draws episodes
	otherSeeds   = 2 // for any other cell, while it is inconclusive, as on a busy machine
)

// trySeeds runs seeds until one settles the cell. It returns the result that says the most, with the CPU
// time of all seeds.
func (c cell) trySeeds(first uint64, run func(seed uint64) (result, error)) (kept result, err error) {
	most := uint64(otherSeeds)
	if c.getsEpisodeSeeds() {
		most = episodeSeeds
	}
	for seed := first; seed < first+most; seed++ {
		latest, err := run(seed)
		if err != nil {
			return kept, err
		}
		cpu := kept.CPU + latest.CPU
		if seed == first || c.weigh(latest.observation) > c.weigh(kept.observation) {
			kept = latest
		}
		kept.CPU = cpu
		if c.isSettledBy(latest.observation) {
			break
		}
	}
	return kept, nil
}

func (c cell) getsEpisodeSeeds() bool { return c.way.drawsEpisodes && !c.row.isSound() }

// weigh ranks the outcome of a seed. A gate claims a hazard if one of its runs has tested it, so a
// miss outweighs a seed that has left the hazard untested.
func (c cell) weigh(o observation) int {
	got, _ := c.row.judge(o)
	return slices.Index([]outcome{inconclusive, named, missed, green, falseAlarm, otherCause, red}, got)
}

// isSettledBy reports whether no further seed is needed after an observation.
func (c cell) isSettledBy(o observation) bool {
	got, _ := c.row.judge(o)
	switch {
	case got == inconclusive:
		return false
	case len(o.Violated) > 0 || !c.getsEpisodeSeeds():
		return true
	}
	return slices.Contains(o.Limited, c.row.hazard) || slices.Contains(o.Gaps, c.row.gap)
}
