package reports

import (
	"pestle/internal/worlds"
	"pestle/reports/page"
)

// Simulation says what the simulator showed of a failure with real processes or containers. It is
// the content of simulation.json in the failed run's directory.
type Simulation struct {
	Result   string `json:"result"`   // same-failure, other-failure, no-failure or unsupported
	Sentence string `json:"sentence"` // the result for people; its wording may change
	Runs     int    `json:"runs"`     // number of simulated runs of the plan, each with another scheduler seed
	Noise    uint64 `json:"noise"`    // the scheduler seed with which the whole plan fails, if it does

	Smallest string `json:"smallest,omitempty"` // the directory of the shrunk run, relative to the failed run's
}

// Values of Simulation.Result.
const (
	SimulationSame        = "same-failure"
	SimulationOther       = "other-failure"
	SimulationPasses      = "no-failure"
	SimulationUnsupported = "unsupported"
)

// showsFailure reports whether the simulator has shown the run's own failure. s may be nil.
func (s *Simulation) showsFailure() bool { return s != nil && s.Result == SimulationSame }

// simulatedReplay returns the command that runs the plan of a saved run in the simulator.
func simulatedReplay(dir string) string { return page.ReplayCommand(dir) + " --world " + worlds.Sim }
