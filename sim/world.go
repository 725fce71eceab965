package sim

import (
	"strconv"

	"pestle/broker/core"
	"pestle/broker/step"
	"pestle/faults"
	"pestle/faults/clock/skew"
	"pestle/history"
	"pestle/history/random"
	"pestle/run"
	"pestle/scenarios"
	"pestle/sim/internal/disk"
	"pestle/sim/internal/network"
	"pestle/sim/internal/schedule"
	"pestle/sim/internal/simdir"
	"pestle/sim/internal/simhttp"
	"pestle/sim/invariant"
	"pestle/systems/target"
)

// Actor IDs in the event queue: network streams, frames between brokers, the harness, and then one ID
// per process, in order of network host.
const (
	networkActor schedule.Actor = iota
	peerActor
	hostActor
	firstProcess
)

func actorOf(h network.Host) schedule.Actor { return firstProcess + schedule.Actor(h) }

// epoch is the wall-clock time at the start of a run whose plan sets no other, in ns since
// the Unix epoch.
const epoch = 1_750_000_000 * second

// world holds the state of one simulated run.
type world struct {
	plan    scenarios.Plan
	seed    uint64 // PRNG seed for everything that the plan does not specify
	until   Limit
	observe func(history.Moment) // callback for each trace event; nil if there is no observer

	statistics func(int64, string, *step.Stats)
	mount      func(simdir.Config) simdir.Dir              // starts the real data directory code on a simulated disk
	openHTTP   func(simhttp.Config) simhttp.Server         // starts the real HTTP handlers
	frames     func() string                               // returns the broker's call stack; may be nil
	footprint  func(*core.Core) (bytes int64, entries int) // measures a broker's memory use; may be nil

	queue     *schedule.Queue
	net       *network.Network
	peers     peerNetwork
	raftRand  *raftRandom
	trace     trace
	record    *recorder
	steps     uint64
	processes []*process // indexed by network host
	brokers   []*broker
	tenants   *sideClients // nil if the plan has none
	side      *sideClients // nil if the plan has no side topics
	input     input        // the input being delivered; reused to avoid allocations

	peerStreams *network.Frames // the same as peers, or idle if the brokers exchange datagrams

	tuning      tuning
	lastMembers []*broker // the brokers that were healthy members at the end of the workload
	epilogue    *epilogue // nil until the epilogue begins

	overloadReport overloadReport

	host
	watch    *watch
	promises promises
	shares   shares
	points   [step.PointCount]int64 // number of times each named point in the broker's code was reached
	failed   error                  // first harness error
	stopped  bool                   // the run reached Options.Until
}

func simulate(o Options, source *raftRandom) (Result, error) {
	w, err := newWorld(o, source)
	if err != nil {
		return Result{}, err
	}
	w.runToEnd()
	w.record.finish()
	if w.failed == nil {
		w.failed = w.record.failed
	}
	return w.result(), w.failed
}

func newWorld(o Options, source *raftRandom) (*world, error) {
	w := &world{
		plan: o.Plan, seed: random.Mix(o.Plan.Seed ^ random.Mix(o.Noise)), until: o.Until, observe: observer(o),
		statistics: o.Statistics, mount: o.mount, openHTTP: o.openHTTP, frames: o.frames, footprint: o.footprint, raftRand: source, trace: newTrace(),
	}
	w.overloadReport.evidence = map[string]int64{}
	w.tuning = tuningOf(w.plan.Simulation)
	if w.until.Time == 0 {
		w.until.Time = never
	}
	if w.until.Steps == 0 {
		w.until.Steps = 1<<64 - 1
	}
	w.queue = schedule.New(random.Mix(w.seed ^ 1))
	w.net = network.New(w.queue, networkActor, w.seed, w.networkProfile())
	w.net.Felt = func(ref int, from, to network.Host) {
		w.faultTookEffect(ref, w.processes[from].name, w.processes[to].name)
	}
	w.received = map[int]int64{}
	w.net.Narrowed = w.countReceived
	w.connectPeers()
	w.watch = &watch{Watch: invariant.New(), remains: o.remains}
	stream := 1 // next history stream; stream 0 belongs to the harness
	for _, p := range scenarios.Cast(w.plan) {
		if p.Role == faults.Broker {
			w.addBroker(uint64(p.Number))
			continue
		}
		if err := w.addClient(p.Name, p.Role, stream); err != nil {
			return nil, err
		}
		stream++
	}
	w.addSideClients()
	w.watch.disabled = len(w.brokers) == 1 && !w.brokers[0].diskReliable()
	w.record = newRecorder(scenarios.Streams(w.plan), o.Sink)
	if o.DiscardHistories {
		w.discardHistories()
	}
	return w, w.checkFaults()
}

func (w *world) add(name string, role faults.Role, stream int) *process {
	p := &process{
		world: w, name: name, role: role, host: network.Host(len(w.processes)), stream: stream,
		clock: skew.New(0, w.tuning.wall), timerFor: never,
	}
	w.processes = append(w.processes, p)
	return p
}

// addBroker adds the broker with the given node ID.
func (w *world) addBroker(number uint64) *broker {
	name := "broker-" + strconv.FormatUint(number, 10)
	b := &broker{process: w.add(name, faults.Broker, 0), number: number}
	times := disk.Typical()
	if w.plan.Target.Disk == target.DiskSlow {
		times = disk.Turning()
	}
	if read := w.plan.Simulation.ReadTime; read > 0 {
		times.Read = disk.Span{Min: read - read/4, Mean: read / 4}
	}
	b.disk = disk.New(random.New(w.seed, "disk", name), times)
	b.disk.SetThroughput(w.plan.Simulation.DiskThroughput)
	if w.plan.Target.Disk == target.DiskLying {
		b.disk.Inject(disk.Fault{Kind: disk.Lying})
	}
	b.node = b
	w.brokers = append(w.brokers, b)
	return b
}

func (w *world) addClient(name string, role faults.Role, stream int) error {
	config, err := w.plan.Client(name)
	if err != nil {
		return err
	}
	p := w.add(name, role, stream)
	p.node = &client{process: p, config: config}
	return nil
}

func (w *world) process(name string) *process {
	for _, p := range w.processes {
		if p.name == name {
			return p
		}
	}
	return nil
}

// networkProfile returns the fault-free behaviour of this run's network. By default it
// models one data centre and varies slightly between runs. Round trips stay below about 2
// ms, so that a consumer that takes one message at a time can keep up.
func (w *world) networkProfile() network.Profile {
	r := random.New(w.seed, "network")
	p := network.Profile{
		MinLatency:        r.Between(20*microsecond, 200*microsecond),
		MeanLatency:       r.Between(20*microsecond, 300*microsecond),
		TailLatency:       r.Between(0, 20*millisecond),
		AsymmetryPermille: 250,
		MaxAsymmetry:      500 * microsecond,
		BytesPerSecond:    r.Between(10<<20, 1<<30),
		Window:            int(r.Between(32<<10, 256<<10)),
		SplitPermille:     r.Between(0, 100),
		MergePermille:     r.Between(0, 100),
	}
	if n := w.plan.Network; n != nil {
		p.MinLatency, p.MeanLatency = n.Latency, n.Spread
		p.AsymmetryPermille, p.MaxAsymmetry = n.Asymmetry, n.SlowerBy
	}
	return p
}

// fail ends the run with a harness error. Only the first error is kept.
func (w *world) fail(err error) {
	if w.failed == nil {
		w.failed = err
	}
}

// over reports whether the workload's phases have ended.
func (w *world) over() bool { return w.halted() || w.runMachine.Over() }

// halted reports whether the run has failed or reached Options.Until.
func (w *world) halted() bool {
	if w.record.failed != nil {
		w.fail(w.record.failed)
	}
	if w.trace.events >= w.until.Steps {
		w.stopped = true
	}
	endedByInvariant := w.watch.violation != nil && !w.plan.Simulation.PastInvariants
	return w.stopped || w.failed != nil || endedByInvariant
}

// run processes events until the given virtual time, or until the callback returns true
// after an event. It reports whether the callback stopped it.
func (w *world) run(until int64, done func() bool) bool {
	limit := min(until, w.until.Time)
	for !w.over() {
		if done() {
			return true
		}
		wake := w.runMachine.NextDeadline()
		ev, ok := w.queue.Take(min(limit, wake))
		switch {
		case ok:
			w.dispatch(ev)
		case wake > limit:
			w.stopped = until > limit
			return false
		default:
			w.notifyMachine(run.Event{})
		}
		w.stepMachine()
	}
	return false
}

func (w *world) now() int64 { return w.queue.Now() }

func (w *world) dispatch(ev schedule.Event) {
	switch ev.To {
	case networkActor:
		w.notify(ev.At, w.net.Step(ev.At, ev))
	case peerActor:
		w.deliverFrame(ev)
	case hostActor:
		w.handleHostEvent(ev.At, ev.Kind, ev.A, ev.B)
	default:
		if p := w.processes[ev.To-firstProcess]; p.epoch == ev.Life {
			w.input = input{event: ev}
			p.deliver(ev.At, &w.input)
		}
	}
}

// notify delivers network events, such as arriving data, to their processes.
func (w *world) notify(now int64, notices []network.Notice) {
	for i := range notices {
		p := w.processes[notices[i].Host]
		w.traceNotice(now, p, &notices[i])
		w.input = input{notice: notices[i]}
		p.deliver(now, &w.input)
	}
}

func (w *world) result() Result {
	r := Result{
		TraceHash: w.trace.sum(), Checkpoints: w.trace.checkpoints, Events: w.trace.events, Steps: w.steps,
		Elapsed: w.now(), Faults: w.runMachine.Faults(), WarmedUp: w.runMachine.WarmedUp(), Partial: w.stopped,
	}
	r.Points, r.Met = w.pointCounts(), w.peers.Met()
	r.Guards, r.Overload = append(w.guardCounts(), w.overloadGuards()...), w.overloadReport.lines
	for i := range w.record.streams {
		if s := &w.record.streams[i]; s.keeps == nil {
			r.Histories = append(r.Histories, Stream{s.name, s.events()})
		}
	}
	for _, p := range w.processes {
		switch n := p.node.(type) {
		case *client:
			r.States = append(r.States, State{p.name, n.state})
		case *broker:
			r.Logs = append(r.Logs, State{p.name, n.log})
			r.Bites = append(r.Bites, diskFaultHits(n.disk)...)
		}
	}
	return r
}

// scheduleHostEvent schedules a harness event at the virtual time at.
func (w *world) scheduleHostEvent(at int64, kind uint8, a, b uint64) {
	w.queue.Add(schedule.Event{At: at, To: hostActor, Kind: kind, A: a, B: b})
}

// observe receives each history event as soon as it is written, before the streams are
// merged.
func (p *process) observe(now int64, e history.Event) { p.observed(now, e) }
