package run

import (
	"cmp"
	"fmt"
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/run/internal/brokers/messages"
	"pestle/scenarios"
)

// This file takes a run through the episodes of its plan. The plan's clock stops at each step until
// the step's conditions hold, and after the last one until the brokers serve again. evidence.go has
// the conditions, serving.go the wait for the brokers, and settling.go the wait for the messages.

// evidenceEvery is the interval at which an episode looks for the evidence that it waits for.
const evidenceEvery = 10 * millisecond

// episodes is the state of a run's episodes.
type episodes struct {
	messages     *messages.Ledger // nil if the plan has no episodes
	steps        []episodeStep    // those that have not begun, in order
	current      episode          // its number is 0 between episodes
	wait         wait             // progress through the conditions of the next step
	leader       string           // as of the latest status poll
	latestLeader string           // as of the latest poll that named one

	healthyAcks healthyAcks

	kept     keptBacklog
	stranded bool // the host has reported the event Stranded

	memoryIsLimited bool // the host has reported the event MemoryLimited

	recovery       recovery
	recoversSlowly bool  // the wait for the brokers has opened a quiet window
	stalledUntil   int64 // when the known stalls must be over, on the clock of Machine.activeTime
}

// episodeStep is the faults of an episode that start together. The end of an episode is a step without faults.
type episodeStep struct {
	episode int
	at      int64
	faults  []faults.Fault
}

// episode is the state of the episode in progress.
type episode struct {
	scenarios.Episode
	number     int
	began      int64
	steps      int        // the number of its steps that have begun
	inForce    int        // the number of those whose faults have been injected, or given up
	lastStep   []*action  // the faults of the latest step
	blows      []*action  // the faults that have ended or paused a broker, or killed a consumer for good
	impairedAt int64      // when its first fault on a broker took effect, or 0
	struckAt   int64      // when its first blow took effect, or 0
	met        int64      // number of messages that were then in its state
	told       []*process // the clients that have left their usual pace for it
	holder     *process   // the consumer that it strikes, once that is chosen

	disturbedAt int64 // when its latest fault on a broker or a link ended, or its latest kill of a consumer took effect

	acksBefore, bytesBefore int64 // the ledger's counts when it began
	floods                  bool  // the history says that the producers flood the brokers
	probes                  bool  // the producers have been told that no majority is left
	memory                  memoryFill
	settling                settling
	failover                failoverWait
	repair                  repair
	rejoin                  rejoin
}

func newEpisodes(plan scenarios.Plan) episodes {
	if len(plan.Episodes) == 0 {
		return episodes{}
	}
	return episodes{messages: messages.New(channelsOf(plan.Workload), plan.Workload.MsgTimeout), kept: keptBacklog{channel: plan.KeptChannel()}}
}

// planEpisodes lists the steps of the plan, and returns a wait point for each.
func (m *Machine) planEpisodes() (points []waitPoint) {
	timed := slices.DeleteFunc(slices.Clone(m.planned), func(f faults.Fault) bool { return !f.IsStep() })
	slices.SortStableFunc(timed, func(a, b faults.Fault) int { return cmp.Compare(a.Anchor.At, b.Anchor.At) })
	var steps []episodeStep
	for i, f := range timed {
		if i == 0 || timed[i-1].Anchor.At != f.Anchor.At || timed[i-1].Episode != f.Episode {
			steps = append(steps, episodeStep{episode: f.Episode, at: f.Anchor.At})
		}
		last := &steps[len(steps)-1]
		last.faults = append(last.faults, f)
		if i+1 == len(timed) || timed[i+1].Episode != f.Episode {
			steps = append(steps, episodeStep{episode: f.Episode, at: f.Anchor.At + 1})
		}
	}
	m.episodes.steps = steps
	for _, s := range steps {
		points = append(points, waitPoint{at: s.at, ofEpisode: true})
	}
	return points
}

// advanceEpisode passes the wait points of the steps whose conditions hold.
func (m *Machine) advanceEpisode() {
	m.endKeeping()
	for m.standsAtStep() {
		m.reached(m.now + evidenceEvery)
		s := m.episodes.steps[0]
		if !m.mayPass(s) {
			return
		}
		m.episodes.steps, m.episodes.wait = m.episodes.steps[1:], wait{}
		m.waits.points, m.waits.stopped = m.waits.points[1:], false
		m.chaosBegan = m.now - s.at
		m.madeProgress()
		if len(s.faults) > 0 {
			m.episodes.current.lastStep = nil
			m.episodes.current.steps++
			m.aimAtHolder(s)
			return // its faults start before the next step is looked at
		}
	}
}

// standsAtStep reports whether the plan's clock has come to a step. Within an episode, it goes there at once.
func (m *Machine) standsAtStep() bool {
	w := &m.waits
	if m.phase != history.PhaseChaos || len(w.points) == 0 || !w.points[0].ofEpisode {
		return false
	}
	return m.episodes.current.number != 0 || w.stopped || m.now >= m.chaosBegan+w.points[0].at
}

// mayPass reports whether the plan can go on to a step. It begins and ends the episodes.
func (m *Machine) mayPass(s episodeStep) bool {
	e := &m.episodes
	if e.recovery.failed {
		m.scheduler.DropEpisode(s.episode, faults.ReasonNotRecovered)
		return true
	}
	if e.current.number == 0 {
		if e.kept.isLeaving() || !m.awaitService() {
			return false
		}
		if e.recovery.failed {
			return m.mayPass(s)
		}
		if m.beginKeeping() {
			return false
		}
		m.beginEpisode(s.episode)
	}
	if !m.lastStepIsInForce(s) {
		return false
	}
	e.current.inForce = e.current.steps
	if len(s.faults) > 0 {
		return m.mayStart(s)
	}
	if !m.finishRepair() || !m.awaitRejoin() || !m.closeEpisode() {
		return false
	}
	m.endEpisode()
	return true
}

// mayStart reports whether the conditions of a step have held. It drops a restart that is not needed.
func (m *Machine) mayStart(s episodeStep) bool {
	if !m.meetsAll(s.faults[0].Await, &m.episodes.wait, nil) {
		return false
	}
	if e := &m.episodes.current; e.Blow == faults.None && e.lastStep == nil && !e.Repairs() { // a link's effect is reported late
		e.met = m.messagesIn(e.Queue, m.now)
	}
	beginsElection := slices.ContainsFunc(s.faults[0].Await, func(c faults.Condition) bool { return c.For == faults.CaughtUp })
	if s.faults[0].IfUnserved && m.serves() || beginsElection && m.staleBrokerLeads() {
		m.scheduler.DropEpisode(s.episode, faults.ReasonNotNeeded)
	}
	return true
}

// lastStepIsInForce reports whether the faults before a step have been injected, or given up.
func (m *Machine) lastStepIsInForce(next episodeStep) bool {
	if m.scheduler.Pending(next.at) {
		if m.timedOut(m.watchdog.since, m.targetWithin()) {
			m.scheduler.DropPending(next.at)
		}
		return false
	}
	return m.areInForce(m.episodes.current.lastStep)
}

// areInForce reports whether each fault has been injected, and its target has exited if it must.
func (m *Machine) areInForce(list []*action) bool {
	return !slices.ContainsFunc(list, func(a *action) bool {
		inForce := a.began != never
		if a.spec.Ends {
			inForce = a.exitedAt != never && !a.cameTooLate() && !a.lacksContainer() || a.cuts > 0
		}
		return !inForce && slices.Contains(m.actions, a)
	})
}

func (m *Machine) beginEpisode(number int) {
	m.episodes.current = episode{Episode: m.plan.Episodes[number-1], number: number, began: m.now}
	m.episodes.current.acksBefore = m.episodes.messages.Acks()
	m.episodes.current.bytesBefore = m.episodes.messages.Bytes()
	m.episodes.messages.ForgetPublishes()
	m.record(history.Event{Ev: history.Note, What: history.NoteEpisodeBegan, Ref: number})
}

func (m *Machine) endEpisode() {
	e := &m.episodes
	if e.current.Queue == faults.Publishing && e.current.struckAt != 0 {
		e.current.met = e.messages.Publishing(e.current.struckAt) // the producers' lines of that time have been read by now
	}
	m.record(history.EpisodeEnd{
		Number: e.current.number, Struck: e.current.struckAt != 0, Messages: int(e.current.met),
		Recovered: !e.recovery.failed, Recovery: e.recovery.took, Unsettled: e.current.settling.failed,
	}.Note())
	if e.current.settling.failed {
		m.stopAfterLoss()
	}
	m.scheduler.DropEpisode(e.current.number, faults.ReasonTriggerNotReached)
	e.current = episode{}
}

// injected records a fault that the host is asked to inject.
func (e *episodes) injected(a *action) {
	if !a.fault.IsStep() {
		return
	}
	e.current.lastStep = append(e.current.lastStep, a)
	a.step = e.current.steps
	if e.current.Repairs() {
		e.current.repair.noteInjection(a, e.messages.Bytes())
	}
	if a.isBlow() {
		e.current.blows = append(e.current.blows, a)
	}
}

// isBlow reports whether the fault ends or pauses a broker, or kills a consumer for good.
func (a *action) isBlow() bool {
	return a.fault.ForGood || a.on.Role == faults.Broker && a.spec.Class == faults.OfProcess
}

// episodeFaultTookEffect records what the first blow of an episode has met. at is the time of the
// effect, or 0 for now.
func (m *Machine) episodeFaultTookEffect(a *action, at int64) {
	e := &m.episodes.current
	if e.number == 0 || a.fault.Episode != e.number {
		return
	}
	if a.on.Role == faults.Broker {
		e.impairedAt = cmp.Or(e.impairedAt, m.now)
	}
	e.disturbedAt = m.now
	strikesConsumer := e.StrikesConsumer() && a.on.Role == faults.Consumer
	switch {
	case e.Repairs():
		isMainFault := e.repair.isUnderWay && a.fault.Kind == e.Blow || e.Blow == faults.None && a.fault.MetersRepair()
		if e.struckAt == 0 && isMainFault {
			e.struckAt, e.met = cmp.Or(at, m.now), m.messagesIn(e.Queue, m.now)
		}
	case e.Blow == faults.None: // its last fault meets the producers
		e.struckAt = cmp.Or(at, m.now)
	case e.struckAt == 0 && (a.isBlow() || strikesConsumer):
		e.struckAt = cmp.Or(at, m.now)
		e.met = m.messagesIn(e.Queue, m.now)
	}
	if e.FreezesConsumer() {
		m.beginTakeOver(a.on)
	}
	if !e.probes && m.holdsMajorityDown() {
		e.probes = true
		m.tellAll(faults.Producer, Effect{Kind: Probe})
	}
}

// holdsMajorityDown reports whether faults have ended so many brokers of a cluster that no publish can succeed.
// The messages that the producers would abandon meanwhile test nothing, and slow the recovery down.
func (m *Machine) holdsMajorityDown() bool {
	down := 0
	for _, a := range m.actions {
		if a.on.Role == faults.Broker && a.spec.Ends {
			down++
		}
	}
	size := m.plan.Target.Size()
	return size > 1 && 2*down > size
}

// episodeFaultEnded records the end of a fault that took effect. The return of a consumer disturbs no delivery.
func (m *Machine) episodeFaultEnded(a *action) {
	m.prolongStalls(a)
	if a.on.Role == faults.Broker || !a.spec.Ends {
		m.episodes.current.disturbedAt = m.now
	}
}

// mayRepeat reports whether the fault is a crash of an episode that can be injected again. A broker may
// exit at a disk error just before the crash, and a power loss would then test nothing.
func (a *action) mayRepeat() bool {
	const mostRepeats = 2
	return a.fault.IsStep() && a.isBlow() && a.spec.Crashes() && len(a.affected) == 0 && a.repeats < mostRepeats
}

// cameTooLate reports whether the target of such a crash has exited by itself.
func (a *action) cameTooLate() bool {
	return a.mayRepeat() && a.exitedAt != never && a.exitedBy != Killed
}

// repeatBlow starts the target of a crash that came too late, and injects the crash again.
func (m *Machine) repeatBlow(a *action) {
	if !m.reached(a.exitedAt + minRestart) {
		return
	}
	a.repeats++
	a.exitedAt, a.began, a.since = never, never, m.activeTime()
	m.start(a.on)
	m.impose(a)
}

// awaitsOtherVictims reports whether a broker stays down because the rest of its blow has not landed,
// or because the impairment that ends with the blow is still to be healed.
func (m *Machine) awaitsOtherVictims(a *action) bool {
	if !a.fault.IsStep() || a.on.Role != faults.Broker || a.cuts > 0 {
		return false
	}
	endsWithBlow := func(other *action) bool {
		until := other.fault.Until
		return other.on.Role == faults.Broker && len(until) > 0 && until[len(until)-1].For == faults.Struck
	}
	return !m.areInForce(m.episodes.current.blows) || slices.ContainsFunc(m.actions, endsWithBlow)
}

// stopsWithMajority reports whether an episode stops p together with so many brokers that no majority is left.
func (m *Machine) stopsWithMajority(p *process) bool {
	stop := m.terminatingFault(p)
	if stop == nil || !stop.fault.IsStep() {
		return false
	}
	together := 0
	for _, a := range m.episodes.current.blows {
		if a.fault.Anchor.At == stop.fault.Anchor.At {
			together++
		}
	}
	return together > max(1, faults.Expendable(m.plan.Target.Size()))
}

// consumersOf returns the consumers of a channel that the run still starts.
func (m *Machine) consumersOf(channel string) (list []*process) {
	for _, c := range m.plan.Workload.Consumers {
		if p := m.process(c.Name); c.Channel == channel && !p.retired {
			list = append(list, p)
		}
	}
	return list
}

// hasFellowConsumer reports whether the episode's channel has another consumer than p.
func (m *Machine) hasFellowConsumer(p *process) bool {
	consumers := m.consumersOf(m.episodes.current.Channel)
	return len(consumers) > 1 && slices.Contains(consumers, p)
}

// aimAtHolder gives the main fault of an episode that strikes a consumer to the one that holds the most messages. A broker may
// deliver to only one consumer of a channel.
func (m *Machine) aimAtHolder(s episodeStep) {
	channel := m.episodes.current.Channel
	consumers := m.consumersOf(channel)
	needsHolder := s.faults[0].ForGood || m.episodes.current.StrikesConsumer() && !s.faults[0].OnBroker()
	if !needsHolder || len(consumers) == 0 {
		return
	}
	held := func(p *process) int64 { return m.episodes.messages.Held(channel, p.Name) }
	holder := slices.MaxFunc(consumers, func(a, b *process) int { return cmp.Compare(held(a), held(b)) })
	m.scheduler.Redirect(s.faults[0].Ref, holder.Name)
	m.episodes.current.holder = holder
}

// describeEpisode returns a phrase for the episode in progress, or "".
func (m *Machine) describeEpisode() string {
	e := &m.episodes.current
	if e.number == 0 {
		return ""
	}
	return fmt.Sprintf("episode %d of %d: %s", e.number, len(m.plan.Episodes), e.Describe())
}
