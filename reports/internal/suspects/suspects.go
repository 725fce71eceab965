// Package suspects tells which faults of a run may have caused a violation.
//
// It reads the whole merged history, because the deliveries of other messages show when a channel had
// passed a lost one. Other packages use it as reports.SuspectWatch.
//
// A harmful fault is one that ends a broker, damages its data or changes the cluster. The suspects
// depend on the violation:
//
//   - A message is lost or damaged: the harmful faults from its ack or last delivery until its channel
//     delivers a message that was behind it, and a partition or a failing disk at the time of the ack.
//     The earliest is the most likely. If every ack called the message a duplicate, the period begins
//     at the first send.
//   - A message is out of order, or a position is reused: the same kinds of fault, between the ack of
//     the older message and the violation.
//   - A broker does not come back: the fault that ended it, and the disk errors since it was last ready.
//   - A finished message is delivered again: the last harmful fault.
//   - A backlog is not delivered: the first fault on a broker or the consumer after the last delivery
//     of the oldest message. If that message was never delivered, the last fault before it.
//   - Any other: the last fault on a broker before the violation, and those that overlapped it.
//
// If a period has no such fault, the other faults on brokers in it are suspected, and then the last one
// before it. A fault that had no effect, or began after the violation, is never a suspect. If some of
// several suspects are the only suspect of another violation of the property, only those remain.
package suspects

import (
	"cmp"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
)

// Suspect is an episode, or a fault outside the episodes, that may have caused a violation.
type Suspect struct {
	Episode int         `json:"episode,omitempty"` // number of the episode in the plan; 0 outside episodes
	Fault   int         `json:"fault"`             // number of the fault in the plan; for an episode, that of its main fault
	Kind    faults.Kind `json:"kind"`              // kind of that fault
}

// Watch collects the evidence from a history. The zero value is ready to use. Its memory grows with
// the number of messages, and its work for one event does not.
type Watch struct {
	faults   faultList
	ready    map[string][]int64 // the times at which each broker became ready
	settles  []int64            // the times at which the run began to settle an episode
	messages messages
}

// Observe processes the next event of the merged history.
func (w *Watch) Observe(e *history.Event) {
	switch {
	case e.Ev == history.Fault:
		w.faults = w.faults.with(e)
	case e.What == history.NoteReady:
		if w.ready == nil {
			w.ready = map[string][]int64{}
		}
		w.ready[strings.Clone(e.Target)] = append(w.ready[e.Target], e.T)
	case e.What == history.NoteSettling:
		w.settles = append(w.settles, e.T)
	case e.ID != "":
		w.messages.observe(e)
	}
}

// Of returns the suspects of a violation of a property, the most likely first. It returns one if the
// history leaves only one. A fault that began after the violation, or had no effect, is never a suspect.
func (w *Watch) Of(property string, v checker.Violation, planned []faults.Fault) (list []Suspect) {
	earlier := w.faults.beganBy(v.T)
	for _, f := range w.blamed(property, v, earlier) {
		s := Suspect{Episode: episodeOf(f.ref, planned), Fault: f.ref, Kind: f.spec.Kind}
		if blow := earlier.blowOf(s.Episode, planned); blow != nil {
			s.Fault, s.Kind = blow.ref, blow.spec.Kind
		}
		isListed := s.Episode != 0 && slices.ContainsFunc(list, func(o Suspect) bool { return o.Episode == s.Episode })
		if !isListed {
			list = append(list, s)
		}
	}
	return list
}

// Proven returns each suspect that is the only one of some violation of a property, and has therefore
// done such harm. They are in the order of the violations.
func (w *Watch) Proven(property string, violations []checker.Violation, planned []faults.Fault) (list []Suspect) {
	for _, v := range violations {
		own := w.Of(property, v, planned)
		if len(own) == 1 && !slices.Contains(list, own[0]) {
			list = append(list, own[0])
		}
	}
	return list
}

// Narrow returns those of a violation's suspects that are proven by other violations of the property.
// If none is, it returns them all.
func (w *Watch) Narrow(list []Suspect, property checker.Property, planned []faults.Fault) []Suspect {
	if len(list) < 2 {
		return list
	}
	proven := w.Proven(property.Slug, property.Violations, planned)
	guilty := slices.DeleteFunc(slices.Clone(list), func(s Suspect) bool { return !slices.Contains(proven, s) })
	if len(guilty) == 0 {
		return list
	}
	return guilty
}

// blamed returns those of the earlier faults that may have caused a violation, the most likely first.
func (w *Watch) blamed(property string, v checker.Violation, earlier faultList) faultList {
	m := w.messages.byID[v.ID]
	switch property {
	case checker.ComesBack:
		broker, _, _ := strings.Cut(v.Detail, " ")
		return w.ofAbsence(broker, v.T, earlier)
	case checker.NoDataLoss, checker.NoDataCorruption, checker.LastValue:
		if m == nil {
			return firstOf(earlier.where(fault.destroys).latestFirst(), earlier.justBefore())
		}
		return w.ofLoss(m, v, earlier)
	case checker.EachTopic, checker.PositionConsistency, checker.MessageOrdering:
		if oldest := w.messages.oldestIn(v.ID + " " + v.Detail); oldest != nil {
			return ofPeriod(oldest, oldest.storedBy(), v.T, earlier)
		}
	case checker.AckFinality, checker.ConfirmedFinish, checker.DeliveryGuarantee:
		if m != nil {
			return firstOf(earlier.activeSince(m.sentAt).where(fault.destroys).justBefore(), earlier.justBefore())
		}
	case checker.Drain:
		if m != nil && v.Code == checker.CauseMessageStranded {
			return w.ofStranding(m, v, earlier)
		}
		if stranded := w.messages.oldestUnfinished(v.Channel, v.T); stranded != nil {
			return w.ofStranding(stranded, v, earlier)
		}
	}
	return earlier.justBefore()
}

// ofAbsence returns the faults that ended a broker since it was last ready, and then those that can
// have left a trace in its files meanwhile.
func (w *Watch) ofAbsence(broker string, proven int64, earlier faultList) faultList {
	var readyAt int64
	for _, t := range w.ready[broker] {
		if t <= proven {
			readyAt = t
		}
	}
	own := earlier.where(func(f fault) bool { return f.hits(broker) })
	since := own.activeSince(readyAt)
	ended := since.where(func(f fault) bool { return f.spec.Ends && f.from >= readyAt })
	others := since.where(func(f fault) bool {
		outlastsEnd := len(ended) == 0 || f.isActiveSince(ended[len(ended)-1].to)
		return !f.spec.Ends && (f.destroys() || f.failsWrites() || outlastsEnd)
	})
	return firstOf(slices.Concat(ended, others.latestFirst()), own.justBefore(), earlier.justBefore())
}

// ofLoss returns the faults between the last sign that a message was stored, and the first sign that
// its channel had passed it.
func (w *Watch) ofLoss(m *message, v checker.Violation, earlier faultList) faultList {
	from, to := m.storedBy(), v.T
	if v.Code == checker.CauseMissingOnReplica { // the deliveries came from other replicas
		return ofPeriod(m, from, to, earlier)
	}
	if d := m.lastDelivery(v.Channel, v.T); d != nil {
		from = max(from, d.at-inTransit, w.settledBy(d.at))
	}
	if passedAt, passed := w.messages.passed(m, v.Channel); passed {
		to = min(to, passedAt)
	}
	likely := ofPeriod(m, from, to, earlier)
	if len(w.settles) == 0 {
		return likely
	}
	// Any episode can lose a message. There is more than one here only in a chain, or on the kept channel.
	active := earlier.beganBy(to).activeSince(from)
	if len(active) == 0 {
		return likely
	}
	isActive := func(f fault) bool { return slices.ContainsFunc(active, func(o fault) bool { return o.ref == f.ref }) }
	likely = likely.where(isActive)
	isOther := func(f fault) bool { return !slices.ContainsFunc(likely, func(o fault) bool { return o.ref == f.ref }) }
	return slices.Concat(likely, firstOf(active.where(fault.hitsBroker), active).where(isOther))
}

// settledBy returns the latest time, up to t, at which the run began to settle an episode. Nothing from
// before that episode's faults was then still in transit.
func (w *Watch) settledBy(t int64) (at int64) {
	for _, began := range w.settles {
		if began <= t {
			at = began
		}
	}
	return at
}

// inTransit is how long a delivery may have been on its way, in ns.
const inTransit = 1_000_000_000

// ofPeriod returns the faults that can have destroyed a message in a period, the earliest first. Without
// any, an earlier fault may have left the brokers broken.
func ofPeriod(m *message, from, to int64, earlier faultList) faultList {
	began := earlier.beganBy(to)
	active := began.activeSince(from)
	destroying := active.where(fault.destroys)
	weakening := began.beganBy(m.storedBy()).activeSince(m.storedBy()).where(fault.weakensAcks)
	if len(destroying) > 0 {
		return slices.Concat(destroying[:1], weakening, destroying[1:])
	}
	return firstOf(weakening, active.where(fault.hitsBroker), began.justBefore())
}

// ofStranding returns the fault after which a channel no longer delivered a message. A message that
// its consumer has ignored on purpose needs no fault.
func (w *Watch) ofStranding(m *message, v checker.Violation, earlier faultList) faultList {
	d := m.on(v.Channel)
	switch {
	case d != nil && d.ignored:
		return nil
	case len(w.settles) > 0:
		return w.ofLoss(m, v, earlier)
	case d == nil:
		return earlier.beganBy(m.storedBy()).justBefore()
	}
	later := earlier.activeSince(d.at).where(func(f fault) bool { return f.destroys() || f.spec.Ends && f.hits(d.consumer) })
	return later[:min(len(later), 1)]
}

// firstOf returns the first list that is not empty.
func firstOf(lists ...faultList) faultList {
	for _, list := range lists {
		if len(list) > 0 {
			return list
		}
	}
	return nil
}

func episodeOf(ref int, planned []faults.Fault) int {
	i := slices.IndexFunc(planned, func(f faults.Fault) bool { return f.Ref == ref })
	if i < 0 {
		return 0
	}
	return planned[i].Episode
}

// blowOf returns the first fault of an episode that ended or paused a broker, or else the last that hit
// one. It returns nil if none did.
func (list faultList) blowOf(episode int, planned []faults.Fault) *fault {
	own := list.where(func(f fault) bool { return episode != 0 && f.hitsBroker() && episodeOf(f.ref, planned) == episode })
	// A power loss can destroy all that a kill or a stop can, so those prove nothing beside it.
	powerLosses := own.where(func(f fault) bool { return f.spec.CutsPower })
	blows := firstOf(powerLosses, own.where(func(f fault) bool { return f.spec.Class == faults.OfProcess }), own.latestFirst())
	if len(blows) == 0 {
		return nil
	}
	return &blows[0]
}

// storedBy returns when the message was known to be stored. An ack of a duplicate stores nothing, so
// that may be its first send.
func (m *message) storedBy() int64 { return cmp.Or(m.storedAt, m.sentAt) }
