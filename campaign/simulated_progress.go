package campaign

import (
	"fmt"
	"time"

	"pestle/history"
	"pestle/run/driver"
	"pestle/scenarios"
)

// simulatedProgress reads how far a simulation has come from its history.
type simulatedProgress struct {
	driver.Progress
	show     func(driver.Progress) // may be nil
	began    time.Time
	episodes int
	events   int
	struck   map[int]bool // the numbers of the faults that took effect
}

func newSimulatedProgress(plan scenarios.Plan, show func(driver.Progress)) *simulatedProgress {
	p := &simulatedProgress{show: show, began: time.Now(), episodes: len(plan.Episodes), struck: map[int]bool{}}
	p.Phase, p.Planned = history.PhaseBoot, len(plan.Faults)
	return p
}

func (p *simulatedProgress) observe(e *history.Event) {
	const showEvery = 1024 // events
	switch {
	case e.Ev == history.Ack:
		p.Acks++
	case e.Ev == history.Consume:
		p.Consumes++
	case e.Ev == history.Phase:
		p.Phase, p.Episode = e.What, ""
	case e.Ev == history.Fault && e.Edge == history.EdgeEffective:
		p.struck[e.Ref] = true
	case e.Ev == history.Note && e.What == history.NoteEpisodeBegan:
		p.Episode = fmt.Sprintf("episode %d of %d", e.Ref, p.episodes)
	}
	p.events++
	if p.show != nil && p.events%showEvery == 0 {
		p.Faults, p.Elapsed = len(p.struck), time.Since(p.began)
		p.show(p.Progress)
	}
}
