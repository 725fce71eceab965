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
	"pestle/sim/disk"
	"pestle/sim/invariant"
	"pestle/sim/network"
	"pestle/sim/schedule"
	"pestle/systems/target"
)

// Actors of the queue: the network's streams and its datagrams, the host of the
// run, and then the processes by host.
const (
	networkActor schedule.Actor = iota
	datagramActor
	hostActor
	firstProcess
)

func actorOf(h network.Host) schedule.Actor { return firstProcess + schedule.Actor(h) }

// epoch is what the wall clocks show at the start of a run, in ns since the
// Unix epoch: a fixed day, for a run has none.
const epoch = 1_750_000_000 * second

// world is one run.
type world struct {
	plan    scenarios.Plan
	seed    uint64 // of everything the plan leaves open
	until   Limit
	observe func(Moment) // nil if nobody watches

	statistics func(int64, string, *step.Stats)
	frames     func() string                               // where the program is; nil: nobody can tell
	footprint  func(*core.Core) (bytes int64, entries int) // that a broker holds; nil: nobody can tell

	queue     *schedule.Queue
	net       *network.Network
	datagrams *network.Datagrams // between brokers
	lots      *lots
	trace     trace
	record    *recorder
	steps     uint64
	processes []*process // by host
	brokers   []*broker
	tenants   *tenants
	input     input // the one that is being delivered: its memory is reused

	host
	watch   *watch
	points  [step.PointCount]int64 // how often each was passed
	failed  error                  // the first failure of the harness
	stopped bool                   // Until was reached
}

func simulate(o Options, source *lots) (Result, error) {
	w, err := newWorld(o, source)
	if err != nil {
		return Result{}, err
	}
	w.conduct()
	w.record.finish()
	if w.failed == nil {
		w.failed = w.record.failed
	}
	return w.result(), w.failed
}

func newWorld(o Options, source *lots) (*world, error) {
	w := &world{
		plan: o.Plan, seed: random.Mix(o.Plan.Seed ^ random.Mix(o.Noise)), until: o.Until, observe: observer(o),
		statistics: o.Statistics, frames: o.frames, footprint: o.footprint, lots: source, trace: newTrace(),
	}
	if w.until.Time == 0 {
		w.until.Time = never
	}
	if w.until.Steps == 0 {
		w.until.Steps = 1<<64 - 1
	}
	w.queue = schedule.New(random.Mix(w.seed ^ 1))
	w.net = network.New(w.queue, networkActor, w.seed, w.networkProfile())
	w.net.Felt = func(ref int, from, to network.Host) {
		w.touched(ref, w.processes[from].name, w.processes[to].name)
	}
	w.datagrams = network.NewDatagrams(w.net, datagramActor, w.datagramProfile())
	w.watch = &watch{Watch: invariant.New(), stored: map[uint32]uint64{}}
	stream := 1 // of the history; the harness has the first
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
	w.addTenants()
	w.watch.blind = len(w.brokers) == 1 && !w.brokers[0].honest()
	w.record = newRecorder(scenarios.Streams(w.plan), o.Sink)
	return w, w.checkFaults()
}

func (w *world) add(name string, role faults.Role, stream int) *process {
	p := &process{
		world: w, name: name, role: role, host: network.Host(len(w.processes)), stream: stream,
		clock: skew.New(0, epoch), timerFor: never,
	}
	w.processes = append(w.processes, p)
	return p
}

// addBroker adds the broker whose node has a number.
func (w *world) addBroker(number uint64) *broker {
	name := "broker-" + strconv.FormatUint(number, 10)
	b := &broker{process: w.add(name, faults.Broker, 0), number: number}
	times := disk.Typical()
	if w.plan.Target.Disk == target.DiskSlow {
		times = disk.Turning()
	}
	b.disk = disk.New(random.New(w.seed, "disk", name), times)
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

// networkProfile is what the network of this run is like: as the plan says, or
// that of one site, a little different in each run. A round trip stays near
// 2 ms at most: a channel read one message at a time has to keep up with the
// some hundred messages per second that scenarios without a network ask for.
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

// datagramProfile is how unreliable what brokers tell each other is without
// any fault: not at all in most runs.
func (w *world) datagramProfile() network.DatagramProfile {
	r := random.New(w.seed, "datagrams")
	sometimes := func(most int64) int64 {
		if r.Permille(500) {
			return 0
		}
		return r.Between(0, most)
	}
	return network.DatagramProfile{
		LossPermille: sometimes(10), DuplicatePermille: sometimes(10),
		ReorderPermille: sometimes(20), MaxReorder: r.Between(millisecond, 50*millisecond),
	}
}

// fail ends the run with the first failure of the harness.
func (w *world) fail(err error) {
	if w.failed == nil {
		w.failed = err
	}
}

// over reports that nothing more is to happen.
func (w *world) over() bool {
	if w.record.failed != nil {
		w.fail(w.record.failed)
	}
	if w.trace.events >= w.until.Steps {
		w.stopped = true
	}
	return w.stopped || w.failed != nil || w.lead.Over() || w.watch.breach != nil
}

// run lets events happen until a virtual time, or until done says so, which is
// asked after each. It reports whether done did.
func (w *world) run(until int64, done func() bool) bool {
	limit := min(until, w.until.Time)
	for !w.over() {
		if done() {
			return true
		}
		wake := w.lead.NextDeadline()
		ev, ok := w.queue.Take(min(limit, wake))
		switch {
		case ok:
			w.dispatch(ev)
		case wake > limit:
			w.stopped = until > limit
			return false
		default:
			w.inform(run.Event{})
		}
		w.settle()
	}
	return false
}

func (w *world) now() int64 { return w.queue.Now() }

func (w *world) dispatch(ev schedule.Event) {
	switch ev.To {
	case networkActor:
		w.notify(ev.At, w.net.Step(ev.At, ev))
	case datagramActor:
		w.arrived(ev)
	case hostActor:
		w.happened(ev.At, ev.Kind, ev.A, ev.B)
	default:
		if p := w.processes[ev.To-firstProcess]; p.epoch == ev.Life {
			w.input = input{event: ev}
			p.deliver(ev.At, &w.input)
		}
	}
}

// notify hands notices of the network to their processes.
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
		Elapsed: w.now(), Faults: w.lead.Faults(), WarmedUp: w.lead.WarmedUp(), Partial: w.stopped,
	}
	r.Points, r.Met = w.pointCounts(), w.datagrams.Met()
	for i := range w.record.streams {
		s := &w.record.streams[i]
		r.Histories = append(r.Histories, Stream{s.name, s.events()})
	}
	for _, p := range w.processes {
		switch n := p.node.(type) {
		case *client:
			r.States = append(r.States, State{p.name, n.state})
		case *broker:
			r.Logs = append(r.Logs, State{p.name, n.log})
			r.Bites = append(r.Bites, bites(n.disk)...)
		}
	}
	return r
}

// later schedules an event of the host.
func (w *world) later(at int64, kind uint8, a, b uint64) {
	w.queue.Add(schedule.Event{At: at, To: hostActor, Kind: kind, A: a, B: b})
}

// observe sees each history line as soon as it is written, before the merge.
func (p *process) observe(now int64, e history.Event) { p.observed(now, e) }
