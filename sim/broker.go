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
	"pestle/sim/internal/disk"
	"pestle/sim/internal/network"
	"pestle/sim/internal/simdir"
	"pestle/sim/internal/simhttp"
)

const (
	// flushDelay is the longest time that the broker's output waits for the writer thread.
	// Output that accumulates meanwhile is sent in one write.
	flushDelay = 20 * microsecond
	// hangUpGrace is how long a closing connection may take to send its remaining bytes.
	hangUpGrace = second
	// stopWithin is the timeout for a graceful shutdown.
	stopWithin = 10 * second
)

// broker is a simulated broker process. It drives the broker's I/O-free state machine
// (core.Core), as package broker/server does on a real machine.
type broker struct {
	*process
	number       uint64 // node ID
	disk         *disk.Disk
	unlisted     bool // some incarnation omitted a journal file's index, so a restart may have to read the whole journal
	mediaFaulted bool // a fault that corrupts or loses stored data has been injected into the disk
	wiped        bool // the broker's disk has been wiped
	leaving      bool // the cluster has been asked to remove the broker
	removed      bool // the removal is complete

	intactBodies map[core.Body]disk.Edition // the bodies that checkBodies saw last, with the editions of their files

	beforeCrash channelsBeforeCrash
	waits       waitWatch
	nextWake    int64    // time from which a step is followed by a needless wake-up
	wokenAfter  uint64   // the applied index of the metadata at the last such wake-up
	reads       int64    // number of outstanding reads from the disk
	readBuffers [][]byte // buffers of the disk reads whose events wait in batch

	// staleLeaderSince is when this broker was first seen still leading although a newer
	// leader was elected. It is on the broker's clock, and 0 if the broker is not a stale
	// leader.
	staleLeaderSince int64
	// draining is true if the broker was asked to give up leadership.
	draining bool
	// unfitSince is when this broker was first seen still leading although it should step
	// down, because it was asked to or its disk hangs. It is on the broker's clock, and 0
	// otherwise.
	unfitSince int64
	// applicable holds core.Core.Applicable for each group at the previous sample, or nothing.
	applicable []uint64

	core       *core.Core
	raftStream *random.Stream // PRNG for Raft's election timeouts; new at each restart
	fx         step.Effects
	batch      []step.Event // events that arrived while the event loop was busy; processed together
	conns      map[network.ConnID]*link
	early      []network.Notice // connections held until the broker is ready to serve clients
	ready      bool
	readySince int64 // when the broker last became ready

	dir    simdir.Dir     // the data directory code of the current incarnation; nil before the first start
	api    simhttp.Server // the HTTP handlers of the current incarnation; nil before its first request
	limits nsq.Limits     // the limits of the current incarnation

	stopping  bool
	finished  map[uint32]int64 // number of finished messages per channel when shutdown was requested
	ledAtStop []uint32         // the groups that finished covers
	log       []byte
}

// link is the broker's side of one client connection.
type link struct {
	peer     network.Host
	remote   string   // remote address given to the core
	out      [][]byte // output not yet passed to the kernel
	writing  bool     // a write is scheduled
	closing  bool     // the core has closed the connection
	reported bool     // the core has been notified that the connection is closed
}

func (b *broker) config() step.Config {
	cfg := step.Config{
		FileSize: defaultFileSize, CacheBytes: defaultCache,
		DataGroups: b.groups() - 1, Node: b.number, Cluster: b.members(), Join: b.joins(),
		InitialLevel: uint8(b.plan.Target.Level),
		Thresholds:   b.tuning.thresholds, Origins: b.tuning.origins,
	}
	cfg.Limits = nsq.DefaultLimits()
	cfg.Limits.HeartbeatMS = defaultHeartbeatMS[b.plan.Seed%2]
	if own := b.plan.Target.Knobs; own != nil {
		k := own.Of(int(b.number), b.incarnations)
		cfg.FileSize, cfg.CacheBytes, cfg.LogBytes = k.FileSize, k.Cache, k.Log
		if k.Largest > 0 {
			cfg.Limits.MaxMessageSize, cfg.Limits.MaxBodySize, cfg.Limits.MaxReady = k.Largest, k.Largest, k.Ready
		}
	}
	if b.plan.Target.Durability == "memory" {
		cfg.Durability = step.Memory
	}
	b.epilogue.configure(&cfg)
	return cfg
}

const (
	// defaultFileSize is small so that a simulated broker restarts quickly.
	defaultFileSize = 1 << 20
	defaultCache    = 256 << 10
)

// defaultHeartbeatMS holds the possible heartbeat intervals for clients that do not request
// one; the seed picks one. Both are short enough to fire while a scenario keeps producers
// idle. The longer one exposes a broker that ignores a client's request for a shorter
// interval.
//
//det:table never written
var defaultHeartbeatMS = [...]int64{1000, 3000}

// boot recovers the journal. Meanwhile, incoming connections wait as in a kernel's accept
// queue.
func (b *broker) boot(now int64) {
	b.core, b.fx = nil, step.Effects{}
	b.conns, b.early, b.ready = map[network.ConnID]*link{}, nil, false
	b.stopping, b.batch = false, nil
	b.waits.requests, b.reads, b.readBuffers = nil, 0, nil
	b.raftStream = random.New(b.seed, "consensus", b.name, strconv.Itoa(b.incarnations))
	b.restartClock(now)
	b.net.Listen(b.host)
	b.peerStreams.Start(b.host)
	cfg := b.config()
	cfg.Guards = b.tuning.guards // trial recoveries do not count
	cfg.PoisonBuffers = true
	cfg.Salt, b.limits = b.rng.Uint64(), cfg.Limits
	b.mountDataDir(now)
	recovery := core.NewRecovery(cfg)
	recovery.OnStore = b.watch.Stores
	if !b.recoverCore(now, recovery) {
		return
	}
	b.watch.Begin(b.number)
	b.checkPromises(now)
	b.checkInvariants(now)
	b.executeEffects(now)
}

// recoverCore rebuilds the core from the disk and reports whether that succeeded.
func (b *broker) recoverCore(now int64, r *core.Recovery) bool {
	defer b.recoverPanic(now)
	err := b.dir.Load(r)
	if err == nil {
		b.raftRand.stream = b.raftStream
		b.core, err = r.Finish(b.time(now), &b.fx)
	}
	if err != nil {
		b.exit(now, "refuses to start: "+err.Error())
	}
	return err == nil
}

func (b *broker) time(now int64) step.Time {
	t := step.Time{Mono: b.clock.Mono(now), Wall: b.clock.Wall(now)}
	if b.trueClock != nil && b.trueClock.Wall(now) != t.Wall {
		b.trueClock = nil
		b.onWrongTime()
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

// step passes an event to the broker's state machine, usually at once. Occasionally the
// broker simulates being busy, and then processes the events that arrived meanwhile as one
// batch.
func (b *broker) step(now int64, ev step.Event) {
	if b.core == nil {
		return // the broker exited at this same instant
	}
	b.traceEvent(now, b.process, &ev)
	b.batch = append(b.batch, ev)
	switch {
	case len(b.batch) > 1: // the batch is already scheduled
	case b.rng.Permille(busyPermille):
		b.post(now+b.rng.Below(busyFor), evBatch, 0)
	default:
		b.processBatch(now)
	}
}

const (
	busyPermille = 200
	busyFor      = 500 * microsecond
)

// processBatch passes the queued events to the broker's state machine and performs the I/O
// that it requests.
func (b *broker) processBatch(now int64) {
	batch := b.batch
	b.batch = nil
	if b.stepCore(now, batch) {
		clear(batch)
		b.batch = batch[:0]
		b.releaseReadBuffers()
		b.checkPromises(now)
		b.checkInvariants(now)
		if b.checkNeedlessWake(now) {
			b.executeEffects(now)
		}
	}
}

// stepCore steps the core with a batch of events and reports whether it returned without a
// panic.
func (b *broker) stepCore(now int64, batch []step.Event) (alive bool) {
	defer b.recoverPanic(now)
	b.raftRand.stream = b.raftStream
	b.discardWork()
	at := b.time(now)
	for i := range batch {
		b.take(at, batch[i])
		if batch[i].Kind == step.EvRead {
			clear(batch[i].Data) // a real node reuses the buffer
		}
	}
	b.core.Settle(at, &b.fx)
	return true
}

// take passes an event to the core. Like the real server, it reuses the buffer of a peer's frame.
func (b *broker) take(at step.Time, ev step.Event) {
	if ev.Kind == step.EvTold {
		ev.Data = bytes.Clone(ev.Data) // the network may deliver the frame again
		defer step.Poison(ev.Data)
	}
	b.core.Take(at, ev, &b.fx)
}

// recoverPanic turns a panic in the broker's state machine into a crash of the simulated
// process, and the run continues. It also detaches the broker's PRNG from Raft. Defer it
// around every call into the state machine.
func (b *broker) recoverPanic(now int64) {
	b.raftRand.stream = nil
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

// stats returns the broker's statistics directly, without a simulated request.
func (b *broker) stats(now int64) *step.Stats {
	defer b.recoverPanic(now)
	return b.core.Stats()
}

func (b *broker) handle(now int64, in *input) {
	if b.core == nil {
		return // the broker is not listening yet
	}
	switch in.event.Kind {
	case evNotice:
		b.handleNotice(now, &in.notice)
	case evPeerMessage:
		b.step(now, step.Event{Kind: step.EvTold, Data: in.peerMessage})
	case evTimer:
		if due, ok := b.core.NextDeadline(); ok && due <= b.clock.Mono(now) {
			b.step(now, step.Event{Kind: step.EvTimer})
		}
	case evBatch:
		b.processBatch(now)
	case evDisk:
		b.advanceDisk(now, simdir.Worker(in.event.A))
	case evWrite:
		b.write(now, network.ConnID(in.event.A))
	case evHangUp:
		b.hangUp(now, network.ConnID(in.event.A))
	case evRequest:
		b.serve(now, in.event.A)
	case evAbort:
		b.exit(now, "graceful shutdown timed out: the disk is not responding")
	}
}

// executeEffects performs the I/O that the broker's state machine has requested.
func (b *broker) executeEffects(now int64) {
	b.recordPoints(now, b.process, b.fx.Points)
	for i := range b.fx.List {
		e := &b.fx.List[i]
		b.traceEffect(now, b.process, e)
		switch e.Kind {
		case step.FxSend:
			b.send(now, network.ConnID(e.Conn), e.Data)
		case step.FxClose:
			b.close(now, network.ConnID(e.Conn))
		case step.FxRead:
			b.reads++
			b.dir.Submit(*e)
		case step.FxCreate, step.FxRecycle, step.FxWrite, step.FxSync, step.FxRemove:
			b.dir.Submit(*e)
		case step.FxTell:
			b.sendToPeer(now, e)
		case step.FxReply:
			b.checkClients(now, e.Reply.Stats)
			b.checkReply(now, e.Request, e.Reply)
			b.replied(now, e.Request, e.Reply)
		case step.FxLog:
			b.note(now, e.Line())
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
	b.startDisk(now)
	if b.core != nil && !b.ready && b.core.Ready() {
		b.ready, b.readySince = true, now
		if !b.watch.over() && b.diskReliable() {
			b.sample(ofStart, func() { b.reportViolation(now, b.checkTailRepaired(b.disk, &b.watch.disks.mirror)) })
		}
		b.scheduleReadyProbe(now, b.process)
		for i := range b.early {
			b.opened(now, &b.early[i])
		}
		b.early = nil
	}
	b.traceLostChannels(now)
}

// exit logs a fatal error and ends the broker process.
func (b *broker) exit(now int64, why string) {
	b.note(now, "exiting: "+why)
	b.finish(now, false, run.ByItself, why)
}

func (b *broker) note(now int64, text string) {
	b.log = fmt.Appendf(b.log, "%d.%06d %s\n", now/second, now%second/microsecond, text)
	b.traceMoment(now, b.name, history.Moment{Code: history.MomentLogLine, What: text}, "", 0)
}

// lastLogLine returns the last line of the broker's log.
func (b *broker) lastLogLine() string {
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
	b.ledAtStop = b.ledGroups()
	b.net.Unlisten(b.host)
	b.post(now+stopWithin, evAbort, 0)
	b.step(now, step.Event{Kind: step.EvStop})
}

// stopped completes a graceful shutdown. It flushes as much output as the kernel accepts,
// closes the connections and ends the process.
func (b *broker) stopped(now int64) {
	b.checkGracefulStop(now)
	for _, id := range slices.Sorted(maps.Keys(b.conns)) {
		b.flushOut(now, id, b.conns[id])
		b.net.Close(now, id, network.Acceptor)
	}
	b.end(now, false)
}

func (b *broker) gone(now int64, power bool) {
	b.recordDurableState(now)
	b.rememberChannels()
	b.tenants.brokerExited(b)
	b.side.brokerExited(b)
	how := disk.Kill
	if power {
		how = disk.PowerLoss
		b.checkPowerLossOutcomes(now)
	}
	if b.dir != nil {
		b.dir.Close()
	}
	if b.api != nil {
		b.api.Close()
		b.api = nil
	}
	b.disk.Crash(how)
	b.peerStreams.Exit(now, b.host, power)
	b.core, b.ready = nil, false
}
