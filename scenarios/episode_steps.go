//det:ring0

package scenarios

import (
	"cmp"
	"slices"

	"pestle/faults"
	"pestle/hazards"
	"pestle/history/random"
	"pestle/internal/finding"
)

// This file writes the faults of an episode.

const (
	// stepGap separates the start times of two steps. The plan's clock stops at each.
	stepGap = millisecond

	// enoughMessages is the number of messages that a state, or an impairment, must meet.
	enoughMessages = 4
	// briefWithin bounds a wait for sends that a broker may refuse or leave unanswered.
	briefWithin = 1500 * millisecond
	// heldToAnswer is the number of held messages of which some are nearly always requeued. It also uses up
	// the credit of the usual consumers, whose connections are then idle.
	heldToAnswer = 60
	// idleFor is the time for which idle brokers get no publish. The last finishes must then be durable.
	idleFor = finding.SettleTime + second
	// floodWithin is the least time for a large backlog, once it is large enough to count.
	floodWithin = 10 * second
	// stepWithin bounds a wait for Pestle's own steps, which are slow only on a busy machine.
	stepWithin = 2 * 60 * second

	// longestIsolation ends a partition before TCP's backoff becomes long. The elections of the
	// built-in systems are shorter, apart from those of target.Target.SlowElection.
	longestIsolation = 25 * second
	// longestSession is the time after which a system without leases has noticed a dead consumer.
	longestSession = 6 * second
	// slowestStart is added to a long outage, because the checker adds a broker's slowest start to the bound.
	slowestStart = 8 * second
)

// stepWriter writes the faults of the episodes, one episode after another.
type stepWriter struct {
	space  episodeSpace
	plan   *Plan
	traces bool // A fault can wait for a file operation.

	at     int64 // The start time of the next step.
	faults []faults.Fault

	drawnEpisode                    // The episode that is being written.
	random       *random.Stream     // Its random numbers.
	pending      []faults.Condition // The conditions that must hold before the episode's next step starts.
}

func when(evidence faults.Evidence, count, within int64) faults.Condition {
	return faults.Condition{For: evidence, Count: count, Within: within}
}

func (w *stepWriter) await(conditions ...faults.Condition) {
	w.pending = append(w.pending, conditions...)
}

// add writes a step that gives one fault to each target.
func (w *stepWriter) add(f faults.Fault, targets ...string) {
	f.Episode, f.Overlap, f.Anchor = len(w.plan.Episodes), true, faults.Anchor{At: w.at}
	f.Await, w.pending = w.pending, nil
	mayLackFUSE := f.Kind.Spec().ImpairsDisk() && w.plan.FailsContainerDisks() // the run still passes on such an engine
	f.Maybe = f.Maybe || !w.needed || mayLackFUSE
	for _, name := range targets {
		f.Target = name
		w.faults = append(w.faults, f)
	}
	w.at += stepGap
}

func (w *stepWriter) begin(e drawnEpisode, r *random.Stream) {
	w.drawnEpisode, w.random = e, r
	w.Details.Long = w.Details.Long || e.Outlasts
	w.Details.Idle = w.Details.Idle || e.Idles
	w.plan.Episodes = append(w.plan.Episodes, e.Episode)
}

// write adds an episode that strikes the brokers.
func (w *stepWriter) write(e drawnEpisode, r *random.Stream) {
	w.begin(e, r)
	if e.Repairs() {
		w.writeRepair()
		return
	}
	victims := w.drawVictims()
	w.prepareQueue()
	if w.Details.Idle {
		w.await(when(faults.Idle, 0, idleFor))
	}
	switch {
	case w.breaksConnections():
		w.breakConnections()
	case w.Impairment != "":
		w.impair(victims)
	}
	if w.Blow != faults.None {
		w.writeBlows(victims)
	}
	if w.HasOnlyDiskErrors() || w.Impairment == faults.FailingReads {
		w.restartIfUnserved(victims)
	}
	w.plan.Episodes[len(w.plan.Episodes)-1].Details = w.Details
}

func (w *stepWriter) writeBlows(victims []string) {
	switch { // these states do not last
	case w.Queue == faults.Publishing:
		w.await(when(faults.Publishing, 2, briefWithin))
	case w.Queue == faults.Delayed && !w.holdsMessages(): // consumers that hold delay no more
		w.await(when(faults.Delayed, 1, briefWithin))
	}
	w.strike(victims)
	if w.holdsMessages() && !w.Blow.Spec().Pauses && !w.KeepsConsumers() { // the consumers must never finish what they hold
		w.removeConsumers(w.consumersReturnAt(), w.Channel)
	}
	switch {
	case w.Moment == faults.InRecovery:
		w.strikeInRecovery(victims)
	case w.Moment == faults.RestartInside && w.hasDiskErrors(): // a broker may need one restart on the healed disk
		w.await(when(faults.Healed, 0, stepWithin), when(faults.Acks, enoughMessages, briefWithin))
		w.add(faults.Fault{Kind: faults.Kill, For: w.downtime(), Maybe: true}, victims...)
	}
}

// restartIfUnserved gives the victims the recovery bound to get over a disk error, and restarts them only
// if they do not serve by then. The answers of the consumers meet the error too.
func (w *stepWriter) restartIfUnserved(victims []string) {
	if w.KeepsConsumers() && w.Queue == faults.Held {
		w.await(when(faults.Answered, 0, briefWithin))
	}
	w.await(when(faults.Healed, 0, stepWithin), when(faults.Served, 0, w.plan.Phases.Recovery))
	w.add(faults.Fault{Kind: w.space.restart(), For: w.downtime(), Maybe: true, IfUnserved: true}, victims...)
}

// drawVictims returns the targets of the blow. A lagging replica is the first follower, so the majority
// is the brokers that are up to date.
func (w *stepWriter) drawVictims() []string {
	t := w.space.target
	brokers, roles := brokersOf(t), selectors(t, false)
	switch w.Victim {
	case faults.VictimLeader:
		return roles[:1]
	case faults.VictimFollower:
		if w.Impairment == faults.LaggingReplica {
			return roles[1:2]
		}
		return []string{pick(w.random, roles[1:])}
	case faults.VictimOne:
		drawn := 1 + int(w.random.Below(int64(t.Size())))
		w.Details.Broker = cmp.Or(w.Details.Broker, w.Broker, drawn)
		return []string{BrokerName(w.Details.Broker)}
	case faults.VictimMajority:
		if w.Impairment == faults.LaggingReplica {
			return slices.Delete(roles, 1, 2)[:majority(t.Size())]
		}
		if !w.space.seesLeader() {
			roles = brokers
		}
		return drawSubset(w.random, roles, majority(t.Size()))
	}
	return brokers
}

// stateWithin bounds the wait for a number of new messages.
func (w *stepWriter) stateWithin() int64 {
	return min(w.plan.Phases.Recovery+enoughMessages*w.plan.Workload.Producers[0].Interval, stepWithin)
}

func (w *stepWriter) prepareQueue() {
	load := w.plan.Workload
	away := w.channelsWithBacklog()
	if len(away) > 0 {
		w.removeConsumers(w.consumersReturnAt(), away...)
	}
	if w.Queue == faults.Large && w.holdsMessages() {
		w.await(when(faults.Held, w.mostHeld(), w.stateWithin()))
	}
	if w.Impairment == faults.Partitioned {
		w.spreadProducers()
	}
	switch w.Queue {
	case faults.Empty:
		w.await(when(faults.Empty, 0, min(load.maxMessageDelay()+briefWithin, longestIsolation)))
	case faults.Waiting:
		w.await(when(faults.Waiting, enoughMessages, w.stateWithin()))
	case faults.Held:
		w.await(when(faults.Held, w.mostHeld(), w.stateWithin()))
	case faults.Delayed:
		w.await(when(faults.Delayed, 1, w.stateWithin()))
		if w.holdsMessages() {
			w.await(when(faults.Held, w.mostHeld(), briefWithin))
		}
	case faults.Large:
		w.Details.Messages = cmp.Or(w.Details.Messages, backlogOf(w.plan.Seed))
		wanted := int64(w.Details.Messages)
		w.await(when(faults.Large, min(wanted, faults.LargeBacklog*11/10), stepWithin/2), when(faults.Large, wanted, w.floodTime(wanted)))
		if t := w.space.target; t.KeepsBacklogInMemory() && !t.Existing() {
			w.await(when(faults.Filled, 0, stepWithin/2), when(faults.Relieved, 0, stepWithin/4))
		}
	}
}

// floodTime bounds the time for a large backlog. A listed one may take longer, because its size is its purpose.
func (w *stepWriter) floodTime(messages int64) int64 {
	if w.listed {
		return max(floodWithin, messages*15*millisecond)
	}
	return max(floodWithin, messages*3*millisecond)
}

// backlogOf returns the size of a seed's large backlog. Any four seeds in a row pass the round numbers
// at which brokers change their ways.
func backlogOf(seed uint64) int { return [...]int{2_100, 2_100, 5_200, 10_500}[(seed+3)%4] }

// mostHeld returns the number of messages that the consumers of the episode's channel are to hold.
func (w *stepWriter) mostHeld() int64 {
	most := int64(enoughMessages)
	if w.HasOnlyDiskErrors() || w.Impairment == faults.HalfOpenConnections {
		most = heldToAnswer
	}
	if w.Rebalances() {
		most = heldInRebalance
	}
	for _, c := range w.plan.Workload.Consumers {
		if c.Channel == w.Channel {
			most = min(most, int64(c.InFlight))
		}
	}
	return most
}

// channelsWithBacklog lists the channels whose consumers would finish the episode's messages too early. A large
// backlog waits on every channel, which also leaves the brokers more time for the producers.
func (w *stepWriter) channelsWithBacklog() []string {
	others := without(w.plan.Workload.durableChannels(), keptChannel, w.Channel)
	switch {
	case w.KeepsConsumers():
	case w.Queue == faults.Large && w.holdsMessages():
		return others
	case w.Queue == faults.Large:
		return append(others, w.Channel)
	case w.Queue == faults.Waiting, w.Queue == faults.Publishing:
		return []string{w.Channel}
	}
	return nil
}

// removeConsumers keeps the consumers of some channels away until the run has some evidence.
func (w *stepWriter) removeConsumers(until faults.Evidence, channels ...string) {
	f := faults.Fault{Kind: faults.Kill, For: stepWithin, Maybe: true}
	if until == faults.Repaired {
		f.For = repairWithin
	}
	f.Until = []faults.Condition{when(until, 0, f.For)}
	w.add(f, w.plan.Workload.consumersOf(channels...)...)
}

// spreadProducers restarts the producers. That returns each to a broker of its own, so that the leader has one,
// and so has the majority.
func (w *stepWriter) spreadProducers() {
	names := w.plan.Workload.producerNames()
	w.add(faults.Fault{Kind: faults.Stop, Maybe: true}, names...)
	w.await(when(faults.Acks, int64(2*enoughMessages*len(names)), w.stateWithin()))
}

// impair adds the impairment, and makes the blow wait until it has done its work.
func (w *stepWriter) impair(victims []string) {
	f, targets, met := w.impairment(victims)
	struck, started := when(faults.Struck, 0, stepWithin), when(faults.Started, 0, min(w.space.target.TypicalRecovery(), longestIsolation/2))
	switch {
	case w.Blow == faults.None:
		f.Until = append(met, when(faults.Elapsed, 0, briefWithin/3))
	case w.Moment == faults.JustAfter:
		f.Until = met
	case w.Impairment == faults.FailingReads:
		f.Until = []faults.Condition{struck, started, when(faults.Elapsed, 0, briefWithin)}
	case w.Moment == faults.RestartInside:
		f.Until = []faults.Condition{struck, started, when(faults.Sends, enoughMessages, briefWithin/2)}
	default:
		f.Until = []faults.Condition{struck}
	}
	w.add(f, targets...)
	switch {
	case w.Blow == faults.None:
	case w.Moment == faults.JustAfter:
		w.await(when(faults.Healed, 0, stepWithin), when(faults.Acks, enoughMessages, briefWithin))
	case w.Queue != faults.Empty:
		w.await(met...)
	}
}

// impairment returns the impairment's fault, its targets, and the evidence that it has done its work.
func (w *stepWriter) impairment(victims []string) (f faults.Fault, targets []string, met []faults.Condition) {
	const always = 1000 // the largest count
	f = faults.Fault{For: longestIsolation, Maybe: true}
	met = []faults.Condition{when(faults.Sends, enoughMessages, briefWithin)}
	switch w.Impairment {
	case faults.FailingWrites:
		f.Kind, f.Count, f.Files = faults.DiskWriteShort, always, faults.MessageFiles
		w.Details.Error = w.drawWriteError()
		switch w.Details.Error {
		case fullDisk:
			f.Kind, f.Count = faults.DiskFull, 0
		case oneShortWrite:
			f.Count = 1
		}
	case faults.FailingSyncs:
		f.Kind, f.Count, f.Files = faults.FsyncError, always, faults.MessageFiles
	case faults.FailingReads:
		f.Kind, f.Rate, f.Files, met = faults.DiskReadError, w.drawReadErrors(), faults.MessageFiles, nil
		w.Details.AllFiles = w.Details.AllFiles || !w.listed && w.Details.Error == someReads
	case faults.SlowDisk:
		f.Kind, f.Factor = faults.DiskSlow, w.random.Between(10, 50)
	default:
		return w.isolation(victims)
	}
	if !w.listed && w.hasDiskErrors() && w.Moment == faults.RestartInside { // a start also writes other files, and syncs directories
		w.Details.AllFiles = w.Queue == faults.Empty || w.random.Permille(500)
	}
	if w.Details.AllFiles {
		f.Files = ""
	}
	return f, victims, met
}

// drawReadErrors returns the share of the reads that fail, in permille.
func (w *stepWriter) drawReadErrors() int64 {
	if w.SomeReads || !w.needed && w.random.Permille(500) {
		w.Details.Error = someReads
	}
	w.Details.Error = cmp.Or(w.Details.Error, allReads)
	if w.Details.Error == someReads {
		return w.random.Between(10, 60) * 10
	}
	return 1000
}

func (w *stepWriter) drawWriteError() string {
	if w.listed {
		return cmp.Or(w.Details.Error, shortWrites)
	}
	kind := w.Failure
	if kind == "" {
		kind = pick(w.random, w.writeFailures())
	}
	switch {
	case kind == faults.DiskFull:
		return fullDisk
	case (w.Moment == faults.JustAfter || w.Blow == faults.None && !w.needed) && (w.Once || w.random.Permille(500)):
		return oneShortWrite
	}
	return shortWrites
}

func (w *stepWriter) writeFailures() []faults.Kind {
	if w.space.growsFiles() {
		return []faults.Kind{faults.DiskWriteShort, faults.DiskWriteShort, faults.DiskFull}
	}
	return []faults.Kind{faults.DiskWriteShort}
}

// isolation is impairment for a partition or a lagging replica.
func (w *stepWriter) isolation(victims []string) (f faults.Fault, targets []string, met []faults.Condition) {
	beyondBound := w.plan.Phases.Recovery + 2*second
	within := min(beyondBound, longestIsolation)
	f = faults.Fault{Kind: faults.Partition, Shape: faults.Isolate, Among: faults.Broker, For: within + 4*second}
	switch {
	case w.Impairment == faults.LaggingReplica:
		return f, []string{faults.Follower(1)}, []faults.Condition{when(faults.Acks, 4*enoughMessages, within)}
	case !w.space.seesLeader() && w.Details.Long: // no election can be seen to end
		f.For = beyondBound + 4*second
		return f, victims[:1], []faults.Condition{when(faults.Healed, 0, beyondBound)}
	case !w.space.seesLeader():
		return f, victims[:1], []faults.Condition{when(faults.Acks, 4*enoughMessages, within)}
	case w.Details.Long:
		f.For = within
		return f, []string{faults.Leader}, nil
	}
	if earliest, latest := w.space.target.SlowElection(); latest > 0 {
		// The side that is cut off may notice last, and acknowledges on its own only then.
		f.For = 2*latest - earliest + 9*second
		return f, []string{faults.Leader}, []faults.Condition{when(faults.Replaced, 0, latest+5*second), when(faults.Elapsed, 0, latest-earliest)}
	}
	return f, []string{faults.Leader}, []faults.Condition{when(faults.Replaced, 0, within)}
}

func (w *stepWriter) downtime() int64 { return w.random.Between(20, 300) * millisecond }

func (w *stepWriter) blow() faults.Fault {
	f := faults.Fault{Kind: w.Blow, For: w.downtime()}
	if w.Blow.Spec().CutsPower {
		f.Model = w.drawModel()
		w.Details.Model = cmp.Or(w.Details.Model, f.Model)
	}
	return f
}

func (w *stepWriter) drawModel() string {
	if w.listed {
		return w.Details.Model
	}
	models := w.space.powerLossModels()
	drawn := pick(w.random, models)
	if slices.Contains(models, w.Model) {
		return w.Model
	}
	return drawn
}

func (w *stepWriter) strike(victims []string) {
	f := w.blow()
	failsOver := w.Victim == faults.VictimLeader && w.Impairment == "" && w.Moment == ""
	switch {
	case w.awaitsFailover():
		w.untilFailover(&f)
	case w.Details.Long && w.Impairment == "" && !clustered(w.space.target): // no other broker has to serve meanwhile
		f.For = min(max(w.plan.Workload.MsgTimeout, longestDelay), longestIsolation) + second
	case w.Details.Long && w.Impairment == "":
		f.For = w.plan.Phases.Recovery + 2*second + slowestStart
	case failsOver:
		f.For = min(w.plan.Phases.Recovery, longestIsolation)
		f.Until = []faults.Condition{when(faults.Replaced, 0, f.For)}
	case w.Blow.Spec().Pauses: // a send times out, and is tried again
		f.For = min(w.plan.Workload.Timeout, 5*second) + w.random.Between(200, 500)*millisecond
	}
	if w.Victim != faults.VictimEach {
		w.add(f, victims...)
		return
	}
	for i, victim := range victims {
		if i > 0 {
			w.await(when(faults.Started, 0, stepWithin), when(faults.Acks, enoughMessages, w.stateWithin()))
		}
		w.add(f, victim)
	}
}

// strikeInRecovery strikes the victims again: at a file operation on their messages, as soon as
// they are ready, or just after their start.
func (w *stepWriter) strikeInRecovery(victims []string) {
	again := w.blow()
	again.Maybe = true
	w.Details.Again = w.drawSecondBlow(victims)
	switch operation, atFileOperation := fileOperationOf(w.Details.Again); {
	case w.Details.Again == againReboot:
		if !w.listed {
			w.Details.Model = w.space.powerLossModels()[0]
		}
		w.await(when(faults.Restarted, 0, stepWithin))
		w.add(faults.Fault{Kind: faults.PowerLoss, Model: w.Details.Model, For: w.downtime(), Maybe: true}, victims...)
	case atFileOperation:
		w.addAtFileOperation(again, operation, victims)
	case w.Details.Again == againAtStart:
		cuts := w.random.Between(1, 2)
		for i := range w.faults {
			if f := &w.faults[i]; f.Episode == len(w.plan.Episodes) && f.Kind == w.Blow && f.OnBroker() {
				f.Count = cuts
			}
		}
	default:
		w.await(when(faults.Started, 0, w.plan.Phases.Recovery))
		w.add(again, victims...)
	}
}

func (w *stepWriter) drawSecondBlow(victims []string) string {
	canTrace := w.traces && !faults.IsSelector(victims[0])
	canCut := !w.Blow.Spec().Graceful && !w.space.target.Existing()
	switch {
	case w.listed:
		return cmp.Or(w.Details.Again, againWhenReady)
	case w.Reboots:
		return againReboot
	case canTrace && w.AtWriting:
		return againAtWrite
	case canTrace && w.random.Permille(700):
		return pick(w.random, []string{againAtWrite, againAtWrite, againAtSync, againAtSync, againAtRead})
	case canCut && (w.AtWriting || w.random.Permille(500)):
		return againAtStart
	}
	return againWhenReady
}

func (w *stepWriter) addAtFileOperation(f faults.Fault, operation string, victims []string) {
	files := faults.MessageFiles
	sparesWrites := w.space.isFragile(hazards.FragileWrite) || slices.Contains(w.space.leftOut, againAtWrite)
	if operation == "write" && sparesWrites { // the blow could leave half a message, as a failed write does
		files = "*"
	}
	f.Episode, f.Overlap = len(w.plan.Episodes), true
	for _, name := range victims {
		f.Target = name
		f.Anchor.After = &faults.Event{Point: operation + " " + files, Count: 1, Process: name}
		w.faults = append(w.faults, f)
	}
}
