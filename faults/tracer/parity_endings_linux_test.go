//go:build amd64 || arm64

package tracer

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"pestle/internal/runclock"
)

// This file makes all blocking calls side by side, and ends them in one of several ways.

// ending gives the calls a time limit, and says what happens once all of them are blocked.
type ending struct {
	limit          timeLimit
	disturbCall    func(*caller) // runs for each blocked call, unless it is nil
	disturbProcess func()        // runs once before that, unless it is nil
	// likeService stops the threads at their reads and writes, as it does those of a service. On arm64,
	// only that lets the tracer repeat such a call.
	likeService bool
	delay       time.Duration // by how much Linux may put off the limit
}

// The signals that a caller's thread does not block.
const handled, handledWithRestart, ignored, ignoredByDefault = unix.SIGUSR1, unix.SIGUSR2, unix.SIGHUP, unix.SIGWINCH

const onArm64 = runtime.GOARCH == "arm64"

// On the clock, an ending comes after beforeEnding, and a pause lasts pauseLength.
const beforeEnding, pauseLength = time.Minute, 30 * time.Second

// slack allows for the real time that passes on a slow machine.
const slack = 45 * time.Second

var endings = map[string]ending{
	"timeout":                     {limit: longLimit},
	"zero limit":                  {limit: 0},
	"invalid limit":               {limit: invalidLimit},
	"event":                       {limit: longLimit, disturbCall: (*caller).wakeIfPossible},
	"handler":                     {limit: longLimit, disturbCall: sending(handled)},
	"handler in a service":        {limit: longLimit, disturbCall: sending(handled), likeService: true},
	"handler with restart":        {limit: longLimit, disturbCall: sending(handledWithRestart)},
	"ignored signal":              {limit: longLimit, disturbCall: sending(ignored), likeService: onArm64},
	"ignored signal in a service": {limit: longLimit, disturbCall: sending(ignoredByDefault), likeService: true},
	"needless stop":               {limit: longLimit, disturbProcess: stopNeedlessly, likeService: onArm64},
	"pause":                       {limit: longLimit, disturbProcess: pauseProcess, delay: beforeEnding + pauseLength},
	"no limit and handler":        {limit: noLimit, disturbCall: sending(handled)},
	"no limit and restart":        {limit: noLimit, disturbCall: sending(handledWithRestart)},
	"no limit and ignored signal": {limit: noLimit, disturbCall: sending(ignoredByDefault)},
	"no limit and needless stop":  {limit: noLimit, disturbProcess: stopNeedlessly},
	"no limit and pause":          {limit: noLimit, disturbProcess: pauseProcess},
}

func sending(sig unix.Signal) func(*caller) {
	return func(c *caller) { must(0, unix.Tgkill(os.Getpid(), c.tid, sig)) }
}

// stopNeedlessly stops every traced thread in the same way as an interruption by the tracer that
// comes too late. It does nothing to an untraced process.
func stopNeedlessly() { must(0, unix.Kill(os.Getpid(), unix.SIGCONT)) }

func pauseProcess() {
	args := program("pause parent", "")
	must(0, exec.Command(args[0], args[1:]...).Run())
}

func pauseParent(string) {
	must(0, unix.Kill(os.Getppid(), unix.SIGSTOP))
	for _, path := range must(filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", os.Getppid()))) {
		pollUntil(func() bool { return strings.Contains(strings.ToLower(string(must(os.ReadFile(path)))), "state:\tt") })
	}
	sleepOnClock(pauseLength)
	must(0, unix.Kill(os.Getppid(), unix.SIGCONT))
}

func pollUntil(condition func() bool) {
	for !condition() {
		time.Sleep(500 * time.Microsecond)
	}
}

func setSignalActions() {
	const restart, ignore = 0x10000000, 1 // SA_RESTART and SIG_IGN
	var ofRuntime action
	sigaction(handled, nil, &ofRuntime)
	ofRuntime.flags &^= restart
	sigaction(handled, &ofRuntime, nil)
	sigaction(ignored, &action{handler: ignore}, nil)
	sigaction(ignoredByDefault, &action{}, nil)
	sigaction(unix.SIGCHLD, &action{}, nil)
}

// blockingAllBut returns a signal mask that lets the endings' signals through, and some more.
func blockingAllBut(more ...unix.Signal) *unix.Sigset_t {
	mask := &unix.Sigset_t{Val: [16]uint64{1<<64 - 1}}
	for _, sig := range append(more, handled, handledWithRestart, ignored, ignoredByDefault) {
		mask.Val[0] &^= 1 << (sig - 1)
	}
	return mask
}

// caller is a thread that makes one blocking call.
type caller struct {
	preparedCall
	number   systemCall
	tid      int
	returned atomic.Bool // the remaining fields are set
	result   any
	took     time.Duration
	mask     unix.Sigset_t
}

func startCaller(call blockingCall, e ending) *caller {
	began := time.Now()
	c := &caller{preparedCall: call.prepare(e.limit), number: call.number}
	started := make(chan int)
	go func() {
		runtime.LockOSThread()
		must(0, unix.PthreadSigmask(unix.SIG_SETMASK, blockingAllBut(), nil))
		if e.likeService && runclock.Active() {
			must(0, installFilters(serviceFilter))
		}
		started <- unix.Gettid()
		c.result = c.number.with(c.args...)
		if _, succeeded := c.result.(uintptr); succeeded && c.opens {
			c.result = "a descriptor"
		}
		c.took = time.Since(began)
		must(0, unix.PthreadSigmask(unix.SIG_SETMASK, nil, &c.mask))
		c.returned.Store(true)
		select {} // keeps the thread for signals that come late
	}()
	c.tid = <-started
	return c
}

// isSettled reports whether the call has returned, or sleeps. A thread that has a signal to take does not sleep.
func (c *caller) isSettled() bool {
	if c.returned.Load() {
		return true
	}
	read := func(name string) string {
		return string(must(os.ReadFile(fmt.Sprintf("/proc/self/task/%d/%s", c.tid, name))))
	}
	sleeps := strings.Contains(read("status"), "State:\tS")
	return sleeps && strings.Contains(read("syscall"), fmt.Sprintf(" %#x %#x ", c.args[0], c.args[1]))
}

func (c *caller) wakeIfPossible() {
	if c.wake != nil && !c.returned.Load() {
		c.wake(c.tid)
		pollUntil(c.returned.Load)
	}
}

func (c *caller) describe() string {
	if !c.returned.Load() {
		return "goes on"
	}
	text := fmt.Sprintf("%v, with the mask %x", c.result, c.mask.Val[0])
	if c.output != nil {
		text += fmt.Sprint(" and the output ", c.output(c))
	}
	return text
}

// isUnavailable reports whether the kernel or a sandbox has refused the call as such.
func (c *caller) isUnavailable() bool {
	return c.returned.Load() && (c.result == unix.ENOSYS || c.result == unix.EPERM)
}

// judgeTimeout returns a complaint unless the call has returned at its limit.
func (c *caller) judgeTimeout(e ending) string {
	const tick = 10 * time.Millisecond // sockets count whole ticks
	switch limit := time.Duration(e.limit); {
	case !c.returned.Load():
		return ", and never ends"
	case c.took < limit-tick, c.took > limit+e.delay+slack:
		return fmt.Sprintf(", and ends after %v of %v", c.took, limit)
	}
	return ""
}

// neverBlocked is the outcome of a call that has returned before its ending.
const neverBlocked = "never blocked"

func makeBlockingCalls(endingName string) outcomes {
	runtime.LockOSThread() // this thread owns the locks for which callers wait
	setSignalActions()
	e := endings[endingName]
	disturbs := e.disturbCall != nil || e.disturbProcess != nil
	if e.limit == longLimit && !disturbs && !runclock.Active() {
		e.limit = shortLimit
	}
	callers := map[string]*caller{}
	for name, call := range blockingCalls {
		if call.limits.include(e.limit) {
			callers[name] = startCaller(call, e)
			if release := callers[name].release; release != nil {
				defer release()
			}
		}
	}
	if disturbs {
		return e.disturb(callers)
	}
	return e.awaitTimeouts(callers)
}

func (e ending) awaitTimeouts(callers map[string]*caller) outcomes {
	result := outcomes{}
	sleepOnClock(time.Duration(e.limit) + slack)
	for name, c := range callers {
		if !runclock.Active() {
			pollUntil(c.returned.Load)
		}
		result[name] = c.describe()
		if !c.isUnavailable() {
			result[name] += c.judgeTimeout(e)
		}
	}
	return result
}

func (e ending) disturb(callers map[string]*caller) outcomes {
	result := outcomes{}
	for name, c := range callers {
		pollUntil(c.isSettled)
		if c.returned.Load() && !c.isUnavailable() {
			result[name] = neverBlocked
		}
	}
	sleepOnClock(beforeEnding)
	if e.disturbProcess != nil {
		e.disturbProcess()
	}
	goingOn := map[string]*caller{}
	for name, c := range callers {
		if e.disturbCall != nil {
			e.disturbCall(c)
		}
		pollUntil(c.isSettled)
		result[name] = cmp.Or(result[name], c.describe())
		if !c.returned.Load() {
			goingOn[name] = c
		}
	}
	sleepOnClock(time.Duration(e.limit) + slack)
	for name, c := range goingOn {
		if e.limit == noLimit {
			c.wakeIfPossible()
			result[name] += ", and then " + c.describe()
		} else if runclock.Active() {
			result[name] += c.judgeTimeout(e)
		}
	}
	return result
}
