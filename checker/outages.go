package checker

import (
	"math"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/hazards"
	"pestle/history"
	"pestle/internal/runnote"
)

// This file decides whether a broker's crash has put a message at risk. It has if the message was
// acked before the crash, and is delivered or read back after it. A message that was only sent
// meanwhile, or that a consumer already had, says nothing about what the broker stores.

// never is a time after all events.
const never = math.MaxInt64

// outage is a hazards.Outage with the progress of its proof.
type outage struct {
	*hazards.Outage
	kind    faults.Kind // Kind of the fault that ended the broker, if the outage is evidence for no-data-loss.
	resumed int64       // Time from which a delivery can be evidence; never until a broker that was needed is restarted.

	// A broker may deliver before the harness has recorded its restart. Such deliveries wait here.
	earlyDeliveries int64
	earlySentAfter  int64 // Time after which the broker has sent the latest of them.
}

// instance is the latest sighting of a broker's process.
type instance struct {
	id     string
	seenAt int64
}

// outages tracks the outages of a run. A delivery costs a step for each outage since the message's ack.
type outages struct {
	run       *run
	list      []*outage // Sorted by the time when they began.
	instances map[string]instance
	survivors [8]int64 // Number of messages that are evidence, for each of crashKinds; see message.survived.
}

// crashKinds lists the kinds of fault that must meet a backlog if a plan has them.
//
//det:table never written
var crashKinds = kindsThatCrash()

func kindsThatCrash() (kinds []faults.Kind) {
	for _, spec := range faults.Kinds() {
		if spec.Crashes() {
			kinds = append(kinds, spec.Kind)
		}
	}
	return kinds
}

// sightedRestart is the kind of an outage that only NoteInstance shows.
const sightedRestart faults.Kind = "restart"

// add starts to look for a message that comes through an outage.
func (o *outages) add(watched *hazards.Outage, kind faults.Kind) {
	x := &outage{Outage: watched, kind: kind, resumed: o.run.now}
	if watched.Down {
		x.resumed = never
	}
	at := len(o.list)
	for at > 0 && o.list[at-1].Began > x.Began {
		at--
	}
	o.list = slices.Insert(o.list, at, x)
}

func (o *outages) restarted(broker int) {
	for _, x := range o.list {
		if x.resumed == never && maybeSameBroker(x.Broker, broker) {
			x.resumed = o.run.now
			o.acceptEarlyDeliveries(x)
		}
	}
}

// acceptEarlyDeliveries counts the deliveries before a recorded restart, if the latest is nearer to
// the restart than to the crash. It then comes from the new process.
func (o *outages) acceptEarlyDeliveries(x *outage) {
	if x.earlySentAfter-x.Began <= x.resumed-x.earlySentAfter {
		return
	}
	x.Proven = true
	if i := slices.Index(crashKinds, x.kind); i >= 0 {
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
		o.add(&hazards.Outage{Began: last.seenAt}, sightedRestart)
	}
	o.instances[strings.Clone(e.Target)] = instance{id: strings.Clone(e.Text), seenAt: asked}
}

// mayHaveMet reports whether any outage has begun since m was acked.
func (o *outages) mayHaveMet(m *message) bool {
	return m.acked > 0 && len(o.list) > 0 && o.list[len(o.list)-1].Began > m.ackedLast
}

// delivered handles a delivery of m that a broker sent after the given time.
func (o *outages) delivered(m *message, broker int, sentAfter int64) {
	for _, x := range o.list {
		metMessage := x.AckedAfter <= m.ackedLast && m.ackedLast < x.Began
		if x.resumed == never && metMessage && maybeSameBroker(x.Broker, broker) && sentAfter > x.Began {
			x.earlyDeliveries++
			x.earlySentAfter = sentAfter
		}
	}
	o.seenAgain(m.ackedLast, &m.survived, func(x *outage) bool {
		byAnother := !maybeSameBroker(x.Broker, broker)
		switch {
		case x.kind == sightedRestart:
			return sentAfter >= x.resumed
		case byAnother && o.run.cfg.Hazards.Independent:
			return false
		case byAnother && o.run.onBrokers.of(broker).since(x.Began, gone) == 0:
			return true
		}
		return sentAfter > x.Began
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
		if x.Began <= ackedAt {
			return
		}
		if ackedAt < x.AckedAfter || o.run.now < x.resumed || !cameThrough(x) {
			continue
		}
		x.Proven = true
		if i := slices.Index(crashKinds, x.kind); i >= 0 && *counted&(1<<i) == 0 {
			*counted |= 1 << i
			o.survivors[i]++
		}
	}
}

// evidenceOf reports whether a broker was ended in a way that matches, and whether that met a message.
func (o *outages) evidenceOf(matches func(faults.Kind) bool) (happened, proven bool) {
	for _, x := range o.list {
		if x.kind != "" && matches(x.kind) && x.Happened() {
			happened = true
			proven = proven || x.Proven
		}
	}
	return happened, proven
}
