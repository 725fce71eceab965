package driver

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"pestle/faults/proctree"
	"pestle/history"
	"pestle/internal/rundir"
	"pestle/internal/wait"
	"pestle/scenarios"
	"pestle/systems"
)

// This file measures the brokers' descriptors and disk use from outside, if the plan asks
// for that.

const (
	measureEvery = 250 * time.Millisecond

	// A leak is a violation if this many measurements in a row find it. Counting
	// measurements instead of time gives a broker longer on a busy machine.
	quietMeasurements, finalMeasurements = 10, 60

	// mostOpenFiles is twice the number of journal files that a broker keeps open.
	mostOpenFiles = 32
)

// A leak describes a violated invariant as "name: details". It is "" if there is none.
type leak = string

// phaseChanged starts and stops the background work that belongs to one part of a run.
func (l *runner) phaseChanged(phase string) {
	if l.endPhase != nil {
		l.endPhase()
	}
	var ctx context.Context
	ctx, l.endPhase = context.WithCancel(l.ctx)
	nodes := l.members("")
	switch phase {
	case history.PhaseChaos, history.PhaseQuietEnd:
		if surging, ok := l.neighbours.(systems.Surging); ok {
			surging.Surge(ctx, nodes)
		}
	case history.PhaseQuiet:
		if l.Plan.CheckResources {
			for _, n := range nodes {
				go l.watchFiles(ctx, n)
			}
		}
	}
}

// watchFiles checks a broker's open files during a quiet window.
func (l *runner) watchFiles(ctx context.Context, n systems.Node) {
	found := lasting(ctx, quietMeasurements, measureEvery, func() leak {
		open, _ := proctree.OpenDescriptors(l.Host.Pid(ctx, n.Name)) // a broker that is down holds nothing
		return leakedFiles(open, l.dataDir(n))
	})
	if found != "" {
		l.post(func() { l.reportLeak(n, found) })
	}
}

// checkResources checks every broker's descriptors and disk use after the drain. It blocks
// the run.
func (l *runner) checkResources() {
	if !l.Plan.CheckResources {
		return
	}
	nodes := l.members("")
	leaks, measured := make([]leak, len(nodes)), make([]bool, len(nodes))
	var all sync.WaitGroup
	for i, n := range nodes {
		all.Go(func() {
			leaks[i] = lasting(l.ctx, finalMeasurements, measureEvery, func() leak {
				pid := l.Host.Pid(l.ctx, n.Name)
				open, err := proctree.OpenDescriptors(pid)
				if err != nil {
					return ""
				}
				measured[i] = true
				return cmp.Or(leakedFiles(open, l.dataDir(n)), leakedSockets(open, len(nodes)), l.leakedDisk(n, pid))
			})
		})
	}
	all.Wait()
	for i, n := range nodes {
		if measured[i] {
			l.check(l.history.note(history.Event{Ev: history.Note, What: history.NoteWatched, Target: n.Name, Text: history.WatchedResources}))
		}
		if leaks[i] != "" {
			l.reportLeak(n, leaks[i])
		}
	}
}

func (l *runner) reportLeak(n systems.Node, found leak) {
	l.check(l.history.note(history.Event{Ev: history.Note, What: history.NoteInvariant, Target: n.Name, Text: found}))
}

// dataDir returns a broker's data directory as /proc names it.
func (l *runner) dataDir(n systems.Node) string {
	dir := rundir.Data(l.Dir, n.Name)
	if resolved, err := filepath.EvalSymlinks(dir); err == nil {
		return resolved
	}
	return dir
}

// lasting returns the leak that measure finds the given number of times in a row. It
// returns "" as soon as a measurement finds none, or ctx is done.
func lasting(ctx context.Context, times int, every time.Duration, measure func() leak) leak {
	for {
		found := measure()
		if times--; ctx.Err() != nil {
			return ""
		}
		if found == "" || times == 0 {
			return found
		}
		wait.Sleep(ctx, every)
	}
}

// leakedFiles checks the descriptors that a broker holds in its data directory.
func leakedFiles(open proctree.Descriptors, dir string) leak {
	elsewhere := func(path string) bool { return path != dir && !strings.HasPrefix(path, dir+"/") }
	if deleted := slices.DeleteFunc(slices.Clone(open.Deleted), elsewhere); len(deleted) > 0 {
		return fmt.Sprintf("descriptors: it holds deleted files open, whose disk space is not freed: %s and %d more", filepath.Base(deleted[0]), len(deleted)-1)
	}
	files := slices.DeleteFunc(slices.Sorted(slices.Values(open.Files)), elsewhere)
	for i := 1; i < len(files); i++ {
		if files[i] == files[i-1] {
			return fmt.Sprintf("descriptors: it holds %s open more than once", filepath.Base(files[i]))
		}
	}
	if len(files) > mostOpenFiles {
		return fmt.Sprintf("descriptors: it holds %d files of its data directory open; at most %d are expected, however large the journal is", len(files), mostOpenFiles)
	}
	return ""
}

// leakedSockets checks for connections that a broker has not closed. A broker may notice
// only at its next write that another broker has gone, so one is allowed for each broker.
func leakedSockets(open proctree.Descriptors, brokers int) leak {
	if n := len(open.DeadSockets); n > brokers {
		return fmt.Sprintf("descriptors: it holds %d sockets open that the other side has closed", n)
	}
	return ""
}

// leakedDisk compares the size of a broker's data directory with its unfinished messages.
func (l *runner) leakedDisk(n systems.Node, pid int) leak {
	system, ok := l.system.(systems.Storing)
	if !ok || slices.Contains(l.replaced, n) {
		return ""
	}
	ctx, cancel := wait.WithTimeout(l.ctx, findWithin)
	defer cancel()
	messages, err := system.StoredMessages(ctx, n)
	if err != nil {
		return "" // other properties report a broker that does not respond
	}
	// The directory may be a mount that only the run's processes see.
	files, _ := os.ReadDir(fmt.Sprintf("/proc/%d/root%s", pid, l.dataDir(n)))
	used := int64(0)
	for _, f := range files {
		if info, err := f.Info(); err == nil && info.Mode().IsRegular() {
			used += info.Size()
		}
	}
	if allowed := allowedDisk(l.Plan, messages); used > allowed {
		return fmt.Sprintf("disk-use: its data directory has %d bytes in %d files after the drain; %d unfinished messages justify at most %d bytes", used, len(files), messages, allowed)
	}
	return ""
}

// allowedDisk returns how many bytes a broker may use for the given number of unfinished
// messages. Compaction keeps a journal within four times its live data. Some more files are
// partly used or preallocated, and a file that starts with a large record has room for two
// more of that size.
func allowedDisk(plan scenarios.Plan, messages int64) int64 {
	const spareFiles, defaultFileSize, defaultLargest, overhead = 12, 16 << 20, 1 << 20, 256
	var k scenarios.Knobs
	if plan.Target.Knobs != nil {
		k = plan.Target.Knobs.Widest()
	}
	message := plan.Workload.Neighbours.BulkSize
	record := message
	for _, p := range plan.Workload.Producers {
		size := int64(p.MaxSize)
		record = max(record, size*max(1, p.BatchMax))
		if p.EdgePermille > 0 {
			size = cmp.Or(k.Largest, defaultLargest)
		}
		message = max(message, size)
	}
	return 4*messages*(message+overhead) + spareFiles*(cmp.Or(k.FileSize, defaultFileSize)+2*max(record, message))
}
