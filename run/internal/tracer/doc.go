// Package tracer runs an unmodified service under ptrace. It reports the service's reads and
// writes to the harness, and holds a thread before a write when the harness says so. It never
// interprets the data; package steps does.
//
//	err := tracer.Run(ctx, tracer.Options{Dir: dir, Instance: "worker-1", Service: "worker", Args: args})
//	// Run returns only if the service could not be started.
//
// The process that calls Run is the launcher. It is the parent of the service, so it needs no
// privilege. A seccomp filter stops the service only at the calls of interest. The service has a
// process group of its own, to which the launcher forwards signals, so a signal arrives once
// whether it was sent to the launcher or to the launcher's group. If the launcher dies, the
// kernel kills the service, and skips the calls at which its threads were stopped.
package tracer

// Options describes one start of an instance.
type Options struct {
	Dir      string   // the directory of the harness's socket
	Instance string   // the name of the instance
	Service  string   // the name that all instances of the same program share
	Args     []string // the service's command, which must not be empty
}
