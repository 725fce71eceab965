package sweep

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/filepoint"
	"pestle/internal/wait"
	"pestle/run/internal/sweep/fileops"
)

const (
	// A step ends when the broker has left its files alone for restAfter, so that its work in the
	// background belongs to the same step in every trial.
	restAfter   = 10 * time.Millisecond
	longestRest = 500 * time.Millisecond

	// answerTime lets an acknowledgement that does not wait for the held call leave before a kill.
	answerTime = 5 * time.Millisecond
)

// aim names the broker's file operations, and begins the fault at the trial's point. It is safe for
// concurrent use.
type aim struct {
	wanted filepoint.Trial
	broker *broker
	log    *recorder

	mu        sync.Mutex
	step      filepoint.Step          // the zero Step between two lives
	counts    map[filepoint.Point]int // the operations of each step so far; the keys have no Count
	left      int                     // the number of matching operations until the point; 0 before its step
	failure   *fileops.Failure        // nil until the point
	offTarget int                     // the number of the trial's fault while it has met no file that holds messages, or else 0
	unsynced  fileops.Unsynced
	reach     *reach
	latest    time.Time // of the latest operation
}

func newAim(wanted filepoint.Trial, data string, b *broker, log *recorder) *aim {
	return &aim{
		wanted: wanted, broker: b, log: log, counts: map[filepoint.Point]int{},
		unsynced: fileops.Unsynced{Dir: data}, reach: newReach(b.node.Name, data),
	}
}

// enter begins a step. The count towards the point goes on in later steps, because work in the
// background may come late.
func (a *aim) enter(step filepoint.Step) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.step = step
	if step == a.wanted.Step {
		a.left = a.wanted.Count
	}
}

func (a *aim) hasFired() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.failure != nil
}

func (a *aim) awaitRest(ctx context.Context) {
	for began := time.Now(); time.Since(began) < longestRest && wait.Sleep(ctx, restAfter); {
		a.mu.Lock()
		rested := time.Since(a.latest) >= restAfter
		a.mu.Unlock()
		if rested {
			return
		}
	}
}

// decide answers a file operation of the broker.
func (a *aim) decide(c fileops.Call) fileops.Answer {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.step.Verb == "" { // the broker has been killed meanwhile
		return fileops.Hold
	}
	a.latest = time.Now()
	path := filepoint.Normalise(c.Path)
	if a.failure == nil {
		a.count(c, path)
	} else if a.wanted.Fault == filepoint.LostSync && a.unsynced.Retries(c) {
		a.failure = &fileops.Failure{Fault: filepoint.Kill}
	}
	answer := fileops.Proceed
	if a.failure != nil {
		answer = a.failure.Answer(c)
	}
	fails := answer != fileops.Proceed && answer != fileops.Hold
	if a.offTarget != 0 && fails && c.OnMessages() {
		a.log.note(history.NoteMetMessages, history.Event{Target: c.Broker, Ref: a.offTarget})
		a.offTarget = 0
	}
	if answer == fileops.Hold {
		time.Sleep(answerTime)
		a.broker.sendKill()
	}
	if a.wanted.Fault.LosesData() && answer == fileops.Proceed {
		a.unsynced.Observe(c)
		a.reach.observe(c)
	}
	return answer
}

// count records an operation before the fault, and begins the fault if the operation is the point.
func (a *aim) count(c fileops.Call, path string) {
	if c.Op == filepoint.SyncAll {
		return
	}
	if c.Op == filepoint.Map {
		a.log.note(filepoint.NoteMapped, history.Event{Target: c.Broker, Text: path})
		return
	}
	point := filepoint.Point{Op: c.Op, Path: path, Step: a.step}
	a.counts[point]++
	point.Count = a.counts[point]
	a.log.note(filepoint.NotePoint, history.Event{Target: c.Broker, Text: point.String(), Pos: strings.ToValidUTF8(c.Path, "?")})
	if a.left == 0 || c.Op != a.wanted.Op || path != a.wanted.Path {
		return
	}
	a.left--
	if a.left == 0 {
		a.fire(c, filepoint.Trial{Fault: a.wanted.Fault, Point: point})
	}
}

func (a *aim) fire(c fileops.Call, met filepoint.Trial) {
	a.failure = &fileops.Failure{Fault: met.Fault}
	a.broker.impaired.Store(true)
	a.log.note(filepoint.NoteFault, history.Event{Target: c.Broker, Text: met.String()})
	a.broker.losesPower.Store(met.Fault == filepoint.PowerLoss)
	switch kind := faults.Kind(met.Fault.Kind()); {
	case met.Fault.Kills(): // a kill is recorded at the broker's exit
	case kind == faults.FileError || c.OnMessages():
		a.log.beginFault(kind, c.Broker, met.Describe())
	default:
		a.offTarget = a.log.beginVariant(kind, history.OnOtherFiles, c.Broker, met.Describe())
	}
	if met.Fault.FailsSync() {
		a.unsynced.SyncFailed(c)
	}
}

// watches reports whether the broker must be traced in a life. A kill syncs nothing, so a power loss
// also takes the unsynced writes of earlier lives.
func (a *aim) watches(steps []filepoint.Step) bool {
	return a.wanted.Fault == "" || a.wanted.Fault == filepoint.PowerLoss || slices.Contains(steps, a.wanted.Step)
}

// lookForMessages checks whether the fault could take back a message, if the broker is traced and owes one.
func (a *aim) lookForMessages(life []filepoint.Step) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.wanted.Fault.LosesData() && a.watches(life) && a.log.counts().Acks > 0 {
		a.reach.survey()
	}
}

// endLife ignores the calls that are left of a broker that has exited.
func (a *aim) endLife() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.step = filepoint.Step{}
}

// complete does what the fault does to the files, after the last life of the script.
func (a *aim) complete() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	lose := a.unsynced.Lose
	if a.wanted.Fault == filepoint.PowerLoss && a.failure != nil {
		lose = a.unsynced.LoseAll
	}
	if err := lose(); err != nil {
		return fmt.Errorf("take back the broker's unsynced writes: %w", err)
	}
	return nil
}
