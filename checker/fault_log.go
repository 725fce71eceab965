package checker

import (
	"fmt"

	"pestle/faults"
	"pestle/history"
)

// fault is an active fault that has taken effect.
type fault struct {
	kind, target, peer string
	disruption         disruption
	on                 []*record
	began              int64
	workedAt           int64 // Time when the affected process or link first did work that the fault should prevent; 0 if never.
}

// faultLog tracks the faults that took effect.
type faultLog struct {
	byRef  map[int][]*fault // Active faults by number in the plan. An empty list means the fault has ended.
	active int

	contradicted []int // Numbers of the ended faults whose targets kept working when they should have been stopped.

	kinds         []faultKind // Statistics for each fault kind, in plan order.
	effective     int64       // faults that took effect
	lastEffective int64
}

type faultKind struct {
	name      string
	effective int64
	active    int
	lastEnded int64 // End time of the latest fault of this kind, plus 1; 0 if none.
	acked     int64 // Number of messages acked before the latest fault of this kind started.
}

func newFaultLog(kinds []string) faultLog {
	l := faultLog{byRef: make(map[int][]*fault)}
	for _, name := range kinds {
		l.kinds = append(l.kinds, faultKind{name: name})
	}
	return l
}

// kind returns the statistics of a fault kind. For a kind that is not in the plan, it
// returns a throwaway value.
func (l *faultLog) kind(name string) *faultKind {
	for i := range l.kinds {
		if l.kinds[i].name == name {
			return &l.kinds[i]
		}
	}
	return &faultKind{}
}

// activeSince reports whether a fault of this kind was active between since and now.
func (k *faultKind) activeSince(since int64) bool { return k.active > 0 || k.lastEnded > since }

// fault records that a fault took effect or ended.
func (c *Checker) fault(e *history.Event) error {
	c.calls.observeFault(e)
	list, had := c.faults.byRef[e.Ref]
	switch {
	case e.What == "" || e.Target == "":
		return fmt.Errorf("a fault event must have a kind and a target")
	case faults.IsOperation(faults.Kind(e.What)):
		return c.operation(e)
	case e.Edge == history.EdgeEnded:
		c.faults.byRef[e.Ref] = nil
		if allContradicted(list, c.now) {
			c.faults.contradicted = append(c.faults.contradicted, e.Ref)
		}
		for _, f := range list {
			c.endFault(f)
		}
		if len(list) > 0 {
			c.faultsChanged()
		}
		return nil
	case e.Edge != history.EdgeEffective:
		return fmt.Errorf("a fault event's edge must be effective or ended, not %q", e.Edge)
	case had && len(list) == 0:
		return fmt.Errorf("fault %d has already ended", e.Ref)
	}
	for _, f := range list {
		if f.target == e.Target && f.peer == e.Peer {
			return fmt.Errorf("fault %d is already active on %s", e.Ref, e.Target)
		}
	}
	f := &fault{kind: e.What, target: e.Target, peer: e.Peer, disruption: disruptionOf(e.What), began: e.T}
	f.on = c.affectedRecords(f)
	c.faults.byRef[e.Ref] = append(list, f)
	c.beginFault(f)
	return nil
}

// affectedRecords returns the disruption records of the processes and links that f affects.
// A fault on a process also affects its links, except for a producer. A fault between two
// brokers affects both.
func (c *Checker) affectedRecords(f *fault) []*record {
	target, peer := f.target, f.peer
	if c.isClient(peer) {
		target, peer = peer, target
	}
	p, by := c.producerByName[target], c.consumerByName[target]
	switch {
	case faults.Kind(f.kind) == faults.Command: // The user's program may affect any broker.
		return []*record{&c.anywhere, c.disruptions.of(anyBroker)}
	case c.isClient(target) && c.isClient(peer): // Clients do not communicate with each other.
		return nil
	case by != nil && peer != "":
		return []*record{&c.anywhere, by.links.of(c.brokers.of(peer))}
	case by != nil:
		return []*record{&c.anywhere, &by.record}
	case p != nil:
		return []*record{&p.record}
	case peer != "":
		return []*record{&c.anywhere, c.disruptions.of(c.brokers.of(target)), c.disruptions.of(c.brokers.of(peer))}
	}
	return []*record{&c.anywhere, c.disruptions.of(c.brokers.of(target))}
}

func (r *run) isClient(name string) bool {
	return r.producerByName[name] != nil || r.consumerByName[name] != nil
}

func (c *Checker) beginFault(f *fault) {
	l := &c.faults
	l.active++
	l.effective++
	l.lastEffective = f.began
	kind := l.kind(f.kind)
	kind.effective++
	kind.active++
	kind.acked = c.loss.acked
	for _, r := range f.on {
		r.begin(f.disruption)
		if f.silences() && (f.peer == "" || c.isClient(f.target) || c.isClient(f.peer)) { // Two brokers that cannot reach each other may still serve clients.
			r.silent = f
		}
	}
	c.claims.faulted(f.kind, c.producerByName[f.target], c.consumerByName[f.target])
	if f.disruption == lost {
		c.refusals.reset(f)
	}
	c.quiet.cancel()
	c.producing.availableSince = 0
	c.faultsChanged()
	if by := c.consumerByName[f.target]; by != nil && faults.Kind(f.kind) == faults.PowerLoss {
		c.recordInstant(&by.record, networkFault) // After a power loss, the broker sees no connection close.
	}
	if c.isClient(f.target) || f.disruption != gone {
		return
	}
	broker := c.brokers.of(f.target)
	c.finality.wentDown(broker)
	c.recoveries.recordDown(broker, f.target)
	if spec, _ := faults.Find(faults.Kind(f.kind)); spec.Class == faults.OfMedia {
		c.recordInstant(c.disruptions.of(broker), dataDamaged) // A wipe also destroys stored data.
	}
}

func (c *Checker) endFault(f *fault) {
	l, noEffect := &c.faults, f.contradicted(c.now)
	l.active--
	for _, r := range f.on {
		r.end(f.disruption, c.now, noEffect)
		if f.disruption == networkFault && !noEffect { // TCP backoff can prolong the outage by about its own length.
			r.extendUntil(networkFault, c.now+c.now-f.began)
		}
		if r.silent == f {
			r.silent = nil
		}
	}
	kind := l.kind(f.kind)
	kind.active--
	kind.lastEnded = c.now + 1
	if noEffect {
		kind.effective--
	}
	if f.disruption == gone && !c.isClient(f.target) {
		c.recoveries.started(c.brokers.of(f.target), noEffect)
	}
}

// mustBeAvailable reports whether the target must be available: it promises availability, and the
// only active faults stop a minority of the brokers.
func (c *Checker) mustBeAvailable() bool {
	//det:orderfree any other kind of fault gives the same result
	for _, list := range c.faults.byRef {
		for _, f := range list {
			if f.peer != "" || c.isClient(f.target) || !f.silences() && faults.Kind(f.kind) != faults.DiskStuck {
				return false
			}
		}
	}
	idle := 0
	for broker := 1; broker <= len(c.brokers); broker++ {
		if r := c.disruptions.of(broker); r.active != (record{}).active || r.since(c.origin, dataDamaged) || c.recoveries.isDown(broker) {
			idle++
		}
	}
	return c.cfg.Available && !c.calls.suspendsAvailability() && 2*idle < c.clusterSize()
}

// silences reports whether the fault should stop all traffic from its process or link.
func (f *fault) silences() bool {
	switch faults.Kind(f.kind) {
	case faults.Pause, faults.Cut, faults.Silence:
		return true
	}
	return f.disruption == gone
}

// recordRestart records that a process was restarted, which proves that a graceful stop
// worked. It clears any suspicion raised by work that the process did while shutting down.
func (r *record) recordRestart() {
	if f := r.silent; f != nil && faults.Kind(f.kind) == faults.Stop {
		f.workedAt, r.silent = 0, nil
	}
}

// recordActivity records that the given processes and links handled a message sent at t. If
// a fault should have been blocking one of them, it notes when that fault was first seen to
// fail. A fault gets a grace period (noticeLag) to take hold.
func (r *run) recordActivity(t int64, on ...*record) {
	for _, x := range on {
		if f := x.silent; f != nil && f.workedAt == 0 && t >= f.began+noticeLag {
			f.workedAt = r.now
		}
	}
}

// contradicted reports whether a process or link kept working although the fault should
// have stopped it. Very recent work is ignored, because the end of a fault is recorded
// late.
func (f *fault) contradicted(now int64) bool { return f.workedAt > 0 && f.workedAt+noticeLag <= now }

// kindsWithoutEffect returns a message for each fault kind in the plan that never took effect.
func (l *faultLog) kindsWithoutEffect(now int64) []string {
	noEffect := make(map[string]int64)
	//det:orderfree the faults are only counted
	for _, list := range l.byRef {
		for _, f := range list {
			if f.contradicted(now) {
				noEffect[f.kind]++
			}
		}
	}
	var names []string
	for i := range l.kinds {
		if l.kinds[i].effective == noEffect[l.kinds[i].name] {
			names = append(names, "no "+l.kinds[i].name+" fault took effect")
		}
	}
	return names
}
