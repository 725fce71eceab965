package figures

import (
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history"
)

// Config is what a Meter needs of a run's plan.
type Config struct {
	Brokers   int              // number of brokers at the start; 0 if the producers call an application
	Tries     int              // most tries of a message; 0 if unknown
	Intervals map[string]int64 // time between the new messages of each producer that keeps a pace, in ns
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

	began int64
}

// Meter computes the figures of one history.
type Meter struct {
	// OnMessage, if set, is called with the time of each message's first try, and its latency or GivenUp.
	OnMessage func(firstTry, took int64)

	config    Config
	cluster   cluster
	producers []*producer
	byName    map[string]*producer
	faults    []*Fault
	byRef     map[int]*Fault
	unacked   int // index of the first fault that has no FirstAck

	now, firstTry, lastAck int64
	draining               bool

	longest          Figures // only its outages are set
	all, underFaults histogram
	duplicates       duplicates
}

// NewMeter returns a Meter that has seen no event.
func NewMeter(config Config) *Meter {
	return &Meter{config: config, cluster: newCluster(config.Brokers), byName: map[string]*producer{}, byRef: map[int]*Fault{}, duplicates: newDuplicates()}
}

// Observe processes the next event of the merged history.
func (m *Meter) Observe(e *history.Event) {
	m.now = e.T
	switch e.Ev {
	case history.Attempt:
		m.attempt(e)
	case history.Ack:
		m.ack(e)
	case history.Fail, history.Unknown:
		m.fail(e)
	case history.Finish:
		m.duplicates.finish(e)
	case history.Phase:
		m.draining = m.draining || e.What == history.PhaseDrain
	case history.Fault:
		m.fault(e)
	case history.Note:
		m.note(e)
	}
}

// Result returns the figures so far, and the faults in the order in which they took effect. Acked and
// Lost are left for the caller, who has the totals and the verdict.
func (m *Meter) Result() (Figures, []Fault) {
	f := m.longest
	f.Sending = max(0, m.lastAck-m.firstTry)
	f.Duplicated, f.Abandoned = m.duplicates.count, m.all.givenUp
	f.Latency, f.UnderFaults = m.all.latency(), m.underFaults.latency()
	unended := map[*Fault]Outage{}
	for _, p := range m.producers {
		if !p.asking {
			continue
		}
		p.advance(m.now)
		p.outages(func(of *Fault, o Outage) {
			o.Unended = true
			f.keepLongest(&o)
			if o.Wait > unended[of].Wait {
				unended[of] = o
			}
		})
	}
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
		p = &producer{name: name, interval: m.config.Intervals[name], service: m.cluster.services()(name), now: m.now, open: map[string]*message{}, recovered: true}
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
	sent := p.open[e.ID]
	if sent == nil {
		sent = &message{firstAt: e.T, since: p.clocks, faultsBefore: len(m.faults), metFault: len(m.cluster.effects) > 0 || !p.recovered, isMarker: m.draining}
		p.open[strings.Clone(e.ID)] = sent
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
	if sent := p.open[e.ID]; sent != nil {
		m.recordFirstAck(sent, e)
		p.close(e.ID, sent)
		m.recordMessage(sent, e.T-sent.firstAt, sent.counted, sent.counted > 0 || p.service != impossible)
	}
	p.recovered = true
	m.endWait(p)
}

func (m *Meter) endWait(p *producer) {
	if p.asking {
		p.outages(func(of *Fault, o Outage) {
			of.keepLongest(o)
			m.longest.keepLongest(&o)
		})
	}
	p.beginWait()
}

func (m *Meter) recordFirstAck(sent *message, e *history.Event) {
	for e.Try == sent.try && m.unacked < len(m.faults) && sent.tryAt > m.faults[m.unacked].began {
		f := m.faults[m.unacked]
		f.FirstAck = e.T - f.began
		m.unacked++
	}
}

// recordMessage adds a message to the latencies. isJudged is false if all its tries fell into left-out time.
func (m *Meter) recordMessage(sent *message, took, counted int64, isJudged bool) {
	if sent.isMarker {
		return
	}
	m.all.add(took)
	if isJudged && m.metFault(sent) {
		m.underFaults.add(counted)
	}
	if m.OnMessage != nil {
		m.OnMessage(sent.firstAt, took)
	}
}

// metFault reports whether a message was open during a fault or before its producer had recovered from
// one, or had a failed try after one.
func (m *Meter) metFault(sent *message) bool {
	return sent.metFault || len(m.faults) > sent.faultsBefore || sent.hadChance && len(m.faults) > 0
}

func (m *Meter) note(e *history.Event) {
	switch {
	case isAboutBroker(e):
		if e.What == history.NoteReady && m.producers == nil { // a history without a plan names its brokers only here
			m.cluster.join(e.Target)
		}
		m.cluster.note(e)
		m.updateServices()
	case m.byName[e.Src] == nil:
	case e.What == history.NoteGaveUp:
		m.giveUp(e)
	case e.What == history.NoteStarted: // a new process does not know the messages of the old one
		p := m.producer(e.Src)
		clear(p.open)
		p.heldBack, p.idleUntil = 0, e.T+p.interval
	}
}

func (m *Meter) giveUp(e *history.Event) {
	p := m.producer(e.Src)
	sent := p.open[e.ID]
	if sent == nil {
		return
	}
	p.close(e.ID, sent)
	// Pestle never retries a message that it skips, or that probes the size limit.
	if onPurpose := sent.try == 1 && m.config.Tries > 1; !onPurpose {
		m.recordMessage(sent, GivenUp, GivenUp, sent.hadChance)
	}
}

func (m *Meter) fault(e *history.Event) {
	m.cluster.fault(e)
	m.updateServices()
	f := m.byRef[e.Ref]
	if f == nil && e.Edge == history.EdgeEffective {
		f = &Fault{Ref: e.Ref, Kind: e.What, Target: e.Target, FirstAck: faults.Never, began: e.T}
		m.byRef[e.Ref] = f
		m.faults = append(m.faults, f)
	}
	for _, p := range m.producers {
		if f == nil || p.suspect != nil && !concerns(e, p.name) {
			continue
		}
		p.recovered = false
		isMarked := slices.ContainsFunc(p.marks, func(at mark) bool { return at.fault == f })
		if e.Edge == history.EdgeEffective && !isMarked {
			p.faultBegan(f)
		}
		p.suspect = f
	}
}

// concerns reports whether a fault is on a producer, or on no client at all.
func concerns(e *history.Event, producer string) bool {
	isClient := func(name string) bool { return hasRole(name, faults.Producer) || hasRole(name, faults.Consumer) }
	return e.Target == producer || e.Peer == producer || !isClient(e.Target) && !isClient(e.Peer)
}

func (m *Meter) updateServices() {
	serviceOf := m.cluster.services()
	for _, p := range m.producers {
		p.advance(m.now)
		p.service = serviceOf(p.name)
	}
}
