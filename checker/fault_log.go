package checker

import (
	"fmt"
	"slices"

	"pestle/faults"
	"pestle/hazards"
	"pestle/history"
	"pestle/history/queue"
	"pestle/internal/gap"
)

// fault is an active fault that has taken effect.
type fault struct {
	kind, target, peer string
	spec               faults.Spec
	cause              excuseCause
	on                 []*scope
	excuses            []*excuse // One for each scope.
	stalls             []*excuse // Those of the known stalls that it has triggered.
	began, ended       int64     // ended is 0 while the fault is active.
	onBroker           bool      // It affects a broker, or a link to one.
	noEffect           bool      // It has ended, and its target had kept working.
	activity

	observed hazards.Fault // What the observers of the hazards see of it.
}

// faultLog tracks the faults that took effect.
type faultLog struct {
	procedures map[int]*excuse  // Operator procedures in progress, by number in the plan.
	byRef      map[int][]*fault // Active faults by number in the plan. An empty list means the fault has ended.
	active     int
	onClients  int // Number of the active faults that affect a client or its link.

	recent    []*fault // The latest faults, oldest first.
	lastEnded int64    // Time when a fault last ended.

	contradicted []int // Numbers of the ended faults whose targets kept working when they should have been stopped.

	kinds         []faultKind // Statistics for each fault kind, in plan order.
	effective     int64       // faults that took effect
	lastEffective int64
}

type faultKind struct {
	name      string
	effective int64
	onBrokers int64 // Number of the effective faults that affected a broker, or a link to one.
	active    int
	lastEnded int64 // End time of the latest fault of this kind, plus 1; 0 if none.
	acked     int64 // Number of messages acked before the latest fault of this kind started.
}

func newFaultLog(kinds []string) faultLog {
	l := faultLog{byRef: make(map[int][]*fault), procedures: make(map[int]*excuse)}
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

func (k *faultKind) addEffective(f *fault, n int64) {
	k.effective += n
	if f.onBroker {
		k.onBrokers += n
	}
}

// activeSince reports whether a fault of this kind was active between since and now.
func (k *faultKind) activeSince(since int64) bool { return k.active > 0 || k.lastEnded > since }

// fault records that a fault took effect or ended.
func (c *Checker) fault(e *history.Event) error {
	list, had := c.run.faults.byRef[e.Ref]
	switch {
	case e.What == "" || e.Target == "":
		return fmt.Errorf("a fault event must have a kind and a target")
	case faults.IsOperation(faults.Kind(e.What)):
		return c.operation(e)
	case e.Edge == history.EdgeEnded:
		c.run.faults.byRef[e.Ref] = nil
		if allContradicted(list, c.run.now) {
			c.run.faults.contradicted = append(c.run.faults.contradicted, e.Ref)
		}
		onBrokers := c.run.faults.active - c.run.faults.onClients
		for _, f := range list {
			c.endFault(f)
			c.survival.faultEnded(f)
			c.hazards.faultEnded(f)
		}
		switch {
		case len(list) == 0:
		case c.run.faults.active-c.run.faults.onClients < onBrokers || c.producing.availableSince == 0:
			c.faultsChanged()
		default: // The end of a client's fault gives the brokers no more time.
			c.openWindow()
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
	spec := faults.Kind(e.What).Spec()
	f := &fault{kind: e.What, target: e.Target, peer: e.Peer, spec: spec, cause: causeOfFault(spec), began: e.T}
	f.on = c.affectedScopes(f)
	f.onBroker = !c.run.isClient(f.target) || f.peer != "" && !c.run.isClient(f.peer)
	c.run.faults.byRef[e.Ref] = append(list, f)
	c.beginFault(f)
	c.hazards.faultBegan(f, e.Text)
	if !c.hazards.hitsClient(f) {
		c.survival.faultBegan(f)
	}
	return nil
}

// causeOfFault returns the cause of the excuse that a fault of the given kind gives.
func causeOfFault(spec faults.Spec) excuseCause {
	switch {
	case spec.Kills():
		return killed
	case spec.Graceful:
		return stopped
	case spec.DelaysDisk:
		return slowDisk
	case spec.Kind == faults.Reset:
		return connectionReset
	case spec.Kind == faults.ClockJump:
		return clockJump
	}
	switch spec.Class {
	case faults.OfNetwork:
		return networkDown
	case faults.OfDisk:
		return diskError
	case faults.OfMedia:
		return dataDamaged
	case faults.OfClock:
		return clockDrift
	}
	return processStalled
}

// affectedScopes returns the scopes of the processes and links that f affects. A fault on a
// process also affects its links. A fault between two brokers affects both.
func (c *Checker) affectedScopes(f *fault) []*scope {
	target, peer := f.target, f.peer
	if c.run.isClient(peer) {
		target, peer = peer, target
	}
	p, by := c.run.producerByName[target], c.run.consumerByName[target]
	switch {
	case faults.Kind(f.kind) == faults.Command: // The user's program may affect any broker.
		return []*scope{c.run.onBrokers.of(anyBroker)}
	case f.mayDisturbBrokers():
		return []*scope{c.run.onBrokers.of(anyBroker)}
	case target == queue.Clients: // Without a peer, the fault affects the links to all brokers.
		return []*scope{c.run.onSideLinks.of(c.run.brokers.of(peer))}
	case c.run.isClient(target) && (c.run.isClient(peer) || p == nil && by == nil): // Clients do not communicate with each other.
		return nil
	case by != nil && peer != "":
		return []*scope{by.links.of(c.run.brokers.of(peer))}
	case by != nil:
		return []*scope{&by.scope}
	case p != nil:
		return []*scope{&p.scope}
	}
	list := []*scope{c.run.onBrokers.of(c.run.brokers.of(target))}
	if peer != "" {
		list = append(list, c.run.onBrokers.of(c.run.brokers.of(peer)))
	}
	if f.cause == networkDown {
		list = append(list, c.run.linkBetween(target, peer))
	}
	return list
}

// mayDisturbBrokers reports whether a fault hits a service that the brokers may need or be reached
// through, such as their controller or a proxy.
func (f *fault) mayDisturbBrokers() bool {
	target, _ := faults.RoleOf(f.target)
	peer, _ := faults.RoleOf(f.peer)
	return (target == faults.Service || peer == faults.Service) && target != faults.Application && peer != faults.Application
}

// isClient reports whether a process is a producer or consumer, even one that is not in the
// plan.
func (r *run) isClient(name string) bool {
	role, known := faults.RoleOf(name)
	return known && role != faults.Broker || name == queue.Clients || r.producerByName[name] != nil || r.consumerByName[name] != nil
}

// keptFaults is the number of recent faults that a violation's description can name.
const keptFaults = 64

func (c *Checker) beginFault(f *fault) {
	onClient := c.run.isClient(f.target) || c.run.isClient(f.peer)
	c.recoveries.noteOverdue()
	c.interruptWindow(f, onClient && !f.mayDisturbBrokers())
	l := &c.run.faults
	l.active++
	l.effective++
	l.lastEffective = f.began
	l.recent = append(l.recent[max(0, len(l.recent)-keptFaults+1):], f)
	kind := l.kind(f.kind)
	kind.addEffective(f, 1)
	kind.active++
	kind.acked = c.loss.acked
	for _, s := range f.on {
		f.excuses = append(f.excuses, s.open(f.cause, c.run.now))
		if f.silences() && (f.peer == "" || onClient) && !f.mayDisturbBrokers() { // Two brokers that cannot reach each other may still serve clients.
			s.silent = f
		}
	}
	c.run.beginStalls(f)
	c.claims.faulted(f.spec, c.run.producerByName[f.target], c.run.consumerByName[f.target])
	if by := c.run.consumerByName[f.target]; by != nil && f.spec.CutsPower {
		by.grant(networkDown, c.run.now, c.run.now) // After a power loss, the broker sees no connection close.
	}
	if by := c.run.consumerByName[f.target]; by != nil && f.spec.Abandons {
		by.abandonment = f
	}
	if onClient {
		l.onClients++
		if f.mayDisturbBrokers() {
			c.producing.availableSince = 0
		}
		return
	}
	c.producing.availableSince = 0
	c.faultsChanged()
	broker := c.run.brokers.of(f.target)
	if f.cause&gone != 0 {
		c.finality.wentDown(broker)
		c.recoveries.recordDown(broker, f.target)
	}
	if f.spec.Loses() {
		c.run.beginDamage(broker)
	}
}

// longestBackoff is the longest time that TCP waits before it retransmits, in ns.
const longestBackoff = 120_000_000_000

// backoff returns how long a network fault that ends now may still delay traffic. TCP can
// prolong an outage by about its own length.
func (f *fault) backoff(now int64) int64 {
	switch faults.Kind(f.kind) {
	case faults.Latency, faults.Duplicate, faults.Reorder: // No packet was dropped.
		return min(now-f.began, failoverLag)
	}
	return min(now-f.began, longestBackoff)
}

func (c *Checker) endFault(f *fault) {
	l, noEffect := &c.run.faults, f.contradicted(c.run.now)
	l.active--
	l.lastEnded, f.ended = c.run.now, c.run.now
	f.noEffect = noEffect
	c.run.prolongStalls(f)
	for i, s := range f.on {
		if noEffect {
			f.excuses[i].withdraw()
		} else {
			f.excuses[i].end(c.run.now)
			if f.cause == networkDown {
				s.grant(tcpBackoff, c.run.now, c.run.now+f.backoff(c.run.now))
			}
		}
		if s.silent == f {
			s.silent = nil
		}
	}
	kind := l.kind(f.kind)
	kind.active--
	kind.lastEnded = c.run.now + 1
	if noEffect {
		kind.addEffective(f, -1)
		l.effective--
	}
	if c.run.isClient(f.target) || c.run.isClient(f.peer) {
		l.onClients--
		return
	}
	broker := c.run.brokers.of(f.target)
	if f.spec.Loses() {
		c.run.endDamage(broker)
	}
	if f.cause&gone != 0 {
		c.recoveries.started(broker, noEffect)
		c.run.restartWithDamage(broker)
	}
}

// mustBeAvailable reports whether the target must be available: it promises availability, and the
// only active faults stop a minority of the brokers.
func (c *Checker) mustBeAvailable() bool {
	//det:orderfree any other kind of fault gives the same result
	for _, list := range c.run.faults.byRef {
		for _, f := range list {
			if f.peer != "" || c.run.isClient(f.target) || !f.silences() && faults.Kind(f.kind) != faults.DiskStuck {
				return false
			}
		}
	}
	idle := 0
	for broker := 1; broker <= len(c.run.brokers); broker++ {
		if c.run.onBrokers.of(broker).active(anyDisruption|damagedBroker) != 0 || c.recoveries.isDown(broker) {
			idle++
		}
	}
	return c.cfg.Available && !c.calls.suspendsAvailability() && 2*idle < c.run.clusterSize()
}

// silences reports whether the fault should stop all traffic from its process or link.
func (f *fault) silences() bool { return f.spec.Silences || f.spec.Ends }

// isVoid reports whether the history shows that the fault's target kept working.
func (f *fault) isVoid(now int64) bool { return f.noEffect || f.ended == 0 && f.contradicted(now) }

// kindsWithoutEffect returns a gap for each fault kind in the plan that never took effect. The kinds
// in the first argument must have taken effect on a broker.
func (l *faultLog) kindsWithoutEffect(onBrokers []string, now int64) (gaps []gap.Gap) {
	for _, kind := range l.kinds {
		//det:orderfree the faults are only counted
		for _, list := range l.byRef {
			for _, f := range list {
				if f.kind == kind.name && f.contradicted(now) {
					kind.addEffective(f, -1)
				}
			}
		}
		reason := "no " + kind.name + " fault took effect"
		switch {
		case kind.effective == 0:
			gaps = append(gaps, gap.New(gap.NoEffect, kind.name, reason))
		case kind.onBrokers == 0 && slices.Contains(onBrokers, kind.name):
			gaps = append(gaps, gap.New(gap.NoEffect, kind.name, reason+" on a broker"))
		}
	}
	return gaps
}
