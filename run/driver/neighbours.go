package driver

import (
	"cmp"
	"context"
	"math"
	"strings"
	"time"

	"pestle/faults/proctree"
	"pestle/history"
	"pestle/systems"
	"pestle/systems/target"
)

// A complaint of the neighbours counts when it has stood for so long; they are asked so often.
const complaintFor, complaintEvery = 20 * time.Second, 200 * time.Millisecond

// settle gives the brokers the neighbours of the plan. It goes on beside the run, and returns
// how long it took, in ns.
func (l *live) settle(nodes []systems.Node) (took int64) {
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
	l.later(func() {
		l.check(l.diary.note(history.Event{Ev: history.Note, What: history.NoteSettled, Defer: took}))
		l.neighbours = neighbours
		l.weigh()
		neighbours.Disturb(l.ctx)
	})
	return took
}

// visit notes, after the drain, what the neighbours complain of, and what they have cost.
// The run stands still meanwhile.
func (l *live) visit() {
	if l.neighbours == nil {
		return
	}
	l.weigh()
	l.check(l.diary.note(history.Event{Ev: history.Note, What: history.NoteWatched, Text: history.InvariantNeighbours}))
	ctx, cancel := context.WithTimeout(l.ctx, complaintFor)
	defer cancel()
	var stands string
	for ; ; time.Sleep(complaintEvery) {
		complaint := strings.Join(l.neighbours.Complaints(ctx, l.members(""), l.replaced), "; ")
		if complaint == "" {
			return
		}
		if ctx.Err() != nil { // which may have cut this one short
			l.check(l.diary.note(history.Event{
				Ev: history.Note, What: history.NoteInvariant, Target: "the cluster", Text: history.InvariantNeighbours + ": " + cmp.Or(stands, complaint),
			}))
			return
		}
		stands = complaint
	}
}

// weigh notes how much memory each broker has that runs.
func (l *live) weigh() {
	for _, n := range l.members("") {
		if bytes := proctree.Resident(l.Host.Pid(l.ctx, n.Name)); bytes > 0 {
			l.check(l.diary.note(history.Event{Ev: history.Note, What: history.NoteMemory, Target: n.Name, Size: min(bytes, math.MaxInt32)})) // the most that a line takes
		}
	}
}
