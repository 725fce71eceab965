//det:ring0

package scenarios

import (
	"slices"

	"pestle/internal/form"
	"pestle/services"
)

// Scenario is a validated scenario file with its defaults filled in. Expand draws values
// from its ranges. Times are in nanoseconds.
type Scenario struct {
	Name     string
	About    string   // One-sentence description.
	Baseline string   // For a scenario that reproduces a known bug: the setting that avoids the bug, so that it must pass.
	General  string   // For a known-bug scenario: a general scenario that also finds the bug, or "".
	Worlds   []string // Worlds in which the scenario can run, the preferred one first.
	Target   Target

	world      string              // The world that In selected, or "" for the first of Worlds.
	nodes      []int64             // Possible cluster sizes; each seed draws one.
	settings   map[string][]string // Possible values of each target setting; each seed draws one.
	listed     map[string]int      // Number of values that the file lists for each setting, before any override.
	phases     Phases
	least      Workload // The workload with every range at its minimum.
	most       Workload // The workload with every range at its maximum.
	mode       faultMode
	faults     []faultLine
	properties []string
	claims     []string
	program    *ClientProgram // The user's client program, or nil.
	compose    *Compose       // The Compose project, or nil.

	knownOmissions []Omission      // The known triggers that the plans leave out.
	avoidedGroups  []string        // The fault groups that the key avoid leaves out.
	omittedParts   []string        // The parts that those triggers take out of the episodes.
	avoided        avoidedTriggers // What the key avoid takes out for the system's known bugs.
	unprivileged   bool            // Whether the process that loaded the scenario may not create disks, as only root with its capabilities may.

	mix []mixPart // The parts of a mix, which has only the exported fields besides.

	file form.Values // The file's values and their positions.
}

// faultMode is a scenario's way of choosing faults. It is the word of the key faults, or empty for a list.
type faultMode string

const (
	hazardFaults   faultMode = hazardsWord         // the seed draws episodes that test every hazard
	standardFaults faultMode = services.FaultsWord // the run learns the faults from the steps of a service
	fileFaults     faultMode = filesKey            // each seed fails one of a broker's file operations
)

// faultLine is one item of a scenario's faults list.
type faultLine struct {
	path   string // Key path in the file, such as faults.3.
	name   string // Optional name, for after.fault to refer to.
	kind   string
	target string
	chance int64 // Chance, in permille, that a plan includes this entry.
	times  form.Span
	length form.Span   // Duration of the fault (the key "for").
	params []parameter // Numeric parameters that this entry sets.
	aim    form.Span   // Delay after a send (the key "aim"); zero if the fault is not aimed.
	shape  string      // Partition shape, or "".
	peer   string      // Other end of the affected link, or "".
	last   bool        // Whether the fault runs after all timed faults ("when: last").
	after  *afterLine

	with      string // The condition on a setting, as SETTING=VALUE, or "".
	otherwise string // The kind of fault that replaces a power loss where none is possible, or "".

	group    string // Name of the fault group, or "".
	relative string // A target such as "same", or "". The field target then holds the target of the trigger.
	overlap  bool   // Whether the file asks for the fault to overlap its trigger.

	program, first, then string // Options of operator procedures, such as upgrades; see faults.Fault.

	admin adminOptions
}

// parameter is a numeric parameter of an entry in a scenario's faults list.
type parameter struct {
	name string
	span form.Span
}

// afterLine is the trigger of a fault in a scenario, written under the key "after". It
// waits for one of: a number of acks, a number of publish attempts, another fault, or a
// point in the broker's code.
type afterLine struct {
	acks, attempts form.Span
	fault          string // Name of the other fault entry to wait for.
	point          string
	count          form.Span // How many times the named point in the broker's code must be reached.
	process        string    // Broker that must reach the named point in its code, or "" for the default.
	delay          form.Span
	repeat         form.Span // Number of faults for each trigger.
}

// processes lists the names of the processes the scenario starts: brokers first,
// then producers and consumers.
func (s Scenario) processes() []string {
	return slices.Concat(brokersOf(s.Target), s.most.processes(), s.compose.processes())
}

// processes lists the names of the client processes.
func (w Workload) processes() []string {
	var names []string
	for _, p := range w.Producers {
		names = append(names, p.Name)
	}
	for _, c := range w.Consumers {
		names = append(names, c.Name)
	}
	for _, p := range (Plan{Workload: w}).service().Instances() {
		names = append(names, p.Name)
	}
	return names
}

// channels lists the names of the channels.
func (w Workload) channels() []string {
	var names []string
	for _, c := range w.Consumers {
		if !slices.Contains(names, c.Channel) {
			names = append(names, c.Channel)
		}
	}
	return names
}
