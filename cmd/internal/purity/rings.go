package purity

import "path"

// Package is one package of ring 0, the deterministic part of Pestle.
type Package struct {
	Path string // import path

	// Drivers names the package's files that may do I/O or be nondeterministic (ring 1).
	// All other files, including new ones, are ring 0. Ring-0 code in any package must not
	// use anything declared in a driver file.
	Drivers []string
}

// Rings is the table of ring-0 packages, in import-path order.
type Rings []Package

// Pestle lists this module's deterministic (ring 0) packages. Packages that are not listed
// may do I/O.
var Pestle = Rings{
	{Path: "pestle/broker/internal/client"},
	{Path: "pestle/broker/internal/cluster"},
	{Path: "pestle/broker/internal/codec"},
	{Path: "pestle/broker/internal/spare"},
	{Path: "pestle/broker/internal/consensus"},
	{Path: "pestle/broker/core"},
	{Path: "pestle/broker/internal/delivery"},
	{Path: "pestle/broker/index"},
	{Path: "pestle/broker/internal/flow"},
	{Path: "pestle/broker/internal/guard"},
	{Path: "pestle/broker/internal/waits"},
	{Path: "pestle/broker/internal/journalv1"},
	{Path: "pestle/broker/internal/newjournal"},
	{Path: "pestle/broker/internal/policy"},
	{Path: "pestle/broker/internal/relay"},
	{Path: "pestle/broker/internal/retention"},
	{Path: "pestle/broker/internal/keyvalue"},
	{Path: "pestle/broker/internal/tally"},
	{Path: "pestle/broker/journal"},
	{Path: "pestle/broker/nsq"},
	{Path: "pestle/broker/internal/proposal"},
	{Path: "pestle/broker/internal/replica"},
	{Path: "pestle/broker/state"},
	{Path: "pestle/broker/step"},
	{Path: "pestle/broker/internal/storage"},
	{Path: "pestle/checker"},
	{Path: "pestle/internal/finding"},
	{Path: "pestle/checker/internal/model"},
	{Path: "pestle/internal/phrase"},
	{Path: "pestle/services"},
	{Path: "pestle/services/check"},
	{Path: "pestle/faults"},
	{Path: "pestle/hazards"},
	{Path: "pestle/history"},
	{Path: "pestle/history/failover"},
	{Path: "pestle/history/queue"},
	{Path: "pestle/internal/appnote"},
	{Path: "pestle/internal/filepoint"},
	{Path: "pestle/internal/gap"},
	{Path: "pestle/internal/ondisk/marks"},
	{Path: "pestle/internal/runnote"},
	{Path: "pestle/internal/sidetopic"},
	{Path: "pestle/internal/nsqframe"},
	{Path: "pestle/run/generator"},
	{Path: "pestle/internal/worlds"},
	{Path: "pestle/run"},
	{Path: "pestle/services/internal/inputs"},
	{Path: "pestle/run/internal/brokers/messages"},
	{Path: "pestle/services/trials"},
	{Path: "pestle/scenarios", Drivers: []string{"load.go", "load_mix.go", "secrets.go", "secrets_settings.go"}},
	{Path: "pestle/internal/form", Drivers: []string{"expand.go", "pairs.go", "source.go", "yaml.go"}},
	{Path: "pestle/sim", Drivers: []string{"run.go"}}, // run.go replaces crypto/rand.Reader during a run; see pestle/sim/internal/chance
	{Path: "pestle/faults/clock/skew"},
	{Path: "pestle/sim/internal/disk"},
	{Path: "pestle/faults/disk/powerloss"},
	{Path: "pestle/sim/internal/overload"},
	{Path: "pestle/sim/internal/promise"},
	{Path: "pestle/sim/internal/scene"},
	{Path: "pestle/sim/internal/simdir", Drivers: []string{"rules.go", "syscalls.go", "workers.go"}}, // these run broker/server/datadir in coroutines
	{Path: "pestle/sim/internal/simhttp", Drivers: []string{"coroutines.go"}},                        // this runs the broker's HTTP handlers
	{Path: "pestle/sim/invariant"},
	{Path: "pestle/sim/internal/network"},
	{Path: "pestle/history/random"},
	{Path: "pestle/sim/internal/schedule"},
	{Path: "pestle/systems/nsqclient", Drivers: []string{"sockets.go"}},
	{Path: "pestle/systems/target", Drivers: []string{"config_files.go"}},
	{Path: "pestle/workload"},
}

// find returns the table's row for the package at path.
func (r Rings) find(path string) (Package, bool) {
	for _, p := range r {
		if p.Path == path {
			return p, true
		}
	}
	return Package{}, false
}

// isDriver reports whether the base name of file is one of p's driver files.
func (p Package) isDriver(file string) bool {
	for _, name := range p.Drivers {
		if path.Base(file) == name {
			return true
		}
	}
	return false
}
