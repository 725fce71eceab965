package sim

import (
	"fmt"
	"runtime"
	"strings"

	"pestle/broker/core"
	"pestle/internal/footprint"
	"pestle/sim/internal/chance"
	"pestle/sim/internal/simdir"
	"pestle/sim/internal/simhttp"
)

// This file is exempt from the package's determinism lint: it redirects crypto/rand for the
// deterministic code in the rest of the package.

// Run executes a plan. An error means that the harness failed, never the system under test;
// the result then covers the run up to the failure. Concurrent calls in one process run one
// at a time.
func Run(o Options) (Result, error) {
	var source raftRandom
	done, err := chance.Lend(&source)
	if err != nil {
		return Result{}, err
	}
	defer done()
	var mounts simdir.Mounts
	defer mounts.Close()
	var servers simhttp.Servers
	defer servers.Close()
	o.mount, o.openHTTP = mounts.Mount, servers.Open
	o.remains = footprint.Remains
	o.frames, o.footprint = frames, func(c *core.Core) (int64, int) { return footprint.Of(c, "pestle/broker/", "go.etcd.io/raft/") }
	return simulate(o, &source)
}

// frames returns the innermost broker functions on the current call stack, with their line
// numbers.
func frames() string {
	const most = 5
	var callers [64]uintptr
	var list []string
	stack := runtime.CallersFrames(callers[:runtime.Callers(1, callers[:])])
	for frame, more := stack.Next(); more && len(list) < most; frame, more = stack.Next() {
		if name, ours := strings.CutPrefix(frame.Function, "pestle/broker/"); ours {
			list = append(list, fmt.Sprintf("%s:%d", name, frame.Line))
		}
	}
	return strings.Join(list, " < ")
}

// Bisect runs two plans and returns the first event at which they differ. Pass the same
// plan twice to find nondeterminism, or a plan before and after a change. It compares
// periodic hashes of the two traces to find the first interval that differs, and formats
// only that interval as text.
func Bisect(a, b Options) (Divergence, error) {
	var source raftRandom
	done, err := chance.Lend(&source)
	if err != nil {
		return Divergence{}, err
	}
	defer done()
	var mounts simdir.Mounts
	defer mounts.Close()
	var servers simhttp.Servers
	defer servers.Close()
	a.mount, b.mount = mounts.Mount, mounts.Mount
	a.openHTTP, b.openHTTP = servers.Open, servers.Open
	return bisect(a, b, &source)
}
