package checker

import (
	"fmt"

	"pestle/faults"
	"pestle/history"
)

// fault is one that changed something, and has not ended.
type fault struct {
	kind, target, peer string
	trouble            trouble
	on                 []*record
	began              int64
	served             int64 // when its target first did what it cannot have done; 0: never
}

// faultLog knows the faults that had an effect.
type faultLog struct {
	byRef  map[int][]*fault // by number in the plan; an empty list has ended
	active int

	contradicted []int // numbers of the faults that have ended and were contradicted

	kinds         []faultKind // those of the plan, in its order
	effective     int64       // faults that took effect
	lastEffective int64
}

type faultKind struct {
	name      string
	effective int64
	active    int
	lastEnded int64 // plus 1; 0: none has
	acked     int64 // messages, before the last one began
}

func newFaultLog(kinds []string) faultLog {
	l := faultLog{byRef: make(map[int][]*fault)}
	for _, name := range kinds {
		l.kinds = append(l.kinds, faultKind{name: name})
	}
	return l
}

// kind returns what is known of a kind; of one that is not in the plan nothing is
// kept.
func (l *faultLog) kind(name string) *faultKind {
	for i := range l.kinds {
		if l.kinds[i].name == name {
			return &l.kinds[i]
		}
	}
	return &faultKind{}
}

// touched reports that a fault of the kind was active at some time from since
// to now.
func (k *faultKind) touched(since int64) bool { return k.active > 0 || k.lastEnded > since }

// fault notes that a fault changed something, or that it ended.
func (c *Checker) fault(e *history.Event) error {
	list, had := c.faults.byRef[e.Ref]
	switch {
	case e.What == "" || e.Target == "":
		return fmt.Errorf("a fault needs a kind and a target")
	case e.Edge == history.EdgeEnded:
		c.faults.byRef[e.Ref] = nil
		if allContradicted(list, c.now) {
			c.faults.contradicted = append(c.faults.contradicted, e.Ref)
		}
		for _, f := range list {
			c.endFault(f)
		}
		if len(list) > 0 {
			c.calmed()
		}
		return nil
	case e.Edge != history.EdgeEffective:
		return fmt.Errorf("there is no edge %q of a fault", e.Edge)
	case had && len(list) == 0:
		return fmt.Errorf("fault %d has ended before", e.Ref)
	}
	for _, f := range list {
		if f.target == e.Target && f.peer == e.Peer {
			return fmt.Errorf("fault %d on %s took effect before and has not ended", e.Ref, e.Target)
		}
	}
	f := &fault{kind: e.What, target: e.Target, peer: e.Peer, trouble: troubleOf(e.What), began: e.T}
	f.on = c.touchedBy(f)
	c.faults.byRef[e.Ref] = append(list, f)
	c.beginFault(f)
	return nil
}

// touchedBy returns the records of what a fault is on: a link between a client
// and a broker, or a process with all its links. A link between brokers is a
// matter of both. What befalls a producer concerns nobody else.
func (c *Checker) touchedBy(f *fault) []*record {
	target, peer := f.target, f.peer
	if c.isClient(peer) {
		target, peer = peer, target
	}
	p, by := c.producerByName[target], c.consumerByName[target]
	switch {
	case c.isClient(target) && c.isClient(peer): // clients tell each other nothing
		return nil
	case by != nil && peer != "":
		return []*record{&c.anywhere, by.links.of(c.brokers.of(peer))}
	case by != nil:
		return []*record{&c.anywhere, &by.record}
	case p != nil:
		return []*record{&p.record}
	case peer != "":
		return []*record{&c.anywhere, c.troubles.of(c.brokers.of(target)), c.troubles.of(c.brokers.of(peer))}
	}
	return []*record{&c.anywhere, c.troubles.of(c.brokers.of(target))}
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
		r.begin(f.trouble)
		if f.silences() {
			r.silent = f
		}
	}
	c.claims.faulted(f.kind, c.producerByName[f.target], c.consumerByName[f.target])
	if f.trouble == lost {
		c.refusing.reset(f)
	}
	c.quiet.spoil()
	c.producing.calm = 0
	c.calmed()
	if by := c.consumerByName[f.target]; by != nil && faults.Kind(f.kind) == faults.PowerLoss {
		c.met(&by.record, severed) // nobody is told of it
	}
	if c.isClient(f.target) || f.trouble != gone {
		return
	}
	broker := c.brokers.of(f.target)
	c.finality.wentDown(broker)
	c.back.left(broker, f.target)
	if spec, _ := faults.Find(faults.Kind(f.kind)); spec.Class == faults.OfMedia {
		c.met(c.troubles.of(broker), harmed) // a wiped one, too
	}
}

func (c *Checker) endFault(f *fault) {
	l, void := &c.faults, f.contradicted(c.now)
	l.active--
	for _, r := range f.on {
		r.end(f.trouble, c.now, void)
		if f.trouble == severed && !void { // TCP pauses for about as long as it has tried in vain
			r.lasts(severed, c.now+c.now-f.began)
		}
		if r.silent == f {
			r.silent = nil
		}
	}
	kind := l.kind(f.kind)
	kind.active--
	kind.lastEnded = c.now + 1
	if void {
		kind.effective--
	}
	if f.trouble == gone && !c.isClient(f.target) {
		c.back.started(c.brokers.of(f.target), void)
	}
}

// mostWork reports that all that is wrong is that a minority of the brokers does
// nothing.
func (c *Checker) mostWork() bool {
	//det:orderfree any that is more is enough
	for _, list := range c.faults.byRef {
		for _, f := range list {
			if f.peer != "" || c.isClient(f.target) || !f.silences() && faults.Kind(f.kind) != faults.DiskStuck {
				return false
			}
		}
	}
	idle := 0
	for broker := 1; broker <= len(c.brokers); broker++ {
		if r := c.troubles.of(broker); r.active != (record{}).active || r.since(c.origin, harmed) || c.back.misses(broker) {
			idle++
		}
	}
	return c.cfg.Available && 2*idle < len(c.brokers)
}

// silences reports that nothing comes from where the fault is.
func (f *fault) silences() bool {
	switch faults.Kind(f.kind) {
	case faults.Pause, faults.Cut, faults.Silence:
		return true
	}
	return f.trouble == gone
}

// ended notes that a process is started again: it was gone. One that was told to
// stop may have finished what it did, and handed over what it led, until then.
func (r *record) ended() {
	if f := r.silent; f != nil && faults.Kind(f.kind) == faults.Stop {
		f.served, r.silent = 0, nil
	}
}

// worked notes that something was done, or passed, with what was sent at t. What
// was silent since long before that was not.
func (r *run) worked(t int64, on ...*record) {
	for _, x := range on {
		if f := x.silent; f != nil && f.served == 0 && t >= f.began+noticeLag {
			f.served = r.now
		}
	}
}

// contradicted reports that its target went on working all the same. What that
// did just before the end may have come when it was already over.
func (f *fault) contradicted(now int64) bool { return f.served > 0 && f.served+noticeLag <= now }

// changedNothing names the kinds of the plan of which no fault had an effect.
func (l *faultLog) changedNothing(now int64) []string {
	void := make(map[string]int64)
	//det:orderfree they are counted
	for _, list := range l.byRef {
		for _, f := range list {
			if f.contradicted(now) {
				void[f.kind]++
			}
		}
	}
	var names []string
	for i := range l.kinds {
		if l.kinds[i].effective == void[l.kinds[i].name] {
			names = append(names, l.kinds[i].name+" changed nothing")
		}
	}
	return names
}
