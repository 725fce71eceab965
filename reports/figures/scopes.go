package figures

import (
	"slices"

	"pestle/faults"
	"pestle/history"
)

// This file divides the times of a run among the scopes of a policy.

// Scope names the times to which a limit applies.
type Scope string

// Values of a Scope.
const (
	Calm      Scope = "calm"       // no fault is active, and the producer and the brokers have recovered
	OneBroker Scope = "one-broker" // the incidents that hit one broker or its links, and no other broker
	Any       Scope = "any"        // all incidents
)

// Measure names what a Timing measures.
type Measure string

// Values of a Measure.
const (
	ProducerWait Measure = "producer-wait"
	ChannelWait  Measure = "channel-wait"
	P99Latency   Measure = "p99-latency"
)

// Timing is the worst time of one measure in one scope, as a policy judges it.
type Timing struct {
	Measure Measure `json:"measure"`           // producer-wait, channel-wait or p99-latency
	Scope   Scope   `json:"scope"`             // calm, one-broker or any
	Took    int64   `json:"took"`              // the counted time, in ns; 9007199254740991 for a message that was given up
	Starved bool    `json:"starved,omitempty"` // whether a lack of CPU may explain it; the worst time without that doubt has an entry of its own
	AtMost  bool    `json:"at_most,omitempty"` // whether it is only an upper bound for the scope, because a fault on one of the channel's consumers may explain it

	Outage   *Outage `json:"outage,omitempty"`   // the wait, for a measure of waits
	Messages int64   `json:"messages,omitempty"` // for a latency, the number of the messages that count
	GivenUp  int64   `json:"given_up,omitempty"` // number of those that were given up
}

// incident is a group of faults whose effects cannot be told apart: those of one episode, and those
// that begin before the system has recovered from an earlier one.
type incident struct {
	times
	struck  bool     // one of its faults has hit a broker
	brokers []string // the brokers that each such fault has hit
	clients []string // the clients that its other faults have hit

	// The waits of the channels that had a fault on a consumer. They may have waited for its lease or its session.
	besideConsumers longestWaits
}

// hit handles a fault that has taken effect on a process or a link. An episode also ends clients, to
// prepare the queue.
func (x *incident) hit(e *history.Event) {
	if isClient(e.Target) && (e.Peer == "" || isClient(e.Peer)) {
		x.clients = append(x.clients, e.Target)
		return
	}
	if !x.struck {
		x.struck, x.brokers = true, []string{e.Target, e.Peer}
	}
	x.brokers = slices.DeleteFunc(x.brokers, func(name string) bool {
		return !hasRole(name, faults.Broker) || name != e.Target && name != e.Peer
	})
}

// times holds what was measured in an incident or a scope.
type times struct {
	producers, channels longestWaits
	latency             histogram
	proven              histogram // like latency, but a time that a lack of CPU may explain counts as none
}

// longestWaits holds the outage with the longest counted wait, and the longest that no lack of CPU explains.
type longestWaits struct{ any, proven *Outage }

func longer(a, b *Outage) *Outage {
	if a == nil || b != nil && b.Counted > a.Counted {
		return b
	}
	return a
}

func (w *longestWaits) add(o *Outage, isStarved bool) {
	w.any = longer(w.any, o)
	if !isStarved {
		w.proven = longer(w.proven, o)
	}
}

func (w *longestWaits) merge(other longestWaits) {
	w.any, w.proven = longer(w.any, other.any), longer(w.proven, other.proven)
}

func (w longestWaits) timings(measure Measure, scope Scope) (list []Timing) {
	if w.proven != nil {
		list = append(list, Timing{Measure: measure, Scope: scope, Took: w.proven.Counted, Outage: w.proven})
	}
	if longer(w.proven, w.any) != w.proven {
		list = append(list, Timing{Measure: measure, Scope: scope, Took: w.any.Counted, Outage: w.any, Starved: true})
	}
	return list
}

func (t *times) addLatency(took int64, isMissed, isStarved bool) {
	t.latency.add(took, isMissed)
	if isStarved {
		took = 0
	}
	t.proven.add(took, isMissed)
}

func (t *times) merge(other *times) {
	t.producers.merge(other.producers)
	t.channels.merge(other.channels)
	t.latency.merge(&other.latency)
	t.proven.merge(&other.proven)
}

func (t *times) timings(scope Scope) []Timing {
	list := slices.Concat(t.producers.timings(ProducerWait, scope), t.channels.timings(ChannelWait, scope))
	all, proven := t.latency.latency(), t.proven.latency()
	if proven.P99 > shortestTime || proven.P99 == all.P99 && all.P99 > 0 {
		list = append(list, Timing{Measure: P99Latency, Scope: scope, Took: proven.P99, Messages: all.Messages, GivenUp: all.GivenUp})
	}
	if all.P99 > proven.P99 {
		list = append(list, Timing{Measure: P99Latency, Scope: scope, Took: all.P99, Messages: all.Messages, GivenUp: all.GivenUp, Starved: true})
	}
	return list
}

// scopes holds the times of a run.
type scopes struct {
	calm      times
	incidents []*incident
	mixed     incident // the waits that count only for Any
	episode   int      // the number of the episode that is under way, or 0
}

// current returns the latest incident.
func (s *scopes) current() *incident {
	if len(s.incidents) == 0 {
		return &s.mixed
	}
	return s.incidents[len(s.incidents)-1]
}

// beginIncident begins another incident, if the system has recovered from the latest.
func (m *Meter) beginIncident() {
	isUnserved := func(p *producer) bool { return p.asking && !p.recovered }
	isUnsettled := m.cluster.isDisturbed() || slices.ContainsFunc(m.producers, isUnserved)
	if !isUnsettled || len(m.scopes.incidents) == 0 {
		m.scopes.incidents = append(m.scopes.incidents, &incident{})
	}
}

// recordWait adds a wait of a producer or a channel that has followed a fault.
func (m *Meter) recordWait(after *Fault, o Outage, over period) {
	in, hitsConsumer := m.incidentOf(after, o)
	waits := &in.producers
	switch {
	case hitsConsumer:
		waits = &in.besideConsumers
	case o.Channel != "":
		waits = &in.channels
	}
	if waits.proven == nil || o.Counted > waits.proven.Counted {
		kept := o
		m.starvation.judge(over, func(isStarved bool) { waits.add(&kept, isStarved) })
	}
}

// incidentOf returns the incident of a wait's fault, unless a later one may have prolonged the wait. It also
// reports whether a consumer of the waiting channel has had a fault.
func (m *Meter) incidentOf(after *Fault, o Outage) (in *incident, hitsConsumer bool) {
	readsChannel := func(client string) bool {
		by := m.channels.consumers[client]
		return by != nil && by.Channel == o.Channel
	}
	for _, x := range slices.Backward(m.scopes.incidents) {
		hitsConsumer = hitsConsumer || slices.ContainsFunc(x.clients, readsChannel)
		if x == after.incident {
			return x, hitsConsumer
		}
		if x.struck || slices.Contains(x.clients, o.Producer) {
			break
		}
	}
	return &m.scopes.mixed, false
}

// result returns the timings of all scopes, and the latency in the scope Any.
func (s *scopes) result() ([]Timing, Latency) {
	var all, oneBroker times
	var bound *Outage
	all.merge(&s.mixed.times)
	for _, x := range s.incidents {
		all.merge(&x.times)
		all.channels.merge(x.besideConsumers)
		if len(x.brokers) > 0 {
			oneBroker.merge(&x.times)
			bound = longer(bound, x.besideConsumers.any)
		}
	}
	ofOne := oneBroker.timings(OneBroker)
	if oneBroker.channels.any == nil && bound != nil {
		ofOne = append(ofOne, Timing{Measure: ChannelWait, Scope: OneBroker, Took: bound.Counted, Outage: bound, AtMost: true})
	}
	return slices.Concat(s.calm.timings(Calm), ofOne, all.timings(Any)), all.latency.latency()
}
