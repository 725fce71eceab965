package sim

import (
	"strconv"

	"pestle/faults"
	"pestle/faults/clock/skew"
	"pestle/history"
	"pestle/history/random"
	"pestle/run"
	"pestle/sim/network"
	"pestle/sim/schedule"
)

const (
	microsecond = int64(1_000)
	millisecond = 1000 * microsecond
	second      = 1000 * millisecond
)

// process is one process of the run over all its incarnations, on a machine
// of its own.
type process struct {
	*world
	name   string
	role   faults.Role
	host   network.Host // and its index in world.processes
	stream int          // of its history; 0 for a broker, which has none
	node   node

	clock *skew.Clock
	noise *random.Stream // of this incarnation

	epoch   uint32 // counts starts and ends: events of an earlier one are void
	lives   int    // incarnations started
	running bool
	paused  bool
	dark    bool    // its machine is without power
	inbox   []input // came while it was paused, or while the processor was busy with what came before

	felt func() // to be called once the fault that it is under makes a difference to it; nil: it has, or there is none

	right  *skew.Clock // as its clock would be if nobody had changed it; nil: it has read a wrong one, or there is none
	misled func()      // to be called when it does

	slow   int64  // so many times as long takes what it computes; 0: no time worth telling
	freeAt int64  // virtual time at which the slow processor is through with the inbox
	turns  uint64 // counts slow spells: turns of an earlier one are void

	timerFor int64  // virtual time that a timer is set for; never: none is
	timer    uint64 // number of the last one set: earlier ones are void
}

// input is one thing that happens to a process: an event of its own, a notice
// of the network, or what another broker tells it.
type input struct {
	event  schedule.Event
	notice network.Notice // when event.Kind is evNotice
	told   []byte         // when event.Kind is evTold
}

// node is what runs in a process.
type node interface {
	boot(now int64)              // the process has just begun
	handle(now int64, in *input) // something happened to it
	terminate(now int64)         // it is asked to end in order
	gone(now int64, power bool)  // it has ended, or its machine has lost power
	due() (at int64, ok bool)    // virtual time at which evTimer is wanted
}

// The kinds of a process's events; what A means stands behind.
const (
	evNotice uint8 = iota // not in the queue: a notice of the network
	evTold                // not in the queue: a datagram of another broker
	evBoot
	evTimer     // number of the timer
	evTerminate //
	evAbort     // a broker's orderly stop takes too long
	evBatch     // a broker takes what arrived while it was busy
	evDisk      // a broker's disk change is done
	evRead      // a broker's disk read is done: slot
	evWrite     // a broker's output of a connection is taken by the kernel
	evHangUp    // a broker waits no longer for a connection's end
	evRequest   // a request of the harness: number
	evEffect    // a client goes on with its effects
	evHush      // a producer is told to start nothing: until when
	evDrain     // a producer is told to drain
	evTurn      // the slow processor is through with the first of the inbox: number of the spell
)

const never = int64(1<<63 - 1)

// post schedules an event of the process's incarnation.
func (p *process) post(at int64, kind uint8, a uint64) {
	p.queue.Add(schedule.Event{At: at, To: actorOf(p.host), Kind: kind, Life: p.epoch, A: a})
}

// start begins an incarnation; it takes a while until it runs.
func (p *process) start(now int64) {
	p.epoch++
	p.lives++
	p.noise = random.New(p.seed, "process", p.name, strconv.Itoa(p.lives))
	p.running, p.paused = true, false
	p.inbox, p.freeAt = nil, now
	p.timerFor = never
	if p.dark {
		p.dark = false
		p.net.Boot(now, p.host)
	}
	if p.stream != 0 {
		p.record.open(p.stream)
	}
	p.traceMoment(now, p.name, Moment{Code: history.MomentProcessStarted, What: "start " + strconv.Itoa(p.lives)}, "", uint64(p.lives))
	p.post(now+p.noise.Between(2*millisecond, 20*millisecond), evBoot, 0)
}

// feel notes that what is done to the process makes a difference to it.
func (p *process) feel() {
	if p.felt != nil {
		p.felt()
		p.felt = nil
	}
}

// kill ends an incarnation by force, with the power of its machine or without.
func (p *process) kill(now int64, power bool) {
	if p.running {
		p.finish(now, power, run.Killed, "")
	}
}

// end is the end of an incarnation in order.
func (p *process) end(now int64, power bool) { p.finish(now, power, run.InOrder, "") }

// finish is the end of an incarnation. The kernel keeps what it has; without
// power nobody is told anything.
func (p *process) finish(now int64, power bool, how run.End, words string) {
	if how == run.Killed {
		p.feel()
	}
	p.epoch++
	p.running, p.paused = false, false
	p.inbox = nil
	p.node.gone(now, power)
	if p.dark = power; power {
		p.net.Vanish(now, p.host)
	} else {
		p.net.Kill(now, p.host)
	}
	if p.stream != 0 {
		p.record.close(p.stream)
	}
	p.traceMoment(now, p.name, Moment{Code: history.MomentProcessEnded, What: "end " + strconv.Itoa(p.lives)}, "", uint64(p.lives))
	p.inform(run.Event{Kind: run.Exited, Process: p.name, End: how, Text: words})
}

// deliver hands something to the process, or keeps it while it is paused or has
// a slow processor.
func (p *process) deliver(now int64, in *input) {
	switch {
	case !p.running:
	case in.event.Kind == evTurn:
		p.turn(now, in.event.A)
	case p.paused:
		p.feel()
		p.inbox = append(p.inbox, *in)
	case p.slow > 0:
		p.wait(now, in)
	default:
		p.take(now, in)
	}
}

func (p *process) take(now int64, in *input) {
	switch in.event.Kind {
	case evBoot:
		p.node.boot(now)
	case evTerminate:
		p.feel()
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

// resume lets a paused process go on with what came meanwhile.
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

// setTimer sees to it that the process is woken when its node wants it. A
// timer that is set for an earlier time does no harm, so a later wish costs
// nothing.
func (p *process) setTimer(now int64) {
	at, ok := p.node.due()
	if !ok || at >= p.timerFor {
		return
	}
	p.timerFor = at
	p.timer++
	p.post(max(at, now)+p.slack(), evTimer, p.timer)
}

// rewind sets the timer anew after its clock was changed.
func (p *process) rewind(now int64) {
	p.timerFor = never
	if p.running {
		p.setTimer(now)
	}
}

// slack is how late a timer fires: the scheduler's doing, and now and then
// that of a collection of garbage or of a busy machine.
func (p *process) slack() int64 {
	const rare = 10 // permille
	if p.noise.Permille(rare) {
		return p.noise.Below(20 * millisecond)
	}
	return p.noise.Below(100 * microsecond)
}
