// Package worlds describes the worlds in which a plan can run. Other packages ask what a
// world can do, and never compare its name.
//
//	if !worlds.Has(name, worlds.TLS) {
//		return fmt.Errorf("--world %s does not support TLS", name)
//	}
//
// A new world needs a row in this package's table, and a host in campaign/worlds.go.
//
// A world with real processes implements driver.Host.
package worlds

import "slices"

// The names of the worlds.
const (
	Sim     = "sim"     // everything simulated, in one process
	Process = "process" // real processes on this machine
	Docker  = "docker"  // real processes in containers, each with a network of its own
	VM      = "vm"      // real processes inside an emulated machine
)

// Capability is something that only some worlds provide.
type Capability uint32

const (
	// Simulated means that Pestle's own broker and its clients run in the simulator. A run
	// repeats exactly, and has a trace of its events.
	Simulated Capability = 1 << iota
	// Processes means that brokers and clients are real programs with real sockets. Such a
	// run needs Linux.
	Processes
	// UserPrograms means that the user's own programs can run: client programs, systems
	// that a file describes, other releases of a broker, and the commands of faults.
	UserPrograms
	// ExistingCluster means that the target can be a cluster that is already running.
	ExistingCluster
	// TLS means that brokers and clients can use TLS.
	TLS
	// Discovery means that consumers can find brokers through a directory.
	Discovery
	// AdminCalls means that the harness can make a system's administrative calls.
	AdminCalls
	// ShapesMachine means that a plan can choose the kind of disk, and how the network
	// behaves when no fault is active.
	ShapesMachine
	// LimitsResources means that a fault can limit a process's CPU time and memory.
	LimitsResources
	// DiskFaultsInAnySystem means that disk faults reach unmodified programs, and not only
	// Pestle's own broker.
	DiskFaultsInAnySystem
	// BrokerState means that the harness can see enough of a broker's internal state to
	// check its invariants.
	BrokerState
	// Descriptors means that the harness can list and limit a broker's file descriptors.
	Descriptors
	// NamedSideTopics means that the side topics that a scenario names as features run.
	NamedSideTopics
	// DrawnSideTopics means that the side topics that are drawn at random run too.
	DrawnSideTopics
	// PromptKills means that a kill takes effect at the time that the history records.
	// Docker takes 100 ms or more.
	PromptKills
	// Emulated means that the process world runs inside an emulated machine. A run repeats
	// exactly, whatever the host's load, and no fault needs root on the host.
	Emulated
	// Images means that the processes run in containers, which can be those of a Compose project.
	// The harness can run in one too, so this machine need not run Linux.
	Images
	// FilePoints means that a fault can wait for a file operation of a broker.
	FilePoints
)

// world describes one world.
type world struct {
	name         string
	capabilities Capability
}

// table lists the worlds in the order in which help and documentation name them.
func table() []world {
	const process = Processes | UserPrograms | TLS | Discovery | AdminCalls | DiskFaultsInAnySystem |
		BrokerState | Descriptors | NamedSideTopics | PromptKills
	return []world{
		{Sim, Simulated | ShapesMachine | LimitsResources | BrokerState | NamedSideTopics | DrawnSideTopics | PromptKills},
		{Process, process | ExistingCluster | FilePoints},
		{Docker, Processes | AdminCalls | ShapesMachine | LimitsResources | Images},
		{VM, process | Emulated},
	}
}

// With returns the names of the worlds that have all the given capabilities.
func With(wanted Capability) []string {
	var names []string
	for _, w := range table() {
		if w.capabilities&wanted == wanted {
			names = append(names, w.name)
		}
	}
	return names
}

// Names returns the names of all worlds.
func Names() []string { return With(0) }

// Exists reports whether a world has this name.
func Exists(name string) bool { return slices.Contains(Names(), name) }

// Has reports whether the named world exists and has all the given capabilities.
func Has(name string, wanted Capability) bool {
	for _, w := range table() {
		if w.name == name {
			return w.capabilities&wanted == wanted
		}
	}
	return false
}

// IsSimulated reports whether the named world is the simulator.
func IsSimulated(name string) bool { return Has(name, Simulated) }

// Repeats reports whether a run in the named world repeats exactly.
func Repeats(name string) bool { return Has(name, Simulated) || Has(name, Emulated) }

// Inner returns the world that runs inside the named one, or else the name itself. A scenario
// that lists the inner world runs in both.
func Inner(name string) string {
	if Has(name, Emulated) {
		return Process
	}
	return name
}
