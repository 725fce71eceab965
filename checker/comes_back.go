package checker

import (
	"fmt"
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/finding"
)

// ComesBack is the name (slug) of the property comes-back.
const ComesBack = "comes-back"

const (
	causeBrokerAbsent   = "broker-absent"
	causeBrokerCrashed  = "broker-crashed"
	causeBrokerExited   = "broker-exited"
	causeBrokerNotReady = "broker-not-ready"

	causeBrokerDoesNotStart = "broker-does-not-start"
	causeBrokerRefusesWork  = "broker-refuses-work"
)

func declareComesBack() declaration {
	return declaration{
		Entry: Entry{
			Slug: ComesBack, Class: Liveness,
			Statement:  "a broker does not crash or exit on its own, and is ready within the recovery bound after a restart",
			Needs:      "a fault must stop a broker, and that broker must become ready again",
			Exemptions: "a crash is never allowed, and damaged data does not justify a hang; a broker may exit gracefully or refuse to serve after damage to stored data, or after a disk fault until its first start on the healed disk; its bound starts anew if another fault hits it during the restart",
		},
		causes: []Cause{
			{ComesBack, causeBrokerAbsent, "ad84611b", nil, "a broker did not become ready or did not join its cluster"},
			{ComesBack, causeBrokerCrashed, "50feb84d", nil, "a broker crashed"},
			{ComesBack, causeBrokerExited, "c3d60e50", nil, "a broker exited unexpectedly"},
			{ComesBack, causeBrokerNotReady, "9e8a62b5", nil, "restarted broker not ready within the recovery bound"},
			{ComesBack, causeBrokerDoesNotStart, "6dd5e84d", nil, "a broker did not start again"},
			{ComesBack, causeBrokerRefusesWork, "49dde10b", nil, "a restarted broker did no work"},
		},
		counters: []Counter{
			{ComesBack, "brokers-recovered", "broker recoveries after a fault", "broker recovery after a fault"},
		},
	}
}

// comesBack checks that a broker runs until a fault stops it, and recovers when it is
// restarted.
//
// A crash is never justified. A graceful exit, or a failure to become ready or to join, is
// justified only by a disk fault or possible loss of stored data. A broker restarted after
// a fault must be ready within the recovery bound. If another disruption affects it meanwhile,
// the bound starts anew when that ends.
//
// A disk fault justifies nothing in a process that started after it. A start that met failing
// writes or syncs has no deadline, because the broker may need one restart on the healed disk.
type comesBack struct {
	run *run
	findings
	loading      loading
	brokers      []brokerRecovery // Recovery state, by broker number.
	restartedAt  []int64          // Time of the latest restart, by broker number; 0 if there was none.
	recordsReady bool             // Whether this history has events for brokers becoming ready.
	ready        int64            // Number of times a broker became ready after going down.
}

// brokerRecovery is the state of a broker that went down and is not yet known to be ready.
type brokerRecovery struct {
	name     string
	down     bool                         // Whether the broker went down.
	since    int64                        // Time of the restart; 0 if not restarted yet.
	starting *excuse                      // The workload's excuse while the broker starts.
	joining  *excuse                      // The broker's excuse until it is ready.
	overdue  func(until string) Violation // Describes a deadline that passed before a later disruption; nil if none did.
}

// of returns the state of a broker.
func (p *comesBack) of(broker int) *brokerRecovery {
	p.brokers = grown(p.brokers, broker)
	return &p.brokers[broker]
}

// reset forgets a broker's recovery. It reports the deadline that the broker had missed, if
// any, with a clause that says what came of it.
func (p *comesBack) reset(broker int, outcome string) {
	b := p.of(broker)
	b.joining.end(p.run.now)
	b.starting.end(p.run.now)
	if b.overdue != nil {
		p.add(b.overdue(outcome))
	}
	*b = brokerRecovery{}
}

// recordDown records that a broker went down.
func (p *comesBack) recordDown(broker int, name string) {
	p.loading.endFlood()
	p.reset(broker, "was still not ready at "+p.run.at(p.run.now))
	p.brokers[broker] = brokerRecovery{name: strings.Clone(name), down: true}
}

// started records that a broker was restarted. It is called again shortly afterwards, when
// the fault that stopped the broker ends. noEffect means that the broker never went down.
func (p *comesBack) started(broker int, noEffect bool) {
	if b := p.of(broker); noEffect {
		p.reset(broker, "was still not ready at "+p.run.at(p.run.now))
	} else if b.down {
		b.since = p.run.now
	}
}

// restarted handles the harness's note of a restart. Until the broker is ready, a slow first
// start explains why the workload does not recover.
func (p *comesBack) restarted(broker int) {
	p.restartedAt = grown(p.restartedAt, broker)
	p.restartedAt[broker] = p.run.now
	p.started(broker, false)
	p.loading.restarted()
	if b := p.of(broker); b.down && p.recordsReady && !b.joining.isOpen() {
		b.joining = p.run.onBrokers.of(broker).open(rejoining, p.run.now)
	}
	if b := p.of(broker); b.down && p.run.boot > 0 && !b.starting.isOpen() {
		b.starting = p.run.onWorkload.open(slowStart, p.run.now)
	}
}

// delivered handles a broker's delivery of a message that was first sent at the given time. A
// restarted broker that delivers a new message has started, whether or not it is noted as ready.
func (p *comesBack) delivered(broker int, sent int64) {
	p.loading.delivered(sent)
	if b := p.of(broker); b.starting.isOpen() && sent > b.since {
		b.starting.end(p.run.now)
		p.run.allowSlowRecovery()
	}
}

// diskFaultsMet returns the disk faults that the latest process of a broker has met.
func (p *comesBack) diskFaultsMet(broker int) excuseCause {
	p.restartedAt = grown(p.restartedAt, broker)
	return p.run.onBrokers.since(broker, p.restartedAt[broker]+1, badDisk)
}

// mayBeStarting returns the excuse of a request that was sent while a restarted broker was not ready
// yet, and still within its deadline.
func (p *comesBack) mayBeStarting(sent int64) excuseCause {
	for broker := range p.brokers {
		if !p.awaited(&p.brokers[broker]) || p.run.boot == 0 {
			continue
		}
		if d, _, _ := p.deadline(broker); !p.run.passed(d, sent) {
			return slowStart
		}
	}
	return 0
}

// limitStarts ends the workload's excuse for the restarts that have taken too long.
func (p *comesBack) limitStarts() {
	p.loading.limit()
	for i := range p.brokers {
		if x := p.brokers[i].starting; x.isOpen() && p.run.now > x.from+finding.RestartAllowance(p.run.boot) {
			x.end(x.from + finding.RestartAllowance(p.run.boot))
		}
	}
}

// recordReady records that a broker is ready.
func (p *comesBack) recordReady(broker int) {
	p.recordsReady = true
	b, outcome := p.of(broker), "did not become ready until "+p.run.at(p.run.now)
	if b.down {
		p.ready++
		p.run.allowSlowRecovery()
	}
	if p.awaited(b) && b.overdue == nil {
		d, by, suspended := p.deadline(broker)
		late := p.late(*b)
		if !suspended && p.run.now > d.plain() {
			p.run.metAt(&p.findings, d, p.run.now, func(due int64) Violation { return late(due, outcome) })
		} else if p.run.now > b.since+p.run.cfg.Recovery {
			p.extend(by, p.run.now-b.since-p.run.cfg.Recovery)
		}
	}
	p.reset(broker, outcome)
}

// isDown reports whether a broker went down and is not ready again.
func (p *comesBack) isDown(broker int) bool {
	return broker < len(p.brokers) && p.brokers[broker].down
}

// halfDown reports whether at least half of the brokers went down and are not ready again.
func (p *comesBack) halfDown() bool {
	away := 0
	for _, b := range p.brokers {
		if b.down {
			away++
		}
	}
	return away > 0 && 2*away >= p.run.clusterSize()
}

// awaited reports whether a broker was restarted and has a deadline to be ready.
func (p *comesBack) awaited(b *brokerRecovery) bool {
	return p.recordsReady && p.run.cfg.Recovery > 0 && b.since > 0
}

// deadline returns the deadline for a restarted broker to be ready, the disruptions that have
// postponed it, and whether one of them still lasts. If the system does not promise
// availability (Config.Available), a broker may wait for its peers, so their disruptions count
// too, except for a wall clock that was set.
func (p *comesBack) deadline(broker int) (d deadline, by excuseCause, suspended bool) {
	const of = anyDisruption &^ machineStall
	since, all, ofPeers := p.brokers[broker].since, &p.run.onBrokers.any, (of &^ clockJump).when(!p.run.cfg.Available)
	damaged := p.run.onBrokers.since(broker, since, damagedBroker) | p.diskFaultsMet(broker)&diskError
	from := max(since, p.run.onBrokers.lastEnd(broker, of), all.lastEnd(ofPeers))
	d = deadline{from: from, allowed: p.run.cfg.Recovery, slack: p.allowance(), on: p.neededForStart(broker), stalls: &p.run.stalls.ofStarts}
	by = p.run.onBrokers.since(broker, since+1, of) | all.since(since+1, ofPeers) | damaged
	return d, by, p.run.onBrokers.active(broker, of)|all.active(ofPeers)|damaged != 0
}

// allowance returns how much longer than the recovery bound a restarted broker may take to be ready.
func (p *comesBack) allowance() int64 {
	return finding.RestartAllowance(p.run.boot) + p.loading.allowance
}

// neededForStart returns the brokers whose wait for a CPU delays a restart. A replica is not ready until
// its peers have taken it back.
func (p *comesBack) neededForStart(broker int) *scope {
	if cluster := p.run.cfg.Hazards; cluster.Nodes > 1 && !cluster.Independent {
		return &p.run.onBrokers.any
	}
	return p.run.onBrokers.of(broker)
}

// noteOverdue remembers the deadlines that have passed. Call it before a new disruption is
// recorded, which must not excuse them.
func (p *comesBack) noteOverdue() {
	for broker := range p.brokers {
		if b := &p.brokers[broker]; p.awaited(b) && b.overdue == nil {
			if d, _, suspended := p.deadline(broker); !suspended && p.run.provesMiss(d, p.run.now-starvationLag) {
				late := p.late(*b)
				due, _ := p.run.due(d)
				b.overdue = func(outcome string) Violation { return late(due, outcome) }
			}
		}
	}
}

// Overdue reports whether the events so far prove that a restarted broker has missed its
// deadline to be ready, and is still not ready. A harness can then limit its wait for it.
func (c *Checker) Overdue(broker string) bool {
	c.recoveries.noteOverdue()
	return slices.ContainsFunc(c.recoveries.brokers, func(b brokerRecovery) bool { return b.name == broker && b.overdue != nil })
}

// Broken reports whether the events so far prove that a broker did not come back, or that an
// administrative call failed. A harness can then stop waiting for further operations.
func (c *Checker) Broken() bool {
	return slices.ContainsFunc(c.recoveries.list, func(v Violation) bool { return v.Code == causeBrokerAbsent }) || c.calls.total > 0
}

// late returns the description of a broker's missed deadline.
func (p *comesBack) late(b brokerRecovery) func(due int64, outcome string) Violation {
	return func(due int64, outcome string) Violation {
		return Violation{
			T:      due,
			Code:   causeBrokerNotReady,
			Detail: fmt.Sprintf("%s was restarted at %s and had to be ready by %s, but %s", b.name, p.run.at(b.since), p.run.at(due), outcome),
		}
	}
}

// shortestWait is the least time that the harness waits for a broker before it records it as
// absent, in ns.
const shortestWait = 20_000_000_000

// failed checks an event that reports an unexpected exit, crash or absence of a broker.
func (p *comesBack) failed(broker int, e *history.Event) {
	code, what, of := causeBrokerExited, "exited", badDisk|damagedBroker
	switch e.What {
	case history.NoteCrashed:
		code, what, of = causeBrokerCrashed, "crashed", 0
	case history.NoteAbsent:
		code, what, of = causeBrokerAbsent, "was absent", anyDisruption&^(gone|lost)|damagedBroker
	}
	b := p.of(broker)
	if p.hangs(b, e) {
		what, of = "had neither exited nor answered", of&^damagedBroker
	}
	of &^= badDisk &^ p.diskFaultsMet(broker)
	if by := p.run.onBrokers.since(broker, e.T-failoverLag, of) | p.hinderedStart(broker, e); by != 0 {
		p.excuse(by.when(!b.down || e.What == history.NoteAbsent)) // A broker that fails to start again and again is down only once.
		return
	}
	v := Violation{
		T: e.T, Code: code,
		Detail: fmt.Sprintf("%s %s at %s, which no fault justifies: %s", e.Target, what, p.run.at(e.T), e.Text),
	}
	if b.since > 0 {
		v.Detail = fmt.Sprintf("%s %s at %s, after its restart at %s: %s", e.Target, what, p.run.at(e.T), p.run.at(b.since), e.Text)
	}
	if e.What == history.NoteExited && !p.run.cfg.Exact {
		p.run.suspect(&p.findings, noticeLag, v, func() excuseCause { return p.run.recordedLate(p.run.onBrokers.of(broker), v.T, diskError|dataDamaged) })
		return
	}
	if e.What != history.NoteAbsent {
		p.add(v)
		return
	}
	// A broker that runs but does not catch up, join or respond may be waiting for any other.
	d := p.run.timeout(max(p.run.origin, e.T-shortestWait), &p.run.onBrokers.any)
	if b.since > 0 {
		d = p.run.timeout(b.since, p.neededForStart(broker))
		if p.run.cfg.Recovery > 0 {
			d.allowed = min(d.allowed, p.run.cfg.Recovery+p.allowance())
		}
	}
	if b.overdue != nil { // This violation reports the same absence, which was proven at the deadline.
		v.T, b.overdue = b.overdue("").T, nil
		p.add(v)
		return
	}
	p.run.unmet(&p.findings, d, always(v), p.run.excuseWithDoubt)
}

// hangs reports whether the harness gives up a restarted broker that has neither exited nor
// responded. Damaged data is no reason for that. If too many others are down, the broker may only be
// waiting for them.
func (p *comesBack) hangs(b *brokerRecovery, e *history.Event) bool {
	waits := p.halfDown() && slices.ContainsFunc(p.brokers, func(o brokerRecovery) bool { return o.down && o.name != b.name })
	return e.What == history.NoteAbsent && b.since > 0 && !waits && !strings.HasPrefix(e.Text, history.AbsentButResponds) && p.run.onBrokers.active(p.run.brokers.of(b.name), damagedBroker) != 0
}

// hinderedStart returns the disk or network faults during an attempt to start a broker, which
// the event e ends. A system that promises availability may then only exit because of its disk.
func (p *comesBack) hinderedStart(broker int, e *history.Event) excuseCause {
	since, own := p.of(broker).since, p.run.onBrokers.of(broker)
	if since == 0 || e.What == history.NoteAbsent {
		return 0
	}
	onDisk := p.diskFaultsMet(broker)
	if p.run.cfg.Available {
		return onDisk.when(e.What == history.NoteExited) & diskError
	}
	return onDisk | own.since(e.T-failoverLag, networkFault)
}

func (p *comesBack) result() rawResult {
	j := rawResult{findings: p.run.conclude(&p.findings), exposure: counts{"brokers-recovered": p.ready},
		bounds: Bounds{boundRecovery: p.run.cfg.Recovery, boundSlowStart: finding.RestartAllowance(p.run.boot), boundLoading: p.loading.allowance}}
	j.checked = p.ready + int64(len(p.run.brokers)) // Every broker also had to keep running.
	outcome := "was still not ready at " + p.run.at(p.run.now)
	for broker, b := range p.brokers {
		if !p.awaited(&b) {
			continue
		}
		switch d, by, suspended := p.deadline(broker); {
		case b.overdue != nil:
			j.findings.add(b.overdue(outcome))
		case suspended || p.run.now <= d.plain():
			j.findings.excuse(by.when(p.run.now > b.since+p.run.cfg.Recovery))
		default:
			p.run.judgeUnmet(&j.findings, d, p.run.now, func(due int64) Violation { return p.late(b)(due, outcome) }, p.run.excuseWithDoubt)
		}
	}
	if p.ready == 0 {
		j.missing = append(j.missing, "recovery could not be checked, because no broker was stopped by a fault and then became ready again")
	}
	return j
}
