package trials

import (
	"slices"

	"pestle/internal/appnote"
)

// This file learns the steps of an input, holds a thread before one of them, and makes calls fail.

const (
	// The longer sample is for skipped time. It has the heartbeats and polls of most libraries.
	idleSample, skippedIdleSample = 1500 * millisecond, 65 * second
	// Sampling ends after enoughSamples inputs, or after fewestSamples if they have taken sampleTime.
	enoughSamples, fewestSamples, sampleTries = 5, 3, 8
	sampleTime                                = 10 * second
	// reachTries is the number of inputs after which a step counts as not reached.
	reachTries = 8
	// impairWithin is the time in which a tracer answers the order to make a call fail.
	impairWithin = 5 * second
)

// tracer directs the tracers of the instances, and keeps what they have shown.
type tracer struct {
	*bench
	learned      bool
	traced       bool             // an instance was seen to handle an input
	held         *appnote.Held    // the note about the thread that is being held, or nil
	overtaken    bool             // other threads of the held instance have written since
	blocked      bool             // the held instance can do nothing until the hold ends, and its lease is over
	childKilled  bool             // the process of the held thread has been killed
	effectBefore map[int]bool     // by step, whether an input had its effect before it, if that is known
	lackedBefore map[int][]string // by step, the names of the effects that were still missing then
	leases       map[string]int64 // by service, the result of hold.lease for its first hold
	threaded     map[string]bool  // by service, whether other threads have written during a hold, if it has had one
	covered      []string         // the services that have had a fault at a step

	peers    []string          // the names of the peers that the instances connect to
	peerKeys map[string]string // by name
	calls    impairments
	hung     map[string][]string // by the key of a peer, the services that its silence has made hang
	leftOut  map[string]bool     // the reasons for which a fault was impossible
}

func newTracer(b *bench) *tracer {
	return &tracer{
		bench: b, effectBefore: map[int]bool{}, lackedBefore: map[int][]string{},
		leases: map[string]int64{}, threaded: map[string]bool{}, peerKeys: map[string]string{},
		calls: impairments{impaired: map[string]bool{}}, hung: map[string][]string{}, leftOut: map[string]bool{},
	}
}

// impairments is what the tracer has reported about the faults on calls since the latest began.
type impairments struct {
	answered   bool            // an instance has answered the order
	took       bool            // some connection or file has the fault
	impaired   map[string]bool // the instances on which the fault is still in force
	tcpLimit   int64           // see appnote.Restored
	impossible string          // why the fault could not begin, or ""
	errorSteps []appnote.ErrorStep
	attempts   appnote.Attempts // the times of the attempts at an input that keeps failing
	copied     bool             // an instance may have kept a copy of a malformed input
}

func (tc *tracer) observe(note appnote.Note) {
	switch n := note.(type) {
	case appnote.Handled:
		tc.traced = true
	case appnote.Step:
		tc.steps = append(tc.steps, step{number: n.Number, key: n.Key, service: n.Service, name: n.Name, medium: n.Medium, child: n.Child, hidden: n.ByPosition, continues: n.Continues, sameCall: n.SameCall, inert: isInert(n), verb: verbOf(n.Sample)})
		tc.steps.markTransaction()
	case appnote.Learned:
		tc.learned = true
	case appnote.Held:
		tc.held = &n
		tc.overtaken = false
		tc.blocked = false
		tc.childKilled = false
	case appnote.ChildKilled:
		tc.childKilled = true
	case appnote.Blocked:
		tc.blocked = true
	case appnote.Overtaken:
		tc.overtaken = true
	}
}

func (tc *tracer) observeCalls(note appnote.Note) {
	c := &tc.calls
	switch n := note.(type) {
	case appnote.Peer:
		tc.peers = append(tc.peers, n.Name)
		tc.peerKeys[n.Name] = n.Key
	case appnote.Impaired:
		c.answered = true
		c.took = c.took || n.Count > 0
		c.impaired[n.Instance] = true
		if n.Why != "" {
			c.impossible = n.Why
		}
	case appnote.Restored:
		delete(c.impaired, n.Instance)
		c.tcpLimit = max(c.tcpLimit, n.TCPLimit)
	case appnote.Attempted:
		c.took = true
		c.attempts = append(c.attempts, tc.world.Now())
	case appnote.Copied:
		c.copied = true
	case appnote.ErrorStep:
		c.errorSteps = append(c.errorSteps, n)
	}
}

// learn returns the task that sends single inputs to the idle application, to find their steps
// and the time that they take.
func (tc *tracer) learn() task {
	var times []int64
	var total int64
	return inOrder(
		tc.traffic.caughtUp, tc.traffic.idle(), tc.command(BeginSample, ""), tc.sampleIdleTime(), tc.command(EndSample, ""),
		repeat(func(try int) task {
			if try == sampleTries || len(times) == enoughSamples || len(times) >= fewestSamples && total > sampleTime {
				return nil
			}
			number := tc.inputs.Sent + 1
			tc.world.Do(Command{Kind: BeginSample})
			tc.traffic.send(1)
			return inOrder(tc.within(tc.traffic.slowInput(), func() bool { return tc.inputs.NewestDone >= number }), tc.sleep(afterglow), do(func() {
				if in := tc.inputs.Latest(); in.Number == number && in.EffectAt > 0 {
					times, total = append(times, in.EffectAt-in.SentAt), total+in.EffectAt-in.SentAt
					tc.world.Do(Command{Kind: EndSample, Name: in.ID})
				}
			}))
		}),
		do(func() {
			if slices.Sort(times); len(times) > 0 {
				tc.traffic.handling = times[len(times)/2]
			}
			tc.world.Do(Command{Kind: SetPace, Length: tc.traffic.slowInput()})
		}),
		tc.command(Learn, ""), func() bool { return tc.learned },
	)
}

// sampleIdleTime returns the task that lasts as long as the record of what an idle service does. It
// is longer if time is skipped, but takes no more real time.
func (tc *tracer) sampleIdleTime() task {
	return decide(func() task {
		realEnd := tc.world.RealNow() + idleSample
		tc.world.Do(Command{Kind: SetPace})
		rest := tc.within(skippedIdleSample-idleSample, func() bool { return !tc.world.Skips() || tc.world.RealNow() >= realEnd })
		return inOrder(tc.lazily(tc.quietly(inOrder(tc.sleep(idleSample), rest))), tc.command(ReadPromptly, ""))
	})
}

// reach returns the task that sends inputs, n at a time, until a thread is held before a step.
// tracer.held is nil afterwards if none got there.
func (tc *tracer) reach(s step, n int) task {
	return tc.reachBy(s, n, func() { tc.traffic.send(n) })
}

// reachBy is like reach. Each call of send asks for n inputs.
func (tc *tracer) reachBy(s step, n int, send func()) task {
	return decide(func() task {
		tc.held = nil
		before := tc.inputs.Sent
		// A fault would prove little on a repeated delivery, whose effect may exist already.
		fresh := func() bool {
			return tc.held != nil && (tc.held.Input == "" || tc.inputs.Get(tc.held.Input) == nil || tc.inputs.Get(tc.held.Input).Number > before)
		}
		tries := repeat(func(try int) task {
			if try == reachTries || fresh() {
				return nil
			}
			last := tc.inputs.Sent + n
			send()
			return tc.within(tc.traffic.slowInput(), func() bool {
				if tc.held != nil && !fresh() {
					tc.release()
					tc.world.Do(Command{Kind: Arm, Name: s.key})
				}
				return tc.held != nil || tc.inputs.NewestDone >= last && tc.world.Reached(tc.inputs.EffectAt+afterglow)
			})
		})
		return inOrder(tc.command(Arm, s.key), tries, do(func() {
			if !fresh() {
				tc.release()
			}
		}))
	})
}

func (tc *tracer) release() {
	tc.held = nil
	tc.world.Do(Command{Kind: Release})
}

// impair returns the task that begins a fault on calls, and records whether it took effect.
func (tc *tracer) impair(c Command) task {
	c.Length = tc.expectedLength(tc.plan.Standard.Outage, tc.longestDelay())
	c.Within = tc.timeToNotice()
	begin := do(func() {
		tc.calls = impairments{impaired: map[string]bool{}}
		tc.held = nil
		tc.world.Do(c)
	})
	answered := func() bool { return tc.calls.took || tc.calls.answered && c.Kind != FailPeer }
	wait := impairWithin
	if c.Kind == FailPeer { // some instances may have no connection, and one may be restarting
		wait = second
	}
	return inOrder(begin, tc.within(wait, answered), do(func() {
		why := tc.calls.impossible
		if why != "" && !tc.leftOut[why] {
			tc.leftOut[why] = true
			tc.world.LeaveOut("some calls could not be made to fail: " + why)
		}
	}))
}

// restored reports whether the latest fault on calls is over.
func (tc *tracer) restored() bool { return len(tc.calls.impaired) == 0 }

// mend returns the task that ends all faults on calls.
func (tc *tracer) mend() task {
	return inOrder(tc.command(EndFailure, ""), tc.within(impairWithin, tc.restored))
}
