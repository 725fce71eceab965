package driver

import (
	"cmp"
	"math"
	"strings"
	"time"

	"pestle/faults/proctree"
	"pestle/history"
	"pestle/internal/runnote"
	"pestle/internal/wait"
	"pestle/systems"
	"pestle/systems/target"
)

// Background clients add load and run their own checks. A problem that they report is a
// violation if it lasts for complaintFor. It is rechecked every complaintEvery.
const complaintFor, complaintEvery = 20 * time.Second, 200 * time.Millisecond

// setUpNeighbours starts the plan's background clients (workload.neighbours) and returns how long
// that took, in ns. It runs on a background goroutine.
func (l *runner) setUpNeighbours(nodes []systems.Node) (took int64) {
	system, shared := l.system.(systems.Shared)
	if !shared || l.Plan.Workload.Neighbours == (target.Neighbours{}) {
		return 0
	}
	began := time.Now()
	neighbours, err := system.Settle(l.ctx, nodes, l.Plan.Workload.Neighbours)
	if err != nil {
		return 0 // the run is over
	}
	took = int64(time.Since(began))
	l.post(func() {
		l.check(l.history.note(runnote.Line[history.Event](runnote.Settled{Took: took})))
		l.neighbours = neighbours
		l.recordMemory()
		neighbours.Disturb(l.ctx)
	})
	return took
}

// checkNeighbours records, after the drain phase, the brokers' memory use and any problem
// that the background clients keep reporting. It blocks the run.
func (l *runner) checkNeighbours() {
	if l.neighbours == nil {
		return
	}
	l.recordMemory()
	l.check(l.history.note(history.Event{Ev: history.Note, What: history.NoteWatched, Text: history.InvariantNeighbours}))
	ctx, cancel := wait.WithTimeout(l.ctx, complaintFor)
	defer cancel()
	var previous string
	for ; ; wait.Sleep(l.ctx, complaintEvery) {
		complaint := strings.Join(l.neighbours.Complaints(ctx, l.members(""), l.replaced), "; ")
		if complaint == "" {
			return
		}
		if ctx.Err() != nil { // the timeout may have cut the last check short, so prefer the previous result
			l.check(l.history.note(history.Event{
				Ev: history.Note, What: history.NoteInvariant, Target: "the cluster", Text: history.InvariantNeighbours + ": " + cmp.Or(previous, complaint),
			}))
			return
		}
		previous = complaint
	}
}

// recordMemory records the resident memory of each running broker.
func (l *runner) recordMemory() {
	for _, n := range l.members("") {
		if bytes := proctree.Resident(l.Host.Pid(l.ctx, n.Name)); bytes > 0 {
			sample := runnote.Memory{Broker: n.Name, Bytes: min(bytes, math.MaxInt32)} // MaxInt32 is the largest size a history line can hold
			l.check(l.history.note(runnote.Line[history.Event](sample)))
		}
	}
}
