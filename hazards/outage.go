package hazards

import (
	"math"
	"slices"

	"pestle/faults"
)

// This file has the observers of the hazards that end a broker. Such an outage counts if a message was
// acknowledged before it, and is delivered or read back after it.

// writtenBack is the time after which a file system may have saved a write without a sync, in ns.
// It is the commit interval of ext4.
const writtenBack = 5_000_000_000

// anyAge is the age up to which a message is at risk in most outages.
const anyAge = math.MaxInt64

// Outage is an occasion on which brokers may have lost what they had stored.
type Outage struct {
	Broker            int
	AckedAfter, Began int64 // It meets the messages that were acknowledged between these times.
	Down              bool  // No delivery is evidence until the broker has been restarted.
	Causes            []*Fault

	Proven bool // A message that it met has been seen again.
}

// Happened reports whether the history contradicts none of the outage's faults.
func (o *Outage) Happened() bool {
	return !slices.ContainsFunc(o.Causes, func(f *Fault) bool { return f.IsVoid() })
}

// OutageOf returns the outage of the broker that a fault has just ended. In a cluster, the other
// brokers must deliver its messages meanwhile.
func OutageOf(run Run, f *Fault) Outage {
	hasNoReplica := run.Brokers() == 1 || run.Promises().Independent
	return Outage{Broker: f.Broker, Began: run.Now(), Down: hasNoReplica, Causes: []*Fault{f}}
}

// outages holds the outages of one hazard.
type outages struct {
	run  Run
	list []*Outage
}

// add has the checker watch an outage, which meets the messages of at most the given age.
func (o *outages) add(outage Outage, age int64) {
	outage.AckedAfter = max(0, outage.Began-age)
	o.list = append(o.list, &outage)
	o.run.Watch(&outage)
}

// evidence counts the outages that have met a message. One that began after a missing message was
// acknowledged may have lost it.
func (o *outages) evidence(end End) Evidence {
	return countIf(o.list, func(x *Outage) bool {
		metMessage := x.Proven || x.Began > end.OldestMissing
		return metMessage && x.Happened()
	})
}

// observeEach returns an observer of the faults that match, and end one broker.
func observeEach(run Run, age int64, matches func(*Fault) bool) Observer {
	o := &outages{run: run}
	began := func(f *Fault) {
		if matches(f) {
			o.add(OutageOf(run, f), age)
		}
	}
	return Observer{FaultBegan: began, Evidence: o.evidence}
}

// observeAll returns an observer of the times when faults that match keep all brokers down at once.
func observeAll(run Run, age int64, matches func(*Fault) bool) Observer {
	o := &outages{run: run}
	var down byBroker[*Fault]
	began := func(f *Fault) {
		if !f.Spec.Ends {
			return
		}
		*down.of(f.Broker) = f
		causes := slices.DeleteFunc(slices.Clone(down), func(cause *Fault) bool { return cause == nil || !matches(cause) })
		if len(causes) >= run.Brokers() {
			o.add(Outage{Began: run.Now(), Down: true, Causes: causes}, age)
		}
	}
	ended := func(f *Fault) {
		if f.Spec.Ends {
			*down.of(f.Broker) = nil
		}
	}
	return Observer{FaultBegan: began, FaultEnded: ended, Evidence: o.evidence}
}

// failedCalls holds the outages that show what a disk error has cost.
type failedCalls struct {
	outages
	of      faults.DiskCall
	pending byBroker[*Outage] // Begins at the broker's first failed call since its last outage.
}

// remember keeps the time of a broker's first failed call. The backlog must reach back to it, or the
// message that it hit may be gone already.
func (c *failedCalls) remember(f *Fault) {
	pending := c.pending.of(f.Broker)
	if *pending == nil && f.Spec.Fails == c.of {
		*pending = &Outage{Broker: f.Broker, Began: c.run.Now(), Down: true, Causes: []*Fault{f}}
	}
}

// expose handles an end of the broker that would reveal the damage of a failed call.
func (c *failedCalls) expose(broker int) {
	pending := c.pending.of(broker)
	if *pending != nil {
		c.add(**pending, anyAge)
		*pending = nil
	}
}

func kills(f *Fault) bool { return f.Spec.Kills() }

func cutsPower(f *Fault) bool { return f.Spec.CutsPower }
