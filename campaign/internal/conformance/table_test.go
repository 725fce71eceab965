package conformance

import "pestle/faults"

// Row is one test case: a fault to inject, and a predicate that checks its observable
// effect.
type Row struct {
	Fault  faults.Fault   // the fault to inject, with its target and parameters
	Says   string         // description of the expected effect
	Beside []faults.Fault // supporting faults needed to see the effect; Anchor.At is relative to Fault
	Rest   int64          // fault-free time afterwards, in ns; 0 means usualRest

	// Seen returns nil if the run shows the effect, or an error that says what is missing.
	Seen func(*Run, Window) error
}

// Table returns all test cases: at least one for each kind of fault that both the simulator
// and Docker support.
func Table() []Row {
	var rows []Row
	for _, g := range groups() {
		rows = append(rows, g.rows...)
	}
	return rows
}

// group is a sequence of test cases that can share one run.
type group struct {
	name string
	cast setup
	rows []Row
}

// groups divides the test cases into runs. A fault that may stop a broker permanently gets
// its own run.
func groups() []group {
	return []group{
		{"process", singleBrokerSetup(), append(processRows(), clockRows()...)},
		{"disk", singleBrokerSetup(), diskRows()},
		{"network", singleBrokerSetup(), networkRows()},
		{"cluster", clusterSetup(), clusterRows()},
		{"rotten", lateConsumerSetup(), []Row{bitRotRow()}},
		{"misdirected", mediaFaultSetup(), []Row{misdirectedRow()}},
		{"lost", mediaFaultSetup(), []Row{lostRow()}},
		{"lying", lyingDiskSetup(), []Row{unsyncedRow()}},
	}
}
