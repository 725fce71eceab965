// Package fleet runs campaigns: every combination of scenario and seed, spread over worker
// processes. A run that crashes or hangs costs only one seed, and single-threaded
// simulations can use every CPU.
//
// The package manages the workers, their protocol and the campaign directory. The checker
// evaluates each run inside a worker, and package result groups the failures.
//
//	c, err := fleet.Run(ctx, fleet.Options{
//		Scenarios: sources, From: 1, Seeds: 2000, Parallel: runtime.GOMAXPROCS(0), Dir: dir,
//		Worker: []string{os.Args[0], "campaign-worker"},
//	})
//	fmt.Println(c.Status, len(c.Findings))
//
// # The directory
//
//	results.ndjson  the campaign's identity, then one record per attempt at a run, in completion order
//	campaign.json   the summary; see package result
//	report.html     the summary as a web page; see package overview
//	runs/           run directories: all real runs; the first, shortest and shrunk simulated run of each finding
//	logs/           the workers' standard error; absent if they wrote nothing
//
// Each line of results.ndjson is appended with a single write when its run finishes, and
// there is no other state. Restarting the same campaign in the directory, after an
// interrupt or a kill, runs the seeds that have no final result. A run that was cut off is
// checked as far as it got, and a failure is always final. A torn last line is truncated. A
// lock on the file excludes a second campaign and is released when the process exits.
//
// # The workers
//
// A worker is the pestle binary. It reads JSON lines from standard input and writes one
// response line for each to standard output. The first request holds the scenarios and is
// answered with "ready"; each later request is a job for one run. The worker exits at the
// end of its input. It is started from a dedicated thread with a parent-death signal, so a
// killed parent leaves no workers behind.
//
// Simulated runs are checked in memory, with GOMAXPROCS=1, and write no files. Every
// failing run and 5 % of the others, chosen by a hash of the seed, are run twice. A
// different trace is a harness error that names the first differing event.
//
// # Runs at the same time
//
// Unless the user fixes their number, runs with real processes or containers start while all of them
// fit into 60 % of the CPUs and of the free memory, up to four for each CPU and 64 in all. Runs of
// Pestle's broker in Docker may fill 85 % of the CPUs. Fewer start once brokers have waited for a CPU.
// capacity.go has the rules.
package fleet
