package checker

import (
	"math"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/runnote"
)

// This file decides whether a broker's crash has put a message at risk. It has if the message was
// acked before the crash, and is delivered or read back after it. A message that was only sent
// meanwhile, or that a consumer already had, says nothing about what the broker stores.

// never is a time after all events.
const never = math.MaxInt64

// writtenBack is the time after which a file system may have saved a write without a sync, in ns.
// It is the commit interval of ext4.
const writtenBack = 5_000_000_000

// outage is an occasion on which brokers may have lost what they had stored.
type outage struct {
	hazard string      // "" if it is evidence only for no-data-loss.
	kind   faults.Kind // Kind of the fault that ended the broker, if the outage is evidence for no-data-loss.
	broker int         // anyBroker if it hit all brokers, or one that has no number.
	causes []*fault

	ackedAfter, began int64 // It meets the messages that were acked between these times.
	resumed           int64 // Time from which a delivery can be evidence; never until a broker that was needed is restarted.
	proven            bool  // A message that it met has been seen again.

	// A broker may deliver before the harness has recorded its restart. Such deliveries wait here.
	earlyDeliveries int64
	earlySentAfter  int64 // Time after which the broker has sent the latest of them.
}

// brokerLife is what has happened to a broker since it was last started.
type brokerLife struct {
	crash             *fault // The fault that has killed it; nil if it runs.
	undoesDirectories bool   // That fault can undo changes of directories.
	redeploy          *fault // The redeploy that has stopped it; nil if it runs.

	failedWrite failedCall // The first since it last exited or crashed.
	failedSync  failedCall // The first since it last lost power.
	failsReads  *fault     // The active fault that has failed a read of messages; nil if there is none.
	loadsUntil  int64      // Until when a read belongs to its restart. A broker may read its messages only once it is ready.
}

// failedCall is a failed call on a file that holds messages.
type failedCall struct {
	cause *fault // nil if no call has failed.
	at    int64
}

// instance is the latest sighting of a broker's process.
type instance struct {
	id     string
	seenAt int64
}

// outages tracks the outages of a run. A delivery costs a step for each outage since the message's ack.
type outages struct {
	run       *run
	list      []*outage    // Sorted by the time when they began.
	lives     []brokerLife // By broker number.
	instances map[string]instance
	survivors [3]int64 // Number of messages that are evidence, for each of crashKinds.

	largeSentAt int64 // Time of the latest send of a large message; 0 if there was none.
}

// crashKinds lists the kinds of fault that must meet a backlog if a plan has them.
func crashKinds() []faults.Kind {
	return []faults.Kind{faults.Kill, faults.OutOfMemory, faults.PowerLoss}
}

// IsCrash reports whether a kind of fault is a crash or a power loss. If it hits a broker, it tests
// no-data-loss only over a backlog.
func IsCrash(kind string) bool { return slices.Contains(crashKinds(), faults.Kind(kind)) }

// sightedRestart is the kind of an outage that only NoteInstance shows.
const sightedRestart faults.Kind = "restart"

func (o *outages) life(broker int) *brokerLife {
	o.lives = grown(o.lives, broker)
	return &o.lives[broker]
}

func (o *outages) add(x outage) {
	at := len(o.list)
	for at > 0 && o.list[at-1].began > x.began {
		at--
	}
	o.list = slices.Insert(o.list, at, &x)
}

func (o *outages) faultBegan(f *fault, variant string) {
	broker := o.run.brokers.of(f.target)
	life := o.life(broker)
	if f.cause&gone != 0 && o.hasLargeBacklog() {
		o.add(o.outageOfOne(HazardLargeBacklog, f, broker))
	}
	switch {
	case f.cause == killed:
		life.crash = f
		life.undoesDirectories = variant == history.UndoesDirectories
		o.crashed(f, broker)
	case f.cause == stopped:
		o.add(o.outageOfOne(HazardGracefulStop, f, broker))
		if faults.Kind(f.kind) == faults.Redeploy {
			life.redeploy = f
			o.addRedeploy()
		}
	case variant != history.KeepsData && variant != history.OnOtherFiles:
		life.recordError(f, f.began)
		o.followReadError(broker)
	}
}

func (o *outages) attempted(e *history.Event) {
	if e.Size >= largeMessage {
		o.largeSentAt = e.T
	}
}

// hasLargeBacklog reports whether many messages wait, and a large one was sent since the oldest of them.
func (o *outages) hasLargeBacklog() bool {
	waiting := &o.run.waiting
	return waiting.length >= LargeBacklog && o.largeSentAt >= waiting.first.firstAttempt()
}

// starting records whether a broker is between its restart and its readiness.
func (o *outages) starting(broker int, isStarting bool) {
	life := o.life(broker)
	if isStarting {
		life.loadsUntil = never
	} else if life.loadsUntil == never {
		life.loadsUntil = o.run.now + settleTime
	}
	o.followReadError(broker)
}

// followReadError adds an outage if a broker's reads fail during its start.
func (o *outages) followReadError(broker int) {
	if life := o.life(broker); o.run.now < life.loadsUntil && life.failsReads != nil {
		o.add(outage{hazard: HazardReadError, broker: broker, causes: []*fault{life.failsReads}, began: o.run.now, resumed: o.run.now})
		life.failsReads = nil
	}
}

// metMessages handles a NoteMetMessages.
func (o *outages) metMessages(e *history.Event) {
	for _, f := range o.run.faults.byRef[e.Ref] {
		broker := o.run.brokers.of(f.target)
		o.life(broker).recordError(f, e.T)
		o.followReadError(broker)
	}
}

// recordError handles a fault that has met a file with messages, if it fails reads, writes or syncs.
func (life *brokerLife) recordError(f *fault, at int64) {
	switch kind := faults.Kind(f.kind); {
	case life.failedWrite.cause == nil && (kind == faults.DiskFull || kind == faults.DiskWriteShort):
		life.failedWrite = failedCall{f, at}
	case life.failedSync.cause == nil && kind == faults.FsyncError:
		life.failedSync = failedCall{f, at}
	case kind == faults.DiskReadError:
		life.failsReads = f
	}
}

// outageOfOne returns the outage of a broker that the fault f has ended.
func (o *outages) outageOfOne(hazard string, f *fault, broker int) outage {
	x := outage{hazard: hazard, broker: broker, causes: []*fault{f}, began: o.run.now, resumed: o.run.now}
	if o.run.nodes() == 1 || o.run.cfg.Hazards.Independent {
		x.resumed = never
	}
	return x
}

// crashed adds the outages that begin with the fault f.
func (o *outages) crashed(f *fault, broker int) {
	kind := faults.Kind(f.kind)
	alone := o.outageOfOne(HazardNodeCrash, f, broker)
	alone.kind = kind
	o.add(alone)
	o.exited(broker)
	if kind == faults.PowerLoss {
		alone.hazard, alone.kind, alone.ackedAfter = HazardPowerLoss, "", o.run.now-writtenBack
		o.add(alone)
		o.followError(&o.life(broker).failedSync, HazardSyncError, broker)
	}
	o.addClusterOutages()
}

// addClusterOutages adds the outages of the whole cluster, if all its brokers are down now.
func (o *outages) addClusterOutages() {
	all := outage{hazard: HazardClusterCrash, began: o.run.now, resumed: never}
	withoutPower, undoDirectories := true, true
	for _, life := range o.lives {
		if life.crash != nil {
			all.causes = append(all.causes, life.crash)
			withoutPower = withoutPower && faults.Kind(life.crash.kind) == faults.PowerLoss
			undoDirectories = undoDirectories && life.undoesDirectories
		}
	}
	if len(all.causes) < o.run.nodes() {
		return
	}
	o.add(all)
	if withoutPower && undoDirectories {
		all.hazard = HazardDirectoryLoss
		o.add(all)
	}
	if withoutPower {
		all.hazard, all.ackedAfter = HazardClusterPowerLoss, o.run.now-writtenBack
		o.add(all)
	}
}

// addRedeploy adds an outage if all brokers are being redeployed now. A broker that keeps running would
// refill the others, and so hide what they lose.
func (o *outages) addRedeploy() {
	all := outage{hazard: HazardRedeploy, began: o.run.now, resumed: never}
	for _, life := range o.lives {
		if life.redeploy != nil {
			all.causes = append(all.causes, life.redeploy)
		}
	}
	if len(all.causes) >= o.run.nodes() {
		o.add(all)
	}
}

// exited handles the end of a broker that had no time to repair its files.
func (o *outages) exited(broker int) {
	o.followError(&o.life(broker).failedWrite, HazardWriteError, broker)
}

// followError adds the outage that shows what a disk error has cost, and forgets the error. The
// backlog must reach back to the error, or the message that it hit may be gone already.
func (o *outages) followError(failure *failedCall, hazard string, broker int) {
	if failure.cause != nil {
		o.add(outage{hazard: hazard, broker: broker, causes: []*fault{failure.cause}, began: failure.at, resumed: never})
		*failure = failedCall{}
	}
}

func (o *outages) faultEnded(f *fault) {
	if faults.Kind(f.kind) == faults.DiskReadError {
		o.life(o.run.brokers.of(f.target)).failsReads = nil
	}
	if f.cause&gone != 0 {
		broker := o.run.brokers.of(f.target)
		life := o.life(broker)
		life.crash, life.redeploy = nil, nil
		o.restarted(broker)
	}
}

func (o *outages) restarted(broker int) {
	for _, x := range o.list {
		if x.resumed == never && maybeSameBroker(x.broker, broker) {
			x.resumed = o.run.now
			o.acceptEarlyDeliveries(x)
		}
	}
}

// acceptEarlyDeliveries counts the deliveries before a recorded restart, if the latest is nearer to
// the restart than to the crash. It then comes from the new process.
func (o *outages) acceptEarlyDeliveries(x *outage) {
	if x.earlySentAfter-x.began <= x.resumed-x.earlySentAfter {
		return
	}
	x.proven = true
	if i := slices.Index(crashKinds(), x.kind); i >= 0 {
		o.survivors[i] += x.earlyDeliveries
	}
}

// sighted handles a NoteInstance. Another id shows a restart since the previous sighting. How the
// broker ended is unknown, so the restart tests no hazard.
func (o *outages) sighted(e *history.Event) {
	if o.instances == nil {
		o.instances = map[string]instance{}
	}
	asked := e.T - runnote.Read[runnote.Instance](e).Took
	last, known := o.instances[e.Target]
	if asked < last.seenAt { // The answer has been overtaken by a later one.
		return
	}
	if known && last.id != e.Text {
		o.add(outage{kind: sightedRestart, began: last.seenAt, resumed: e.T})
	}
	o.instances[strings.Clone(e.Target)] = instance{id: strings.Clone(e.Text), seenAt: asked}
}

// mayHaveMet reports whether any outage has begun since m was acked.
func (o *outages) mayHaveMet(m *message) bool {
	return m.acked > 0 && len(o.list) > 0 && o.list[len(o.list)-1].began > m.ackedLast
}

// delivered handles a delivery of m that a broker sent after the given time.
func (o *outages) delivered(m *message, broker int, sentAfter int64) {
	for _, x := range o.list {
		metMessage := x.ackedAfter <= m.ackedLast && m.ackedLast < x.began
		if x.resumed == never && metMessage && maybeSameBroker(x.broker, broker) && sentAfter > x.began {
			x.earlyDeliveries++
			x.earlySentAfter = sentAfter
		}
	}
	o.seenAgain(m.ackedLast, &m.survived, func(x *outage) bool {
		byAnother := !maybeSameBroker(x.broker, broker)
		switch {
		case x.kind == sightedRestart:
			return sentAfter >= x.resumed
		case byAnother && o.run.cfg.Hazards.Independent:
			return false
		case byAnother && o.run.onBrokers.of(broker).since(x.began, gone) == 0:
			return true
		}
		return sentAfter > x.began
	})
}

// readBack handles a message that was found in the target's storage.
func (o *outages) readBack(m *message) {
	if m.acked > 0 {
		o.seenAgain(m.ackedLast, &m.survived, anyOutage)
	}
}

// readBackCompacted is readBack for a message whose summary has no time of its ack.
func (o *outages) readBackCompacted(facts compactMessage) {
	sent := o.run.origin + int64(facts.sent)*sentUnit
	o.seenAgain(sent+noticeLag, new(uint8), anyOutage)
}

func anyOutage(*outage) bool { return true }

// seenAgain marks the outages that a message has come through. counted has a bit for each of
// crashKinds for which the message has been counted.
func (o *outages) seenAgain(ackedAt int64, counted *uint8, cameThrough func(*outage) bool) {
	for _, x := range slices.Backward(o.list) {
		if x.began <= ackedAt {
			return
		}
		if ackedAt < x.ackedAfter || o.run.now < x.resumed || !cameThrough(x) {
			continue
		}
		x.proven = true
		if i := slices.Index(crashKinds(), x.kind); i >= 0 && *counted&(1<<i) == 0 {
			*counted |= 1 << i
			o.survivors[i]++
		}
	}
}

// happened reports whether the history does not contradict any of the outage's faults.
func (x *outage) happened(now int64) bool {
	return !slices.ContainsFunc(x.causes, func(f *fault) bool { return f.isVoid(now) })
}

// count adds the outages that met a message to the counts of their hazards. One that began after
// oldestMissing may have lost its messages, and counts too.
func (o *outages) count(seen counts, oldestMissing int64) {
	for _, x := range o.list {
		if x.happened(o.run.now) && (x.proven || x.began > oldestMissing) {
			seen[x.hazard]++
		}
	}
}

// evidenceOf reports whether a broker was ended in a way that matches, and whether that met a message.
func (o *outages) evidenceOf(matches func(faults.Kind) bool) (happened, proven bool) {
	for _, x := range o.list {
		if x.kind != "" && matches(x.kind) && x.happened(o.run.now) {
			happened = true
			proven = proven || x.proven
		}
	}
	return happened, proven
}
