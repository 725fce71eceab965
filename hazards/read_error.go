package hazards

import (
	"math"

	"pestle/faults"
	"pestle/internal/finding"
)

func readError() Hazard {
	return Hazard{
		Name:    "read-error",
		Means:   "reads of a file with messages fail while a broker restarts over a backlog",
		Finds:   "a read error that is taken for the end of the data",
		Example: "episodes: [{impairment: failing-reads, blow: kill}]",

		Needs:    Needs{Faults: oneOf(faults.DiskReadError), FUSE: true},
		Episodes: episodesOfReadError,
		Blame:    Blame{Fault: func(f Struck) bool { return f.Spec.Fails == faults.Reads }},
		Observe: func(run Run) Observer {
			r := &failedReads{outages: outages{run: run}}
			return Observer{FailedCall: r.failed, FaultEnded: r.healed, Restarted: r.restarted, Ready: r.ready, Evidence: r.evidence}
		},
	}
}

func episodesOfReadError(s Space) []Episode {
	list := []Episode{{Rank: 10, Queues: oneOf(faults.Waiting), Restart: inKill}}
	if s.RestartsQuickly { // a slower system leaves this to the further episodes
		list = append(list, Episode{Rank: 23, Seeds: EverySeed, Queues: anyBacklog(), Recipe: Recipe{SomeReads: true}})
	}
	for i := range list {
		list[i].Impairment, list[i].Victims = faults.FailingReads, allBrokers()
		list[i].MainFaults, list[i].Moment = oneOf(s.Restart), faults.RestartInside
	}
	return list
}

// failedReads holds the starts during which a broker could not read its messages.
type failedReads struct {
	outages
	brokers byBroker[loading]
}

// loading is the state of one broker.
type loading struct {
	failing *Fault // The active fault that has failed a read of messages, or nil.
	until   int64  // Until when a read belongs to the broker's restart.
}

func (r *failedReads) failed(f *Fault) {
	if f.Spec.Fails == faults.Reads {
		r.brokers.of(f.Broker).failing = f
		r.addIfLoading(f.Broker)
	}
}

func (r *failedReads) healed(f *Fault) {
	if f.Spec.Fails == faults.Reads {
		r.brokers.of(f.Broker).failing = nil
	}
}

func (r *failedReads) restarted(broker int) {
	r.brokers.of(broker).until = math.MaxInt64
	r.addIfLoading(broker)
}

// ready leaves the broker a little more time, because it may read its messages only now.
func (r *failedReads) ready(broker int) {
	b := r.brokers.of(broker)
	b.until = min(b.until, r.run.Now()+finding.SettleTime)
}

func (r *failedReads) addIfLoading(broker int) {
	b := r.brokers.of(broker)
	if b.failing != nil && r.run.Now() < b.until {
		r.add(Outage{Broker: broker, Began: r.run.Now(), Causes: []*Fault{b.failing}}, anyAge)
		b.failing = nil
	}
}
