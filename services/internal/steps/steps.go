// Package steps learns the writes that a service makes for one input, and holds a thread before
// one of them or makes it fail. It gets the service's calls from package tracer, and knows no broker's or
// database's protocol. It never decides when to inject a fault.
//
//	w, err := steps.Listen(config)
//	args = steps.Command(pestle, config.Dir, "worker-1", "worker", args) // start this
//	w.BeginSample()
//	w.EndSample("") // after a while without input
//	w.BeginSample()
//	w.EndSample(id) // after one input; repeat this a few times
//	w.Arm(w.Learn()[0].Key, func(hit steps.Hit) { hits <- hit })
//	w.Release()
//
// Learning and matching do no I/O. Both pass calls through a sieve, which removes what an idle
// service does too and merges the writes of one transaction. What remains in most samples is a step.
package steps

import (
	"path/filepath"

	"pestle/internal/appnote"
)

// Config connects a Watcher to a run. All functions are required. They are called concurrently,
// with no lock held, and may call the Watcher's methods except Close.
type Config struct {
	Dir     string                      // the directory for the socket
	FindIDs func(data []byte) []string  // returns the ids of the inputs that the data names
	NameOf  func(address string) string // names the peer at host:port or a socket's path, or returns ""
	// Handled says that an instance has read or written data that names an input, once for each
	// start of the instance. A hidden id is reported only if EndSample or Expect has named it.
	Handled  func(instance, input string)
	Untraced func(instance, why string) // says that an instance runs without being watched
	// Note passes on what the faults on calls bring about.
	Note func(appnote.Note)
}

// Step is a write that handling an input causes.
type Step struct {
	Key        string // the same across restarts, instances, runs and ports
	Service    string
	Name       string // a noun phrase, such as "the write to PostgreSQL"
	Sample     string // the first words of the data, or "" if it is encrypted or may be a login
	Medium     appnote.Medium
	Child      bool // it is made by a process whose death differs from the instance's
	ByPosition bool // the id was hidden, so the step is known by its destination, size and order
	Continues  bool // the thread that has made the previous step of its service makes it
	SameCall   bool // it follows that step on one connection, with no read between them
}

// Hit says that a thread is held before a step.
type Hit struct {
	Instance string
	Input    string // "" if unknown
	Name     string // for a step of an error path, its name
}

// Command returns a command that runs args under the launcher in program, which is pestle.
func Command(program, dir, instance, service string, args []string) []string {
	if absolute, err := filepath.Abs(dir); err == nil { // the service may start in another directory
		dir = absolute
	}
	return append([]string{program, "workload", "trace", "--dir", dir, "--instance", instance, "--service", service, "--"}, args...)
}
