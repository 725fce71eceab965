package sweep

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"syscall"
	"time"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/wait"
	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/systems"
)

// broker starts and ends the node, and decides for how long to wait for it. Only the trial's
// goroutine uses the fields that are not atomic.
type broker struct {
	host   Host
	system systems.System
	node   systems.Node
	log    *recorder

	stopSignal   string        // the system file's; "" for SIGTERM
	recovery     time.Duration // see patience
	slowestStart time.Duration
	starts       int
	isReady      bool
	stopping     bool
	life         context.Context // ends with the process, and its cause is then an exited

	impaired   atomic.Bool  // the trial's fault is in force
	losesPower atomic.Bool  // that fault is a power loss
	killed     atomic.Bool  // the harness has killed the process
	starved    atomic.Int64 // the total time for which the broker has waited for a CPU
}

// exited is the cause of the end of a life.
type exited struct{ driver.Exit }

func (e exited) Error() string { return "it exited (" + e.How + ")" }

func newBroker(plan scenarios.Plan, host Host, system systems.System, node systems.Node, log *recorder) *broker {
	b := &broker{host: host, system: system, node: node, log: log, recovery: time.Duration(plan.Phases.Recovery)}
	if d := plan.Target.Description; d != nil {
		b.recovery = max(b.recovery, time.Duration(d.StartWithin))
		b.stopSignal = d.StopSignal
	}
	return b
}

// patience returns for how long a broker without a fault may fail at something.
func (b *broker) patience() time.Duration { return b.recovery + 2*b.slowestStart }

// usualTime returns a time in which a sound broker gets something done. No verdict depends on it.
func (b *broker) usualTime() time.Duration {
	if b.slowestStart == 0 { // nothing is known about this broker yet
		return b.recovery
	}
	return 500*time.Millisecond + 2*b.slowestStart
}

func (b *broker) isRunning() bool { return b.life.Err() == nil }

// stopwatch returns a function that gives the time since now, without the broker's waits for a CPU.
func (b *broker) stopwatch() func() time.Duration {
	const leastShare = 10 // so that every wait ends
	began, starved := time.Now(), b.starved.Load()
	return func() time.Duration {
		passed := time.Since(began)
		return max(passed-time.Duration(b.starved.Load()-starved), passed/leastShare)
	}
}

// repeat calls attempt until it returns true, and reports whether it did. It gives up after the limit,
// when the broker exits, or after the usual time if the fault is in force.
func (b *broker) repeat(limit time.Duration, attempt func() bool) bool {
	const shortestPause, longestPause, pausesPerWait = 2 * time.Millisecond, 250 * time.Millisecond, 4
	elapsed := b.stopwatch()
	for b.isRunning() {
		if attempt() {
			return true
		}
		if elapsed() > limit || b.impaired.Load() && elapsed() > b.usualTime() {
			break
		}
		wait.Sleep(b.life, min(shortestPause+elapsed()/pausesPerWait, longestPause))
	}
	return false
}

// insist repeats a request until it succeeds, and otherwise returns its last error. While the fault
// is in force, the broker may refuse, so the request is made once.
func (b *broker) insist(request func(context.Context) error) error {
	err := context.Cause(b.life)
	b.repeat(b.patience(), func() bool {
		err = b.ask(request)
		isFinal := errors.Is(err, errRecorded) || errors.Is(err, systems.ErrUnsupported)
		return err == nil || isFinal || b.impaired.Load()
	})
	return err
}

// ask makes a request once, and cancels it when repeat would give up.
func (b *broker) ask(request func(context.Context) error) error {
	const checkEvery = 100 * time.Millisecond
	ctx, cancel := context.WithCancel(b.life)
	defer cancel()
	elapsed, usual, patience := b.stopwatch(), b.usualTime(), b.patience()
	go func() {
		for wait.Sleep(ctx, checkEvery) {
			if elapsed() > patience || b.impaired.Load() && elapsed() > usual {
				cancel()
			}
		}
	}()
	return request(ctx)
}

var errNotReady = errors.New("it did not become ready")

// start starts the broker, and waits until it is ready.
func (b *broker) start(ctx context.Context, within time.Duration) error {
	b.starts++
	b.isReady = false
	b.stopping = false
	b.killed.Store(false)
	b.impaired.Store(false)
	b.losesPower.Store(false)
	if b.starts > 1 {
		b.note(history.NoteRestarted, "")
		b.log.endFaults()
	}
	life, end := context.WithCancelCause(ctx)
	b.life = life
	began := time.Now()
	if err := b.host.Start(b.node.Name); err != nil {
		end(exited{driver.Exit{Err: err, How: err.Error()}})
		return err
	}
	go func() { end(exited{<-b.host.Exits()}) }()
	if !b.repeat(within, b.probe) {
		return errNotReady
	}
	b.slowestStart = max(b.slowestStart, time.Since(began))
	return nil
}

// probe asks the broker whether it is ready.
func (b *broker) probe() bool {
	const answerWithin = 3 * time.Second
	ctx, cancel := context.WithTimeout(b.life, answerWithin)
	defer cancel()
	if ready, apart := b.system.Ready(ctx, b.node); ready && apart == "" {
		b.markReady()
	}
	return b.isReady
}

func (b *broker) markReady() {
	if !b.isReady {
		b.isReady = true
		b.note(history.NoteReady, "")
	}
}

func (b *broker) note(what, text string) {
	b.log.note(what, history.Event{Target: b.node.Name, Text: text})
}

// stop asks the broker to shut down, and waits for a while. The caller kills one that does not.
func (b *broker) stop() error {
	if !b.isRunning() {
		return context.Cause(b.life)
	}
	b.stopping = true
	_ = b.host.Signal(b.node.Name, syscall.SIGTERM) // it fails if the broker has just exited
	b.repeat(b.patience(), func() bool { return false })
	return nil
}

// dismiss ends the broker after the trial. A kill would leave its shared memory behind.
func (b *broker) dismiss() {
	if b.isRunning() {
		_ = b.host.Signal(b.node.Name, syscall.SIGTERM) // it fails if the broker has just exited
		b.repeat(b.usualTime(), func() bool { return false })
	}
}

// sendKill kills the broker's processes. Any goroutine may call it.
func (b *broker) sendKill() {
	if !b.killed.Swap(true) {
		_ = b.host.Signal(b.node.Name, syscall.SIGKILL) // it fails if the broker has just exited
	}
}

// kill ends the broker's life, unless it has ended, and records how it did.
func (b *broker) kill(ctx context.Context) error {
	if b.isRunning() {
		b.sendKill()
	}
	<-b.life.Done()
	exit, _ := errors.AsType[exited](context.Cause(b.life)) // otherwise ctx is done
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case exit.Err != nil:
		return fmt.Errorf("run %s: %w", exit.Process, exit.Err)
	case b.losesPower.Load():
		b.log.beginFault(faults.PowerLoss, b.node.Name, exit.How)
	case b.killed.Load() && exit.Signal == syscall.SIGKILL:
		b.log.beginFault(faults.Kill, b.node.Name, exit.How)
	case b.crashedWithoutExcuse():
		b.note(history.NoteCrashed, b.explain(exit))
	case b.stopping:
		b.log.beginVariant(faults.Stop, b.stopSignal, b.node.Name, exit.How)
	case b.impaired.Load():
		b.note(history.NoteExited, b.explain(exit))
	}
	return nil
}

// crashedWithoutExcuse reports whether the log shows a crash that is a violation by itself. Many systems
// stop with a panic when a call fails, or when they find damage at a start.
func (b *broker) crashedWithoutExcuse() bool {
	_, crashed := b.host.LastWords(b.node.Name)
	isSound := b.isReady && !b.impaired.Load()
	return crashed && (isSound || b.system.Promises().Available)
}

// explain describes why the broker failed at something, with the end of its log.
func (b *broker) explain(err error) string {
	if !b.isRunning() {
		err = context.Cause(b.life)
	}
	words, _ := b.host.LastWords(b.node.Name)
	return err.Error() + "; its log ends: " + words
}
