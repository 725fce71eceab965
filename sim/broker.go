package sim

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"pestle/broker/core"
	"pestle/broker/nsq"
	"pestle/broker/step"
	"pestle/history"
	"pestle/history/random"
	"pestle/run"
	"pestle/sim/disk"
	"pestle/sim/network"
)

const (
	// flushDelay is how long at most the broker's output waits for the thread
	// that writes it; what gathers meanwhile leaves in one piece.
	flushDelay = 20 * microsecond
	// hangUpGrace is how long the last bytes of a connection may take that is
	// being closed.
	hangUpGrace = second
	// stopWithin is how long an orderly stop may take.
	stopWithin = 10 * second
)

// broker is a broker process: the core, and what package broker/server is to
// it on a real machine.
type broker struct {
	*process
	number uint64 // its node's
	disk   *disk.Disk
	harmed bool // its disk has been under a fault of the medium
	wiped  bool // its disk was emptied

	outvoted int64 // by its own clock: since when it leads although another one was elected; 0: it does not
	relieved bool  // it is not to lead
	unfit    int64 // likewise: although it is not to, or its disk does not answer, and the others are well

	core  *core.Core
	draws *random.Stream // of this incarnation's consensus
	fx    step.Effects
	batch []step.Event // arrived while the loop was busy, and are taken together
	conns map[network.ConnID]*link
	early []network.Notice // connections that wait until clients are served
	ready bool
	since int64 // when it became that, last

	changes  []step.Effect // disk effects that wait for the one under way
	changing bool          // one is
	ends     int64         // … until then
	change   step.Effect
	outcome  disk.Outcome
	stuck    bool // none of changes could begin: the disk is stuck

	reads []read   // by slot
	free  []uint64 // slots

	stopping bool
	finished map[uint32]int64 // messages, by channel, when it was told to stop
	log      []byte
}

// link is one connection as the broker's driver has it.
type link struct {
	peer     network.Host
	remote   string   // as the core was told
	out      [][]byte // not handed to the kernel yet
	writing  bool     // a write is on its way
	closing  bool     // the core has closed it
	reported bool     // the core knows that it is over
}

// read is a disk read under way.
type read struct {
	effect  step.Effect
	outcome disk.Outcome
	stuck   bool // it could not begin
}

func (b *broker) config() step.Config {
	cfg := step.Config{
		FileSize: defaultFileSize, CacheBytes: defaultCache,
		DataGroups: b.groups() - 1, Node: b.number, Cluster: b.members(), Join: b.joins(),
	}
	cfg.Limits = nsq.DefaultLimits()
	cfg.Limits.HeartbeatMS = defaultHeartbeatMS[b.plan.Seed%2]
	if own := b.plan.Target.Knobs; own != nil {
		k := own.Of(int(b.number), b.lives)
		cfg.FileSize, cfg.CacheBytes, cfg.LogBytes = k.FileSize, k.Cache, k.Log
		if k.Largest > 0 {
			cfg.Limits.MaxMessageSize, cfg.Limits.MaxBodySize, cfg.Limits.MaxReady = k.Largest, k.Largest, k.Ready
		}
	}
	if b.plan.Target.Durability == "memory" {
		cfg.Durability = step.Memory
	}
	return cfg
}

const (
	// defaultFileSize keeps the restart of a simulated broker cheap.
	defaultFileSize = 1 << 20
	defaultCache    = 256 << 10
)

// defaultHeartbeatMS, of clients that name none, is so short that a silence outlasts it,
// and in half of the seeds so long that it does not do for those that ask for less.
//
//det:table never written
var defaultHeartbeatMS = [...]int64{1000, 3000}

// boot recovers the journal. Connections wait meanwhile, as in a kernel.
func (b *broker) boot(now int64) {
	b.core, b.fx = nil, step.Effects{}
	b.conns, b.early, b.ready = map[network.ConnID]*link{}, nil, false
	b.changes, b.changing, b.stuck, b.reads, b.free = nil, false, false, nil, nil
	b.stopping, b.batch = false, nil
	b.draws = random.New(b.seed, "consensus", b.name, strconv.Itoa(b.lives))
	b.clock.Restart(now)
	b.net.Listen(b.host)
	cfg := b.config()
	cfg.Salt = b.noise.Uint64()
	b.disk.SyncDirectory()
	if !b.recovers(now, core.NewRecovery(cfg)) {
		return
	}
	b.watch.Begin(b.number)
	b.look(now)
	b.carryOut(now)
}

// recovers makes the core of what is on the disk, and reports that there is one.
func (b *broker) recovers(now int64, r *core.Recovery) bool {
	defer b.caught(now)
	var files []core.File
	for _, file := range b.disk.Files() {
		size, _ := b.disk.Size(file)
		files = append(files, core.File{Number: file, Size: size})
	}
	err := r.Load(files, func(file uint64, size int64) ([]byte, error) {
		content, _ := b.disk.Content(file)
		b.trace.bytes(content[:size])
		b.traceMoment(now, b.name, Moment{Code: history.MomentFileRecovered, What: fmt.Sprintf("recover %d %d bytes", file, size)}, "", file)
		return content[:size], nil
	})
	if err == nil {
		b.lots.stream = b.draws
		b.core, err = r.Finish(b.time(now), &b.fx)
	}
	if err != nil {
		b.exit(now, "refuses to start: "+err.Error())
	}
	return err == nil
}

func (b *broker) time(now int64) step.Time {
	t := step.Time{Mono: b.clock.Mono(now), Wall: b.clock.Wall(now)}
	if b.right != nil && b.right.Wall(now) != t.Wall {
		b.right = nil
		b.misled()
	}
	return t
}

func (b *broker) due() (int64, bool) {
	if b.core == nil {
		return 0, false
	}
	mono, ok := b.core.NextDeadline()
	if !ok {
		return 0, false
	}
	return b.clock.When(mono)
}

// step hands the core an event: now, or now and then with those that arrive
// within busyFor.
func (b *broker) step(now int64, ev step.Event) {
	if b.core == nil {
		return // it ended in the same moment
	}
	b.traceEvent(now, b.process, &ev)
	b.batch = append(b.batch, ev)
	switch {
	case len(b.batch) > 1: // its turn comes
	case b.noise.Permille(busyPermille):
		b.post(now+b.noise.Below(busyFor), evBatch, 0)
	default:
		b.takeBatch(now)
	}
}

const (
	busyPermille = 200
	busyFor      = 500 * microsecond
)

// takeBatch steps the core with what has arrived and carries out what it wants.
func (b *broker) takeBatch(now int64) {
	batch := b.batch
	b.batch = nil
	if b.survives(now, batch) {
		b.look(now)
		b.carryOut(now)
	}
}

// survives steps the core, and reports that it has not panicked.
func (b *broker) survives(now int64, batch []step.Event) (alive bool) {
	defer b.caught(now)
	b.lots.stream = b.draws
	at := b.time(now)
	for i := range batch {
		b.core.Take(at, batch[i], &b.fx)
	}
	b.core.Settle(at, &b.fx)
	return true
}

// caught ends what the broker's own code did with its own chance. A panic ends
// the process: it is the target's failure, and the run goes on.
func (b *broker) caught(now int64) {
	b.lots.stream = nil
	why := recover()
	if why == nil {
		return
	}
	words := fmt.Sprintf("panic: %v", why)
	if b.frames != nil {
		words += " at " + b.frames()
	}
	b.note(now, words)
	b.finish(now, false, run.Crashed, words)
}

// stats asks the broker for its statistics at once.
func (b *broker) stats(now int64) *step.Stats {
	defer b.caught(now)
	return b.core.Stats()
}

func (b *broker) handle(now int64, in *input) {
	if b.core == nil {
		return // it has not begun to listen
	}
	switch in.event.Kind {
	case evNotice:
		b.noticed(now, &in.notice)
	case evTold:
		b.step(now, step.Event{Kind: step.EvTold, Data: in.told})
	case evTimer:
		if due, ok := b.core.NextDeadline(); ok && due <= b.clock.Mono(now) {
			b.step(now, step.Event{Kind: step.EvTimer})
		}
	case evBatch:
		b.takeBatch(now)
	case evDisk:
		b.changed(now)
	case evRead:
		b.readDone(now, in.event.A)
	case evWrite:
		b.write(now, network.ConnID(in.event.A))
	case evHangUp:
		b.hangUp(now, network.ConnID(in.event.A))
	case evRequest:
		b.step(now, step.Event{Kind: step.EvRequest, Request: b.requests[in.event.A].asked})
	case evAbort:
		b.exit(now, "the orderly stop takes too long: the disk does not answer")
	}
}

// carryOut does what the core asked for.
func (b *broker) carryOut(now int64) {
	b.passed(now, b.process, b.fx.Points)
	for i := range b.fx.List {
		e := &b.fx.List[i]
		b.traceEffect(now, b.process, e)
		if changesDisk(e.Kind) {
			b.changes = append(b.changes, *e)
		}
		switch e.Kind {
		case step.FxSend:
			b.send(now, network.ConnID(e.Conn), e.Data)
		case step.FxClose:
			b.close(now, network.ConnID(e.Conn))
		case step.FxRead:
			b.startRead(now, *e)
		case step.FxTell:
			b.tell(now, e)
		case step.FxReply:
			b.lookAtClients(now, e.Reply.Stats)
			b.replied(now, e.Request, e.Reply)
		case step.FxLog:
			b.note(now, e.Text)
		case step.FxExit:
			b.exit(now, e.Text)
			return
		case step.FxStopped:
			b.stopped(now)
			return
		}
	}
	clear(b.fx.List)
	b.fx.Reset()
	b.issue(now)
	if !b.ready && b.core.Ready() {
		b.ready, b.since = true, now
		if !b.watch.over() && b.honest() {
			b.breached(now, b.whole(b.disk))
		}
		b.serving(now, b.process)
		for i := range b.early {
			b.opened(now, &b.early[i])
		}
		b.early = nil
	}
}

// exit is the end of a process that must not go on.
func (b *broker) exit(now int64, why string) {
	b.note(now, "ends: "+why)
	b.finish(now, false, run.ByItself, why)
}

func (b *broker) note(now int64, text string) {
	b.log = fmt.Appendf(b.log, "%d.%06d %s\n", now/second, now%second/microsecond, text)
	b.traceMoment(now, b.name, Moment{Code: history.MomentLogLine, What: text}, "", 0)
}

// lastWords are the end of its log.
func (b *broker) lastWords() string {
	lines := bytes.Split(bytes.TrimSpace(b.log), []byte("\n"))
	return string(lines[len(lines)-1])
}

func (b *broker) terminate(now int64) {
	if b.core == nil {
		b.end(now, false)
		return
	}
	if b.stopping {
		return
	}
	b.stopping = true
	b.finished, _ = b.core.Finished()
	b.net.Unlisten(b.host)
	b.post(now+stopWithin, evAbort, 0)
	b.step(now, step.Event{Kind: step.EvStop})
}

// stopped ends the process in order: the kernel takes what it has room for.
func (b *broker) stopped(now int64) {
	b.lookAtStop(now)
	for _, id := range slices.Sorted(maps.Keys(b.conns)) {
		b.flushOut(now, id, b.conns[id])
		b.net.Close(now, id, network.Acceptor)
	}
	b.end(now, false)
}

func (b *broker) gone(now int64, power bool) {
	b.lookAtDisk(now)
	b.tenants.lost(b.name)
	how := disk.Kill
	if power {
		how = disk.PowerLoss
		b.rehearse(now)
	}
	b.disk.Crash(how)
	b.core, b.ready = nil, false
}
