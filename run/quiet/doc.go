// Package quiet lets a process of a run ask the harness to stop injecting faults for a
// number of seconds, like Antithesis' stop-faults command.
//
// The package handles the request and response files in a shared directory, and the lock
// that shows that the harness is alive. Healing the faults and deciding when the run is
// quiet is left to package run.
//
// In the harness:
//
//	desk, err := quiet.Open(filepath.Join(runDir, quiet.Dir))
//	requests, err := desk.Requests() // new requests only
//	err = desk.Answer(requests[0], quiet.Answer{Quiet: true, Until: until})
//
// In a process, which blocks until the faults have stopped:
//
//	answer, err := quiet.Ask(ctx, os.Getenv(quiet.DirVariable), 30)
//
// Requests and responses are written to a temporary name and renamed, so a reader never
// sees a partial file. In these file names, n is 16 hex digits:
//
//	harness      empty; the harness holds a lock (flock) on it while it runs
//	n.request    {"schema":1,"seconds":30}; the harness removes it after reading it
//	n.answer     {"schema":1,"quiet":true,"until":…} or {"schema":1,"quiet":false,"reason":"…"}; the requester removes it
//	stop-faults  process world only: a link to the Pestle binary, which sends the request
package quiet

const (
	// Dir is the name of the request directory inside a run directory.
	Dir = "quiet"

	// LinkName is the name under which the Pestle binary acts as the stop-faults command.
	LinkName = "stop-faults"

	// Variable is the environment variable that gives every workload process the path of
	// the stop-faults command. Antithesis defines the name.
	Variable = "ANTITHESIS_STOP_FAULTS"

	// DirVariable is the environment variable that holds the path of the request directory.
	DirVariable = "PESTLE_QUIET_DIR"

	// MaxSeconds is the longest fault-free period that one request can ask for: an hour,
	// longer than any run. For more, send another request.
	MaxSeconds = 3600
)
