package hazards

import (
	"slices"

	"pestle/faults"
)

func partition() Hazard {
	return Hazard{
		Name:    "partition",
		Means:   "the leader gets publishes while it is cut off from the majority, until it is replaced or the recovery bound has passed",
		Finds:   "a leader that acknowledges alone",
		Example: "{kind: partition, target: leader, shape: isolate, for: 15s, when: last}, with one producer for each broker",

		Needs: Needs{
			Replicas: true,
			Limit:    func(s Setup) string { return because("Pestle cannot cut the brokers off from each other", s.NoCuts) },
			Faults:   oneOf(faults.Partition),
		},
		Episodes: episodesOfPartition,
		Blame:    Blame{Fault: func(f Struck) bool { return f.Spec.Kind == faults.Partition }},
		Observe: func(run Run) Observer {
			p := &partitions{run: run}
			return Observer{FaultBegan: p.faultBegan, FaultEnded: p.faultEnded, Sent: p.sent, Acked: p.acked, Replaced: p.replaced, Evidence: p.evidence}
		},
	}
}

// episodesOfPartition cuts the leader off. A leader that has acknowledged messages alone may pass them on when
// it returns, so only a crash in between shows that they were at risk.
func episodesOfPartition(s Space) (list []Episode) {
	sending := oneOf(faults.Publishing, faults.Waiting, faults.Held)
	isolation := Episode{Rank: 1, Queues: sending, Impairment: faults.Partitioned, MainFaults: oneOf(s.Restart), Moment: faults.During, Victims: oneBroker()}
	long := Episode{
		Rank: 1, Seeds: EverySeed, Queues: sending, Impairment: faults.Partitioned, MainFaults: oneOf(faults.Kill, faults.Stop, faults.Pause),
		Moment: faults.JustAfter, Victims: oneOf(faults.VictimLeader, faults.VictimFollower), Recipe: Recipe{Outlasts: true},
	}
	switch {
	case s.Repairs: // the episode of diverged-log cuts the leader off, and the others write past it
		return []Episode{long}
	case s.SeesLeader:
		return []Episode{isolation, long}
	}
	for broker := 1; broker <= s.Brokers; broker++ { // the leader is known to have been cut off only once every broker has been
		isolation.Recipe = Recipe{Outlasts: true, Broker: broker}
		list = append(list, isolation)
	}
	return list
}

// partitions tracks the brokers that are cut off.
type partitions struct {
	run       Run
	cuts      cuts
	brokers   byBroker[isolation]
	ofLeaders int64 // The number of finished isolations of a leader that are evidence.
}

// isolation is the time for which a broker cannot reach a majority.
type isolation struct {
	since    int64 // 0 if the broker is not isolated.
	leads    bool  // The broker was a leader when it began.
	reached  bool  // A producer has sent to the broker meanwhile.
	replaced bool  // Another broker has taken its place since that send.
	acks     int64 // The number of acks meanwhile.
	tested   bool  // An earlier isolation of this broker was evidence.
}

func (p *partitions) faultBegan(f *Fault) {
	if p.cuts.add(f) {
		p.brokers.of(max(f.Broker, f.OtherEnd))
		p.update()
	}
}

func (p *partitions) faultEnded(f *Fault) {
	if p.cuts.remove(f) {
		p.update()
	}
}

func (p *partitions) sent(producer string, _ int) {
	for broker, x := range p.brokers {
		if x.since > 0 && p.run.Reaches(producer, broker) {
			p.brokers[broker].reached = true
		}
	}
}

func (p *partitions) acked(producer string, _ int) {
	for broker := range p.brokers {
		if x := &p.brokers[broker]; x.since > 0 {
			x.replaced = x.replaced || x.leads && x.reached && showsReplacement(p.run, producer, broker, x.acks)
			x.acks++
		}
	}
}

func (p *partitions) replaced(change Replacement) {
	former := p.brokers.of(change.Former)
	former.replaced = former.reached
}

// update begins and ends the isolations after a change of the cuts.
func (p *partitions) update() {
	for broker := 1; broker < len(p.brokers); broker++ {
		x, isIsolated := &p.brokers[broker], p.cuts.isolate(broker, p.run.Brokers())
		switch {
		case isIsolated && x.since == 0:
			x.since, x.leads = p.run.Now(), slices.Contains(p.run.Leaders(), broker)
		case !isIsolated && x.since > 0:
			// A broker that had acknowledged alone would now lose messages.
			isEvidence := x.reached && (x.replaced || exceedsRecovery(p.run, x.since))
			if isEvidence && x.leads {
				p.ofLeaders++
			}
			*x = isolation{tested: x.tested || isEvidence}
		}
	}
}

// evidence counts the isolations of a leader. If the history names none, every broker must have had one.
func (p *partitions) evidence(End) Evidence {
	tested := countIf(p.brokers, func(x isolation) bool { return x.tested }).Count
	if len(p.run.Leaders()) == 0 && tested >= int64(p.run.Brokers()) {
		return Evidence{Count: p.ofLeaders + 1}
	}
	return Evidence{Count: p.ofLeaders}
}
