package sim

import (
	"pestle/broker/core"
	"pestle/broker/step"
	"pestle/faults"
	"pestle/history"
	"pestle/scenarios"
	"pestle/sim/internal/network"
	"pestle/sim/internal/simdir"
	"pestle/sim/internal/simhttp"
)

// Options configures a simulated run.
type Options struct {
	Plan  scenarios.Plan
	Noise uint64 // scheduler seed: decides everything that the plan does not specify

	// Sink receives every history event in merged order and must not retain the pointer. An
	// error ends the run.
	Sink func(*history.Event) error
	// DiscardHistories leaves Result.Histories empty, so that a long run does not keep its events.
	DiscardHistories bool
	// Until stops the run early. The zero value runs to the end.
	Until Limit
	// Log receives one line of text for every input and output of a simulated process. If
	// it is nil, the run is many times faster.
	Log func(line string)

	// Observe receives the same events as Log, as structs instead of text. It slows the run
	// down as much as Log does.
	Observe func(history.Moment)

	// Statistics receives each broker's statistics once a second; now is virtual time. It
	// may be nil.
	Statistics func(now int64, broker string, s *step.Stats)

	mount     func(simdir.Config) simdir.Dir              // starts the real data directory code on a simulated disk
	openHTTP  func(simhttp.Config) simhttp.Server         // starts the real HTTP handlers
	frames    func() string                               // returns the broker's call stack; may be nil
	footprint func(*core.Core) (bytes int64, entries int) // measures a broker's memory use; may be nil
	remains   func(core any) string                       // searches a broker for leftovers; may be nil
}

// Limit is a point at which a run stops. A zero field means no limit.
type Limit struct {
	Steps uint64 // number of traced inputs and outputs, counted like Result.Events
	Time  int64  // virtual time in ns
}

// Result holds the output of a run. The verdict comes from the checker and is not included.
type Result struct {
	TraceHash   uint64   // hash of every input and output of every simulated process
	Checkpoints []uint64 // the trace hash so far, sampled every CheckpointEvery events
	Events      uint64   // number of traced inputs and outputs of the simulated processes
	Steps       uint64   // number of events that were passed to a broker's or client's state machine
	Elapsed     int64    // virtual duration of the run, in ns

	Faults    []faults.Entry // record of each fault; nil if the chaos phase never began
	Histories []Stream       // history of each process, starting with the harness
	States    []State        // state file of each workload process
	Logs      []State        // log of each broker, one timestamped line per entry

	Bites    []Bites     // how often each kind of disk fault took effect
	Met      network.Met // packets between brokers that faults duplicated or corrupted
	Points   []Count     // how often each named point in the broker's code was reached
	Guards   []Count     // how often each guard and each lowered threshold of the broker decided something; may be 0
	Overload []string    // figures of the overload, as lines of text; nil if the run had none
	WarmedUp bool        // the warm-up phase got as many acks as the plan requires
	Partial  bool        // the run stopped early at Options.Until
}

// Stream is the history of one process.
type Stream struct {
	Name   string
	Events []history.Event
}

// State is the content of a process's state file or log.
type State struct {
	Name    string
	Content []byte
}

// Bites counts how often one kind of disk fault took effect.
type Bites struct {
	Kind  string
	Times int64
}

// Count is the number of times that a named point in the broker's code was reached.
type Count struct {
	Name  string
	Times int64
}
