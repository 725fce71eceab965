package hazards

import (
	"cmp"
	"slices"

	"pestle/faults"
)

// This file has what the hazards of replication share. Each counts the absences of a broker after which a
// difference in its replica would have shown: that replica was read, or the broker led and served.

// showsReplacement reports whether an ack shows that others serve in place of a broker that is cut off. Some
// systems name no leader during a partition. The first acks may answer sends from before it.
func showsReplacement(run Run, producer string, broker int, earlierAcks int64) bool {
	return earlierAcks >= faults.FarBehind && !run.Reaches(producer, broker)
}

// needsOfRepair returns the Needs of a hazard whose episode makes a broker stale.
func needsOfRepair(kinds ...faults.Kind) Needs {
	limit := func(s Setup) string {
		return cmp.Or(
			because("Pestle cannot cut the brokers off from each other", s.NoCuts),
			because("Pestle cannot see the leader", s.NoLeader),
			s.NoMajority,
		)
	}
	return Needs{Replicas: true, Limit: limit, Faults: kinds}
}

// absence is a time for which a broker was down, or cut off from the majority or from every leader.
type absence struct {
	broker       int
	began, ended int64 // ended is 0 until the broker is back.
	led          bool  // It was a leader, and kept running when it was cut off.
	reached      bool  // A producer then sent to it, before it was down or replaced.
	replaced     bool
	acks, bytes  int64 // What the others acknowledged meanwhile.

	struckAt int64 // The bytes that it had received since when another fault first came, or 0.
	wasRead  bool  // Its replica has been read since.
	served   bool  // A publish was acknowledged while it led again.
	resent   bool  // A message from before its return was sent again while it led.
}

func (a *absence) isExamined() bool { return a.wasRead || a.served }

// absences tracks the absences of all brokers.
type absences struct {
	run      Run
	cuts     cuts
	down     byBroker[int] // The number of active faults that have ended each broker.
	current  []*absence
	returned []*absence // Those in which the others went on, oldest first.
	leading  []*absence // Those of returned whose broker has become the leader since, and still is.
}

// observeAbsences returns an observer that counts the ended absences that match.
func observeAbsences(run Run, matches func(*absence) bool) Observer {
	o := &absences{run: run}
	return Observer{
		FaultBegan: o.faultBegan, FaultEnded: o.faultEnded, Sent: o.sent, Resent: o.resent, Acked: o.acked,
		Replaced: o.replaced, Struck: o.struck, ReplicaRead: o.read,
		Evidence: func(End) Evidence { return countIf(o.returned, matches) },
	}
}

func (o *absences) faultBegan(f *Fault) {
	if f.Spec.Ends {
		*o.down.of(f.Broker)++
	}
	if o.cuts.add(f) || f.Spec.Ends {
		o.update(f.Broker)
		o.update(f.OtherEnd)
	}
}

func (o *absences) faultEnded(f *Fault) {
	if f.Spec.Ends {
		*o.down.of(f.Broker)--
	}
	if o.cuts.remove(f) || f.Spec.Ends {
		o.update(f.Broker)
		o.update(f.OtherEnd)
	}
}

// update begins or ends the absence of a broker.
func (o *absences) update(broker int) {
	isDown := *o.down.of(broker) > 0
	// Followers may have nothing to say to each other, so a short partition shows only on the links to the leaders.
	isCutOff := o.cuts.isolate(broker, o.run.Brokers()) || o.cuts.separate(broker, o.run.Leaders())
	isAway := broker != AnyBroker && (isDown || isCutOff)
	i := slices.IndexFunc(o.current, func(a *absence) bool { return a.broker == broker })
	switch {
	case isAway && i < 0:
		led := !isDown && slices.Contains(o.run.Leaders(), broker)
		o.current = append(o.current, &absence{broker: broker, began: o.run.Now(), led: led})
	case !isAway && i >= 0:
		a := o.current[i]
		a.ended = o.run.Now()
		o.current = slices.Delete(o.current, i, i+1)
		if a.acks >= faults.FarBehind {
			o.returned = append(o.returned, a)
		}
	}
}

func (o *absences) sent(producer string, _ int) {
	for _, a := range o.current {
		mayTake := a.led && !a.replaced && *o.down.of(a.broker) == 0
		a.reached = a.reached || mayTake && o.run.Reaches(producer, a.broker)
	}
}

func (o *absences) resent(firstSent int64) {
	for _, a := range o.leading {
		a.resent = a.resent || a.began <= firstSent+underWay && firstSent < a.ended
	}
}

// underWay is how long before an absence a send may have begun, and still meet it, in ns.
const underWay = 1_000_000_000

func (o *absences) acked(producer string, size int) {
	for _, a := range o.current {
		a.replaced = a.replaced || showsReplacement(o.run, producer, a.broker, a.acks)
		a.acks++
		a.bytes += int64(size)
	}
	for _, a := range o.leading {
		a.served = true
	}
}

func (o *absences) replaced(change Replacement) {
	for _, a := range o.current {
		a.replaced = a.replaced || a.broker == change.Former
	}
	for _, a := range slices.Clone(o.current) {
		o.update(a.broker) // it may reach the new leader
	}
	o.leading = slices.DeleteFunc(o.leading, func(a *absence) bool { return a.broker == change.Former })
	if a := o.latestOf(change.New); a != nil {
		o.leading = append(o.leading, a)
	}
}

func (o *absences) struck(r Received) {
	if a := o.latestOf(r.Broker); a != nil && !a.isExamined() {
		a.struckAt = cmp.Or(a.struckAt, r.Bytes)
	}
}

func (o *absences) read(broker int) {
	for _, a := range o.returned {
		a.wasRead = a.wasRead || a.broker == broker
	}
}

// latestOf returns the latest absence from which a broker has returned, or nil.
func (o *absences) latestOf(broker int) *absence {
	for _, a := range slices.Backward(o.returned) {
		if a.broker == broker {
			return a
		}
	}
	return nil
}
