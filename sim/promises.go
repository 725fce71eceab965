package sim

import (
	"slices"

	"pestle/broker/step"
	"pestle/faults"
	"pestle/sim/internal/promise"
	"pestle/sim/invariant"
	"pestle/systems/target"
)

// auditEvery is how often each broker's channels are checked for overdue messages.
const auditEvery = 250 * millisecond

// promises connects the brokers to the checks of what they have promised.
type promises struct {
	tracker   *promise.Tracker
	witnesses map[uint64]*witness // of the latest incarnation of each broker, by node ID

	updatedAt    int64 // when the tracker's allowances for faults were last updated
	wallSeen     bool  // the next two fields are set
	slowest      int64 // lowest reading of any wall clock, minus the true time
	fastest      int64 // highest reading of any wall clock, minus the true time
	wasDisturbed bool  // a fault that can delay a group's clock was active at updatedAt
}

// addSkew raises the tracker's allowance for wrong clocks. The limit prevents an overflow when
// clocks skip years.
func (p *promises) addSkew(ns int64) {
	const most = 1 << 60
	p.tracker.Skew = min(most, p.tracker.Skew+min(most, ns))
}

// witness observes one incarnation of a broker. It implements promise.Node.
type witness struct {
	*broker
	observer  *promise.Observer
	monoLead  int64 // the last reading of the broker's monotonic clock, minus the true time
	nextAudit int64
	breach    *invariant.Breach // first broken promise; reported when the step is over
}

// watchPromises attaches the promise checks to a broker that has just recovered.
func (b *broker) watchPromises(now int64) {
	p := &b.world.promises
	if p.tracker == nil {
		p.tracker, p.witnesses = promise.New(b.tuning.thresholds.MaxProducers), map[uint64]*witness{}
	}
	w := &witness{broker: b, monoLead: b.clock.Mono(now) - now}
	w.observer = p.tracker.Watch(w, b.core.Shared)
	w.readClocks(now)
	p.addSkew(p.fastest - p.slowest) // only a restart makes a broker trust its wall clock
	p.witnesses[b.number], b.core.Witness = w, w.observe
}

func (w *witness) observe(f step.Fact) {
	if w.breach == nil {
		w.readClocks(w.now())
		w.breach = w.observer.Observe(w.now(), &f)
	}
}

// readClocks updates the tracker's allowances for clock faults and for delayed entries.
func (w *witness) readClocks(now int64) {
	p := &w.world.promises
	mono, wall := w.clock.Mono(now)-now, w.clock.Wall(now)-now
	p.addSkew(max(mono-w.monoLead, w.monoLead-mono))
	w.monoLead = mono
	if !p.wallSeen {
		p.wallSeen, p.slowest, p.fastest = true, wall, wall
	}
	p.slowest, p.fastest = min(p.slowest, wall), max(p.fastest, wall)
	isReset := w.epilogue != nil && now < w.epilogue.resetEnds
	disturbed := len(w.active) > 0 || isReset || // a broker alone accounts for its downtime exactly
		len(w.brokers) > 1 && slices.ContainsFunc(w.brokers, func(b *broker) bool { return !b.ready && b.inCluster() })
	if disturbed || p.wasDisturbed {
		p.tracker.Delay += now - p.updatedAt
	}
	p.updatedAt, p.wasDisturbed = now, disturbed
}

// checkPromises reports a promise that the broker broke in its last step. A cluster
// that does not sync its journal promises nothing.
func (b *broker) checkPromises(now int64) {
	if b.watch.over() {
		return
	}
	if b.core.Witness == nil {
		if b.plan.Target.Durability == "memory" || b.plan.Target.Disk == target.DiskLying {
			return
		}
		b.watchPromises(now)
	}
	w := b.world.promises.witnesses[b.number]
	w.readClocks(now)
	if w.breach == nil && now >= w.nextAudit && b.core.TakesPart() {
		w.nextAudit = now + auditEvery
		b.world.promises.tracker.Overloaded = b.epilogue != nil && b.epilogue.loaded
		w.breach = w.observer.Audit(!b.isFlooded() && !b.disk.IsLimited() && !slices.ContainsFunc(b.active, func(f faults.Fault) bool {
			spec, _ := faults.Find(f.Kind)
			return f.Target == b.name && spec.Class != faults.OfNetwork && spec.Class != faults.OfClock
		}))
	}
	b.reportViolation(now, w.breach)
}

func (w *witness) Position(group uint32) step.Fact {
	if group >= groupsOf(w.core) {
		return step.Fact{}
	}
	return w.core.Position(group)
}

func (w *witness) ReadyClients(list []string, partition, channel uint32, limit int) []string {
	return w.core.ReadyClients(list, partition, channel, limit)
}

func (w *witness) Intact() bool { return !w.mediaFaulted }

func (w *witness) Stopping() bool { return w.core.Stopping != step.Serving }
