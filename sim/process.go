package sim

import (
	"strconv"

	"pestle/faults"
	"pestle/faults/clock/skew"
	"pestle/history"
	"pestle/history/random"
	"pestle/run"
	"pestle/sim/internal/network"
	"pestle/sim/internal/schedule"
)

const (
	microsecond = int64(1_000)
	millisecond = 1000 * microsecond
	second      = 1000 * millisecond
)

// process is a simulated process, across all of its restarts. Each process runs on its own
// simulated machine.
type process struct {
	*world
	name   string
	role   faults.Role
	host   network.Host // network address, and index in world.processes
	stream int          // index of the history stream; 0 for a broker, which has no history
	node   node

	clock *skew.Clock
	rng   *random.Stream // PRNG of the process; new at each restart

	epoch        uint32 // incremented at each start and exit; events of earlier epochs are dropped
	incarnations int    // number of times the process has started
	running      bool
	paused       bool
	poweredOff   bool    // the process's machine has lost power
	inbox        []input // inputs queued while the process was paused or its CPU was busy

	onFaultEffect func() // called when the injected fault first takes effect; nil if none is pending

	// trueClock is the clock as it would be without the active clock fault. It is used to
	// detect the first wrong reading, and is nil after that or without such a fault.
	trueClock   *skew.Clock
	onWrongTime func() // called when the process first reads a wrong time

	slow       int64  // CPU slowdown factor; 0 means that computing takes no virtual time
	freeAt     int64  // virtual time at which the slowed CPU finishes all queued inputs
	slowdownID uint64 // number of CPU slowdowns that have ended; used to ignore events left over from them

	timerFor int64  // virtual time of the pending timer, or never
	timer    uint64 // ID of the latest timer; earlier timers are ignored
}

// input is anything delivered to a process: an event that it scheduled itself, a network
// event, or a message from another broker.
type input struct {
	event       schedule.Event
	notice      network.Notice // set if event.Kind is evNotice
	peerMessage []byte         // set if event.Kind is evPeerMessage
}

// node is the code that runs in a simulated process: a broker, a workload client, or the
// extra users that send random requests.
type node interface {
	boot(now int64)              // called when the process starts
	handle(now int64, in *input) // called for each input
	terminate(now int64)         // called to request a graceful shutdown
	gone(now int64, power bool)  // called after the process exits or its machine loses power
	due() (at int64, ok bool)    // returns the virtual time at which the node next wants to be woken
}

// Kinds of process events. A stands for the argument field of schedule.Event.
const (
	evNotice      uint8 = iota // an event on a connection; delivered directly, not through the event queue
	evPeerMessage              // a frame from another broker; delivered directly, not through the event queue
	evBoot
	evTimer     // timer number A fires
	evTerminate // a graceful shutdown is requested
	evAbort     // a broker's graceful shutdown has timed out
	evBatch     // a broker processes the events that arrived while it was busy
	evDisk      // a system call of the disk worker A completes
	evWrite     // a broker passes the output of connection A to the kernel
	evHangUp    // a broker stops waiting for connection A to flush and closes it
	evRequest   // harness request number A arrives
	evEffect    // a client performs its next action, such as a file write or a send
	evSilence   // a producer must start no new publishes until time A
	evDrain     // a producer must send its last message and stop publishing
	evCPUDone   // the slowed CPU finishes the oldest input in the inbox; A identifies the slowdown
	evHold      // a consumer must leave its further deliveries unanswered, or a producer start no messages
	evRelease   // a client must go on as usual
	evRush      // a producer must send up to A extra messages
	evRushLong  // the same, with long messages
	evFlood     // the same, at full speed and with some large messages
	evPace      // a producer must change its retries, as the workload.EventKind A says
)

const never = int64(1<<63 - 1)

// post schedules an event for the process. The event is dropped if the process exits first.
func (p *process) post(at int64, kind uint8, a uint64) {
	p.queue.Add(schedule.Event{At: at, To: actorOf(p.host), Kind: kind, Life: p.epoch, A: a})
}

// start starts or restarts the process, which boots after a short random delay.
func (p *process) start(now int64) {
	p.epoch++
	p.incarnations++
	p.rng = random.New(p.seed, "process", p.name, strconv.Itoa(p.incarnations))
	p.running, p.paused = true, false
	p.inbox, p.freeAt = nil, now
	p.timerFor = never
	if p.poweredOff {
		p.poweredOff = false
		p.net.Boot(now, p.host)
	}
	if p.stream != 0 {
		p.record.open(p.stream)
	}
	p.traceMoment(now, p.name, history.Moment{Code: history.MomentProcessStarted, What: "start " + strconv.Itoa(p.incarnations)}, "", uint64(p.incarnations))
	p.post(now+p.rng.Between(2*millisecond, 20*millisecond), evBoot, 0)
}

// markFaultEffective reports, once, that the fault injected into the process has taken
// effect.
func (p *process) markFaultEffective() {
	if p.onFaultEffect != nil {
		p.onFaultEffect()
		p.onFaultEffect = nil
	}
}

// kill kills the process. If the flag is set, its machine also loses power.
func (p *process) kill(now int64, power bool) {
	if p.running {
		p.finish(now, power, run.Killed, "")
	}
}

// end ends the process gracefully.
func (p *process) end(now int64, power bool) { p.finish(now, power, run.InOrder, "") }

// finish ends the process. The kernel normally keeps the data that it has accepted. If the
// flag is set, the machine loses power instead, and peers are not notified.
func (p *process) finish(now int64, power bool, how run.End, words string) {
	if how == run.Killed {
		p.markFaultEffective()
	}
	p.epoch++
	p.running, p.paused = false, false
	p.inbox = nil
	p.node.gone(now, power)
	if p.poweredOff = power; power {
		p.net.Vanish(now, p.host)
	} else {
		p.net.Kill(now, p.host)
	}
	if p.stream != 0 {
		p.record.close(p.stream)
	}
	p.traceMoment(now, p.name, history.Moment{Code: history.MomentProcessEnded, What: "end " + strconv.Itoa(p.incarnations)}, "", uint64(p.incarnations))
	p.notifyMachine(run.Event{Kind: run.Exited, Process: p.name, End: how, Text: words})
}

// deliver passes an input to the process, or queues it if the process is paused or its CPU
// is slowed.
func (p *process) deliver(now int64, in *input) {
	switch {
	case !p.running:
	case in.event.Kind == evCPUDone:
		p.processOldest(now, in.event.A)
	case p.paused:
		p.markFaultEffective()
		p.inbox = append(p.inbox, *in)
	case p.slow > 0:
		p.enqueueSlow(now, in)
	default:
		p.handleInput(now, in)
	}
}

func (p *process) handleInput(now int64, in *input) {
	switch in.event.Kind {
	case evBoot:
		p.node.boot(now)
	case evTerminate:
		p.markFaultEffective()
		p.node.terminate(now)
	case evTimer:
		if in.event.A != p.timer {
			return
		}
		p.timerFor = never
		p.node.handle(now, in)
	default:
		p.node.handle(now, in)
	}
	if p.running {
		p.setTimer(now)
	}
}

// resume unpauses the process and delivers its queued inputs.
func (p *process) resume(now int64) {
	p.paused = false
	inbox, epoch := p.inbox, p.epoch
	p.inbox = nil
	for i := range inbox {
		if p.epoch != epoch {
			return
		}
		p.deliver(now, &inbox[i])
	}
}

// setTimer makes sure that the process wakes up by the next deadline of the code that it
// runs. If an earlier timer is pending, no new one is set, because waking early is
// harmless.
func (p *process) setTimer(now int64) {
	at, ok := p.node.due()
	if !ok || at >= p.timerFor {
		return
	}
	p.timerFor = at
	p.timer++
	late := p.timerDelay()
	p.measureTimer(late)
	p.post(max(at, now)+late, evTimer, p.timer)
}

// resetTimer reschedules the timer after the process's clock has changed.
func (p *process) resetTimer(now int64) {
	p.timerFor = never
	if p.running {
		p.setTimer(now)
	}
}

// timerDelay returns a random delay for a timer. It models scheduler latency and, rarely, a
// garbage collection pause or a busy machine.
func (p *process) timerDelay() int64 {
	const rare = 10 // probability of a long delay, in permille
	if p.rng.Permille(rare) {
		return p.rng.Below(20 * millisecond)
	}
	return p.rng.Below(100 * microsecond)
}
