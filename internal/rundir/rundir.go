// Package rundir defines the layout of a run directory, for the packages that write one and
// for those that read one. docs/reference/file-formats.md describes the files.
//
// # The smaller files
//
//   - history.incomplete: Left by a simulated run that was cut off while its history was saved.
//     Such a history is not checked.
//   - vm.json: The vm world only: what the guest read. It has the version and sha256 of qemu and of
//     the kernel, boot_sha256, the job and the files.
//   - log-times.ndjson: Real processes only: when each broker's log grew. The first line has the
//     history's clock (t) and the wall clock (wall); the others have t, log and size.
//   - simulation.json: Only after a failure of Pestle's broker with real processes: what the
//     simulator showed. It has the result (same-failure, other-failure, no-failure or unsupported),
//     a sentence, the number of runs, and the scheduler seed (noise) with which the plan fails. The
//     key "smallest" has the relative path of the shrunk run.
//
// A killed process can leave a torn last line in its file under history/. It records each event
// before it acts on it, so pestle check RUN warns and checks the rest. Any other damage is reported
// with the file and line, and exit code 2.
package rundir

import "path/filepath"

// Files in a run directory.
const (
	PlanName    = "plan.json"     // the plan; the workload processes read it
	FaultsName  = "faults.ndjson" // the outcome of each planned fault
	VerdictName = "verdict.json"  // the verdict, for programs
	ReportName  = "report.html"   // the verdict, for people

	SecretsName = "secrets.json" // the values of the plan's secrets; never part of a result

	LogTimesName    = "log-times.ndjson"  // when the brokers' logs grew
	BrokerStateName = "broker-state.json" // what the brokers said about their own state

	SimulationName = "simulation.json" // what the simulator showed of a failure with real processes

	ImageName = "vm.json" // the inputs of a run in the vm world
)

// Subdirectories of a run directory.
const (
	HistoryDir = "history" // the events that each process recorded
	StateDir   = "state"   // the state files that let a killed client resume
	LogsDir    = "logs"    // the output of each process
	DataDir    = "data"    // one data directory for each broker

	ImageFilesDir = "vm-files" // in a pack, the contents that ImageName refers to
)

// Plan returns the path of the plan in the run directory dir.
func Plan(dir string) string { return filepath.Join(dir, PlanName) }

// History returns the path of the history file that a process writes.
func History(dir, process string) string { return filepath.Join(dir, HistoryDir, process+".ndjson") }

// State returns the path of a client's state file.
func State(dir, process string) string { return filepath.Join(dir, StateDir, process+".state") }

// Log returns the path of the file that receives the output of a process.
func Log(dir, process string) string { return filepath.Join(dir, LogsDir, process+".log") }

// Data returns the path of a broker's data directory.
func Data(dir, broker string) string { return filepath.Join(dir, DataDir, broker) }

// CampaignResultsName is the file in a campaign's directory that has the result of each run.
const CampaignResultsName = "results.ndjson"
