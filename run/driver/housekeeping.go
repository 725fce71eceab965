package driver

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"time"

	"pestle/history"
	"pestle/internal/runnote"
	"pestle/internal/wait"
	"pestle/systems"
)

// housekeepingEvery is the interval at which data directories are listed. A file that comes and
// goes in between is not counted.
const housekeepingEvery = 500 * time.Millisecond

// pausePerListing is the least ratio of a pause to the listing before it. Hundreds of files on FUSE
// can take longer than housekeepingEvery, and the main loop would then do nothing else.
const pausePerListing = 20

// watchHousekeeping records the brokers' log rewrites, snapshots and segment rolls until the run ends.
func (l *runner) watchHousekeeping() {
	system, ok := l.system.(systems.Housekeeper)
	if !ok || len(l.Plan.Target.Running) > 0 || l.Plan.Target.Undeclared {
		return
	}
	for _, n := range l.nodes {
		var watches []*fileWatch
		for _, h := range system.Housekeeping(l.Plan.Workload.Topic) {
			watches = append(watches, &fileWatch{Housekeeping: h})
		}
		go func() {
			var took time.Duration
			for wait.Sleep(l.ctx, max(housekeepingEvery, 50*l.Cycle, pausePerListing*took)) {
				if pid := l.Host.Pid(l.ctx, n.Name); pid != 0 {
					took = l.timeOnMainLoop(func() { l.noteHousekeeping(n, pid, watches) })
				}
			}
		}()
	}
}

// timeOnMainLoop waits until the main loop has run do or the run has ended, and returns how long do took.
func (l *runner) timeOnMainLoop(do func()) time.Duration {
	done := make(chan time.Duration, 1)
	l.post(func() {
		began := time.Now()
		do()
		done <- time.Since(began)
	})
	select {
	case took := <-done:
		return took
	case <-l.ctx.Done():
		return 0
	}
}

// noteHousekeeping lists a broker's files. It runs on the main loop and between that broker's
// faults, so that it neither triggers a disk fault nor keeps a file system busy in a power loss.
func (l *runner) noteHousekeeping(n systems.Node, pid int, watches []*fileWatch) {
	progress := l.machine.Progress()
	if !l.booted || l.verifying || progress.Phase == history.PhaseDrain || l.hasActiveFault(n.Name) {
		return
	}
	data := os.DirFS(fmt.Sprintf("/proc/%d/root%s", pid, l.dataDir(n))) // the broker may have mounts of its own
	if _, err := fs.Stat(data, "."); err != nil {
		return
	}
	for _, w := range watches {
		first := w.seen == nil
		if count := w.countNew(data, pid); first || count > 0 && progress.Faults > 0 {
			l.check(l.history.note(runnote.Line[history.Event](runnote.Housekeeping{Broker: n.Name, Activity: w.Claim, Times: count})))
		}
	}
}

func (l *runner) hasActiveFault(process string) bool {
	for _, f := range l.activeFaults {
		if f.Target == process {
			return true
		}
	}
	return false
}

// fileWatch follows the files that show one activity of one broker.
type fileWatch struct {
	systems.Housekeeping
	seen map[string]watchedFile // by path; nil before the first listing
}

type watchedFile struct {
	info fs.FileInfo
	pid  int // a restart may mount the file system again, which changes the identity of its files
}

// countNew returns how many files have appeared or were replaced since the last call, or 0 at the first.
func (w *fileWatch) countNew(data fs.FS, pid int) (count int) {
	first := w.seen == nil
	if first {
		w.seen = map[string]watchedFile{}
	}
	names, _ := fs.Glob(data, w.Files) // an invalid pattern matches nothing
	for _, name := range names {
		old, known := w.seen[name]
		if skip, _ := path.Match(w.First, path.Base(name)); skip || known && name != w.Files {
			continue
		}
		info, err := fs.Stat(data, name)
		if err != nil {
			continue
		}
		if !first && (!known || old.pid == pid && !os.SameFile(old.info, info)) {
			count++
		}
		w.seen[name] = watchedFile{info, pid}
	}
	return count
}
