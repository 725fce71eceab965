package figures

import (
	"math"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history"
)

// never is a time after all events.
const never = math.MaxInt64

// Config is what a Meter needs of a run's plan.
type Config struct {
	Brokers   int              // number of brokers at the start; 0 if the producers call an application
	Tries     int              // most tries of a message; 0 if unknown
	Intervals map[string]int64 // time between the new messages of each producer that keeps a pace, in ns
	Recovery  int64            // how long a fault may cause failed tries after its end, in ns
	SetsRate  bool             // the scenario asks for that pace, so Figures.Load is measured

	Consumers  []Consumer // on at most 64 channels
	MsgTimeout int64      // in ns
}

// Fault is a fault that took effect, with what followed it.
type Fault struct {
	Ref          int
	Kind, Target string
	// Outage is the longest whole wait of any producer. Its Producer is "" if none sent after the fault,
	// or if the fault was on another client.
	Outage Outage
	// FirstAck is the time in ns until any producer had an acknowledgement for a try that began after
	// the fault, or faults.Never.
	FirstAck int64

	began    int64
	episode  int
	incident *incident
}

// outage returns an outage that only names the fault.
func (f *Fault) outage() Outage {
	return Outage{Fault: f.Ref, Kind: f.Kind, Target: f.Target, Episode: f.episode}
}

// Meter computes the figures of one history.
type Meter struct {
	// OnMessage, if set, is called with the time at which each message was due, and its latency or GivenUp.
	OnMessage func(due, took int64)

	config    Config
	cluster   cluster
	producers []*producer
	byName    map[string]*producer
	faults    []*Fault
	byRef     map[int]*Fault
	unacked   int // index of the first fault that has no FirstAck

	now, firstTry, lastAck int64
	lastFault              int64 // when a fault last began or ended
	draining               bool

	longest    Figures // only its outages are set
	all        histogram
	load       Load
	scopes     scopes
	channels   channels
	starvation starvation
	duplicates duplicates
}

// NewMeter returns a Meter that has seen no event.
func NewMeter(config Config) *Meter {
	return &Meter{config: config, cluster: newCluster(config.Brokers), byName: map[string]*producer{}, byRef: map[int]*Fault{}, duplicates: newDuplicates(), channels: newChannels(config)}
}

// Observe processes the next event of the merged history.
func (m *Meter) Observe(e *history.Event) {
	m.now = e.T
	m.starvation.observe(e)
	switch e.Ev {
	case history.Attempt:
		m.attempt(e)
	case history.Ack:
		m.ack(e)
	case history.Fail, history.Unknown:
		m.fail(e)
	case history.Consume:
		m.consume(e)
	case history.Finish:
		m.duplicates.finish(e)
		m.channels.answered(e)
	case history.Requeue:
		m.channels.answered(e)
	case history.Phase:
		m.draining = m.draining || e.What == history.PhaseDrain
	case history.Fault:
		m.fault(e)
	case history.Note:
		m.note(e)
	}
}

// Result returns the figures of the whole history, and the faults in the order in which they took effect. Acked and
// Lost are left for the caller, who has the totals and the verdict.
func (m *Meter) Result() (Figures, []Fault) {
	f := m.longest
	f.Sending = max(0, m.lastAck-m.firstTry)
	unended := map[*Fault]Outage{}
	for _, p := range m.producers {
		if !p.asking {
			continue
		}
		p.advance(m.now)
		p.outages(func(of *Fault, o Outage) {
			o.Unended = true
			f.keepLongest(&o)
			m.recordWait(of, o, period{m.now - o.Wait, m.now})
			if o.Wait > unended[of].Wait {
				unended[of] = o
			}
		})
	}
	m.starvation.recordUntil(never)
	f.Duplicated, f.Abandoned = m.duplicates.count, m.all.givenUp
	f.Latency, f.Load = m.all.latency(), m.load
	f.Timings, f.UnderFaults = m.scopes.result()
	list := make([]Fault, len(m.faults))
	for i, of := range m.faults {
		list[i] = *of
		list[i].keepLongest(unended[of])
	}
	return f, list
}

func (f *Fault) keepLongest(o Outage) {
	if f.Outage.Producer == "" || o.Wait > f.Outage.Wait {
		f.Outage = o
	}
}

// producer returns the producer with a name, with its clocks at the current time.
func (m *Meter) producer(name string) *producer {
	p := m.byName[name]
	if p == nil {
		if m.producers == nil {
			m.firstTry = m.now
		}
		name = strings.Clone(name)
		p = &producer{name: name, interval: m.config.Intervals[name], service: m.cluster.services()(name), now: m.now, recovered: true,
			open: map[string]*message{}, postponed: map[string]*message{}, partitions: lastServed[clocks]{}, calmSince: never}
		if len(m.faults) > 0 {
			p.faultBegan(m.faults[len(m.faults)-1])
		}
		m.byName[name] = p
		m.producers = append(m.producers, p)
	}
	p.advance(m.now)
	return p
}

func (m *Meter) attempt(e *history.Event) {
	p := m.producer(e.Src)
	sent := p.find(e.ID)
	if sent == nil {
		sent = &message{firstAt: e.T, since: p.clocks, faultsBefore: len(m.faults), metFault: m.cluster.isDisturbed() || !p.recovered, isMarker: m.draining, schedule: p.scheduleOf(e)}
		id := strings.Clone(e.ID)
		p.open[id] = sent
		m.channels.sent(id, e)
	}
	p.beginTry(sent, e.Try)
}

func (m *Meter) fail(e *history.Event) {
	if e.What == history.CauseNotWaitedFor {
		m.duplicates.ignore(e.ID)
	}
	p := m.producer(e.Src)
	if sent := p.open[e.ID]; sent != nil {
		p.failTry(sent, e)
	}
}

func (m *Meter) ack(e *history.Event) {
	p := m.producer(e.Src)
	m.lastAck = e.T
	m.channels.acked(e)
	if sent := p.find(e.ID); sent != nil {
		m.recordFirstAck(sent, e)
		p.close(e.ID, sent)
		m.endPartitionWait(p, sent, e)
		m.recordMessage(p, sent, true, sent.counted > 0 || p.service != impossible)
	}
	p.recovered, p.calmSince = true, min(p.calmSince, e.T)
	m.endWait(p)
}

func (m *Meter) endWait(p *producer) {
	if p.asking {
		p.outages(m.recordOutage)
	}
	p.beginWait()
}

// recordOutage adds a producer's wait that has just ended.
func (m *Meter) recordOutage(after *Fault, o Outage) {
	after.keepLongest(o)
	m.longest.keepLongest(&o)
	m.recordWait(after, o, period{m.now - o.Wait, m.now})
}

func (m *Meter) recordFirstAck(sent *message, e *history.Event) {
	for e.Try == sent.try && m.unacked < len(m.faults) && sent.tryAt > m.faults[m.unacked].began {
		f := m.faults[m.unacked]
		f.FirstAck = e.T - f.began
		m.unacked++
	}
}

func (m *Meter) note(e *history.Event) {
	m.channels.note(e)
	switch {
	case e.What == history.NoteEpisodeBegan:
		m.scopes.episode = e.Ref
		m.beginIncident()
	case e.What == history.NoteEpisodeEnded:
		m.scopes.episode = 0
	case isAboutBroker(e):
		if e.What == history.NoteReady && m.producers == nil { // a history without a plan names its brokers only here
			m.cluster.join(e.Target)
		}
		m.cluster.note(e)
		m.updateServices()
	case m.byName[e.Src] == nil:
	case e.What == history.NoteGaveUp:
		m.giveUp(e)
	case e.What == history.NotePostponed:
		m.producer(e.Src).postpone(e.ID)
	case e.What == history.NoteStarted: // a new process does not know the messages of the old one
		p := m.producer(e.Src)
		clear(p.open)
		clear(p.postponed)
		p.heldBack, p.idleUntil, p.calmSince = 0, e.T+p.interval, never
	}
}

func (m *Meter) giveUp(e *history.Event) {
	p := m.producer(e.Src)
	sent := p.find(e.ID)
	if sent == nil {
		return
	}
	delete(m.channels.messages, e.ID)
	p.close(e.ID, sent)
	// Pestle never retries a message that it skips, or that probes the size limit.
	if onPurpose := sent.try == 1 && m.config.Tries > 1; !onPurpose {
		m.recordMessage(p, sent, false, sent.hadChance)
	}
}

func (m *Meter) fault(e *history.Event) {
	if e.Edge == history.EdgeEffective {
		m.faultTookEffect(e)
	}
	m.lastFault = e.T
	m.cluster.fault(e)
	m.updateServices()
	f := m.byRef[e.Ref]
	if p := m.byName[e.Target]; p != nil && faults.Kind(e.What) == faults.Pause {
		p.pausedUntil = e.T
		if e.Edge == history.EdgeEffective {
			p.pausedUntil = never
		}
	}
	for _, p := range m.producers {
		isConcerned := concerns(e, p.name)
		if f == nil || p.suspect != nil && !isConcerned {
			continue
		}
		p.recovered = false
		isMarked := slices.ContainsFunc(p.marks, func(at mark) bool { return at.fault == f })
		if e.Edge == history.EdgeEffective && !isMarked {
			p.faultBegan(f)
		}
		if isConcerned && p.isBystander {
			p.blame(f)
		}
		p.suspect, p.isBystander = f, !isConcerned
	}
}

func (m *Meter) faultTookEffect(e *history.Event) {
	if m.byRef[e.Ref] == nil {
		if m.scopes.episode == 0 {
			m.beginIncident()
		}
		f := &Fault{Ref: e.Ref, Kind: e.What, Target: e.Target, FirstAck: faults.Never, began: e.T, episode: m.scopes.episode, incident: m.scopes.current()}
		m.byRef[e.Ref] = f
		m.faults = append(m.faults, f)
	}
	m.scopes.current().hit(e)
	m.channels.fault(e)
}

// concerns reports whether a fault is on a producer, or on no client at all.
func concerns(e *history.Event, producer string) bool {
	return e.Target == producer || e.Peer == producer || !isClient(e.Target) && !isClient(e.Peer)
}

func (m *Meter) updateServices() {
	serviceOf := m.cluster.services()
	for _, p := range m.producers {
		p.advance(m.now)
		p.service, p.calmSince = serviceOf(p.name), max(p.calmSince, m.now)
	}
	m.channels.updateServices(serviceOf, m.now)
}
