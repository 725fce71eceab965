package conformance

import "pestle/faults"

// Row describes and checks one observable effect of a kind of fault.
type Row struct {
	Fault  faults.Fault   // the fault to inject, with its target and parameters
	Says   string         // description of the expected effect
	Beside []faults.Fault // supporting faults needed to see the effect; Anchor.At is relative to Fault
	Rest   int64          // fault-free time afterwards, in ns; 0 means usualRest

	// Seen returns nil if the run shows the effect, or an error that says what is missing.
	Seen func(*Run, Window) error
}

// Table returns all rows: at least one for each kind of fault that both worlds support.
func Table() []Row {
	var rows []Row
	for _, g := range groups() {
		rows = append(rows, g.rows...)
	}
	return rows
}

// group is a sequence of rows that can share one run.
type group struct {
	name string
	cast cast
	rows []Row
}

// groups divides the rows into runs. A fault that may stop a broker permanently gets its
// own run.
func groups() []group {
	return []group{
		{"process", together(), append(processRows(), clockRows()...)},
		{"disk", together(), diskRows()},
		{"network", together(), networkRows()},
		{"cluster", clustered(), clusterRows()},
		{"rotten", lonely(), []Row{bitRotRow()}},
		{"misdirected", harmed(), []Row{misdirectedRow()}},
		{"lost", harmed(), []Row{lostRow()}},
		{"lying", lying(), []Row{unsyncedRow()}},
	}
}
