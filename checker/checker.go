package checker

import (
	"fmt"
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/gap"
	"pestle/services/check"
)

// Checker checks one history. Create it with New.
type Checker struct {
	cfg   Config
	run   *run
	last  history.Event      // Previous event, kept to verify the order of events.
	any   bool               // Whether any event has been observed.
	lines map[string]*uint64 // Last sequence number seen from each process.
	lost  []string           // Descriptions of the events that are missing from the history.
	early earlyConsumes

	acksBeforeChaos int64
	chaos           bool  // Whether the chaos phase, in which faults are injected, has started.
	owedSince       int64 // Time since which the brokers have neither served nor been under a fault.

	corruption       noDataCorruption
	phantoms         noPhantomMessages
	ordering         messageOrdering
	keys             keyOrder
	loss             noDataLoss
	producing        producerProgress
	consuming        consumerProgress
	survival         survival
	guarantee        deliveryGuarantee
	finality         ackFinality
	drain            drain
	flow             flowControl
	notEarly         notEarly
	positions        positionConsistency
	ackOrder         ackPositionOrder
	polling          pollMonotonic
	committing       commitMonotonic
	exclusive        exclusiveDelivery
	isolation        transactionIsolation
	destination      wrongDestination
	punctual         punctual
	attempts         attemptsTruthful
	admin            administration
	refusals         refusals
	memory           boundedMemory
	storage          boundedStorage
	recoveries       comesBack
	invariants       invariants
	side             sideTopics
	directories      directories
	calls            adminCalls
	service          service
	serviceDeadlines serviceDeadlines
	values           lastValue
	topics           eachTopic
	confirmed        confirmedFinish
	claims           claims
	fileFault        fileFault
	hazards          hazardLog
}

// New returns a checker for a run of the plan that cfg describes.
func New(cfg Config) *Checker {
	c := new(Checker)
	c.Restart(cfg)
	return c
}

// Restart forgets all events, and makes the checker one for the plan that cfg describes.
func (c *Checker) Restart(cfg Config) {
	*c = Checker{cfg: cfg, lines: make(map[string]*uint64)}
	c.run = newRun(&c.cfg)
	c.early.byID = make(map[string][]int)
	c.phantoms.early = &c.early
	c.hazards.start(c.run, &c.loss.replicas)
	c.survival = survival{run: c.run, producing: &c.producing, consuming: &c.consuming}
	c.hazards.failover = &c.survival.result
	c.startService()
	c.topics.calls = &c.calls
	c.refusals.recoveries, c.refusals.loss, c.refusals.ids.run = &c.recoveries, &c.loss, c.run
	c.recoveries.loading.run = c.run
	c.finality.slowFinishes = &c.guarantee.slowFinishes
	c.loss = noDataLoss{outages: &c.hazards.outages, drain: &c.drain, recoveries: &c.recoveries, ordering: &c.ordering, during: make([]int64, len(c.run.faults.kinds))}
	c.producing.each = make([]windowSends, len(c.run.producers))
	c.consuming.each = make([]windowStream, len(c.run.streams))
	c.drain = drain{emptied: make([]bool, len(c.run.streams)), left: make([]string, len(c.run.streams)), work: make([]int64, len(c.run.streams))}
	c.drain.stranded.run, c.drain.loss = c.run, &c.loss
	for _, p := range c.properties() {
		*p.shared = c.run
	}
}

// maxLost is the maximum number of gaps in the history that a verdict lists.
const maxLost = 5

// Observe processes the next event. Events of all sources must arrive in the order of
// history.Event.Before.
//
// An error means that the history is impossible: a time or line number decreases, an unsent
// message is acked, or a name is not in the plan. That is a defect of the harness, never of
// the target, and the run has no valid verdict. Missing lines are not an error: the
// remaining events are still checked, but the run cannot pass.
func (c *Checker) Observe(e *history.Event) error {
	err := c.inOrder(e)
	if err == nil {
		err = c.checkEvent(e)
	}
	if err != nil {
		what := strings.Join(strings.Fields(string(e.Ev)+" "+e.What+" "+e.ID), " ")
		return fmt.Errorf("invalid event %d of %s (%s): %w; this is an error in the history, not in the target",
			e.Seq, e.Src, what, err)
	}
	c.survival.observe(e)
	return nil
}

func (c *Checker) inOrder(e *history.Event) error {
	if c.any && !c.last.Before(e) {
		return fmt.Errorf("events are out of order: this one, at time %d, must come after event %d of %s at time %d", e.T, c.last.Seq, c.last.Src, c.last.T)
	}
	last := c.lines[e.Src]
	if last == nil {
		last = new(uint64)
		c.lines[e.Src] = last
	}
	had := *last
	switch {
	case e.Src == "" || e.Seq == 0:
		return fmt.Errorf("an event must have a src, and a seq of at least 1")
	case e.Seq <= had:
		return fmt.Errorf("seq must increase, but this source already had event %d", had)
	case e.Seq > had+1:
		c.run.lostLines += e.Seq - had - 1
		if len(c.lost) < maxLost {
			c.lost = append(c.lost, fmt.Sprintf("%s is missing %s before line %d", e.Src, count(e.Seq-had-1, "line", "lines"), e.Seq))
		}
	}
	if !c.any {
		c.run.origin, c.any = e.T, true
	}
	*last = e.Seq
	c.last.Seq, c.last.T, c.last.Src = e.Seq, e.T, e.Src
	c.run.now = e.T
	return nil
}

func (c *Checker) checkEvent(e *history.Event) error {
	c.run.detectMachineStall(e)
	c.watchService(e)
	c.recoveries.limitStarts()
	c.calls.expireLateCalls()
	c.run.judgeDue()
	c.settle()
	c.drain.stranded.watch()
	if err := c.directories.observe(e); err != nil {
		return err
	}
	if err := c.service.Observe(e); err != nil {
		return err
	}
	if err := c.topics.observe(e); err != nil {
		return err
	}
	switch e.Ev {
	case history.Attempt:
		return c.attempt(e)
	case history.Ack:
		return c.recordOutcome(e, acked)
	case history.Fail:
		return c.recordOutcome(e, failed)
	case history.Unknown:
		return c.recordOutcome(e, unknown)
	case history.Consume:
		return c.consume(e, false)
	case history.Finish, history.Requeue, history.Touch:
		return c.recordResponse(e)
	case history.Phase:
		return c.phase(e)
	case history.Fault:
		return c.fault(e)
	case history.Note:
		if history.IsSideNote(e.What) {
			return c.side.note(c.run, e)
		}
		if err := c.adminNote(e); err != nil {
			return err
		}
		c.hazards.note(e)
		c.drain.stranded.note(e)
		c.refusals.note(e)
		c.run.stalls.note(e)
		c.recoveries.loading.note(e)
		return c.note(e)
	}
	return fmt.Errorf("unknown event type")
}

// Verdict returns the verdict on the events observed so far. It does not modify the
// checker, so more events may follow. Equal histories give equal verdicts.
func (c *Checker) Verdict() Verdict {
	v := Verdict{Claims: c.claims.result(&c.cfg)}
	var anomalies []check.Anomaly
	for _, p := range c.properties() {
		j := p.evaluate()
		j.findings = c.fileFault.blame(j.findings)
		v.Properties = append(v.Properties, newProperty(p.declaration, &c.cfg, j))
		anomalies = append(anomalies, j.anomalies...)
	}
	v.Gaps = slices.Concat(c.run.faults.kindsWithoutEffect(c.cfg.BrokerFaultKinds, c.run.now), c.calls.failedCommands)
	problems := c.runWideProblems(v.Gaps)
	c.addHazards(&v)
	withoutGaps, _ := overall(&c.cfg, v.Properties, v.Claims, problems)
	c.addServiceTable(&v, anomalies, withoutGaps == Fail)
	v.Status, v.Reason = overall(&c.cfg, v.Properties, v.Claims, problems)
	v.OnlyGaps = v.Status != withoutGaps
	return v
}

// addHazards adds the hazards to a verdict that has its properties, and the gaps of the crashes that
// keep no-data-loss from passing.
func (c *Checker) addHazards(v *Verdict) {
	stranded, unavailable := false, false
	for _, p := range v.Properties {
		unavailable = unavailable || p.Slug == ProducerProgress && p.Status == Fail
		if p.Slug == NoDataLoss && p.Required && p.Status == Inconclusive {
			v.Gaps = append(v.Gaps, c.hazards.outages.missingBacklogs()...)
		}
		if (p.Slug == NoDataLoss || p.Slug == Drain) && p.Status == Fail {
			stranded = true
		}
	}
	v.Hazards = c.hazards.result(c.loss.couldShowLoss(), stranded, unavailable)
}

// runWideProblems returns the reasons, independent of any property, why the run cannot pass. They
// include those of the given gaps.
func (c *Checker) runWideProblems(gaps []gap.Gap) []string {
	var list []string
	if c.run.lostLines > 0 {
		text := fmt.Sprintf("the history is missing %s: %s", count(c.run.lostLines, "line", "lines"), strings.Join(c.lost, ", "))
		if len(c.lost) == maxLost {
			text += ", …"
		}
		list = append(list, text)
	}
	if c.early.met > 0 {
		list = append(list, fmt.Sprintf("the history's timestamps are inconsistent: %s came before the message was sent",
			count(c.early.met, "delivery", "deliveries")))
	}
	list = append(list, gap.Reasons(gaps)...)
	switch floor := c.cfg.WarmUpFloor; {
	case floor == 0:
	case !c.chaos:
		list = append(list, "the warm-up never ended")
	case c.acksBeforeChaos < floor:
		list = append(list, fmt.Sprintf("the warm-up reached only %d of %d acks", c.acksBeforeChaos, floor))
	}
	return list
}
