package checker

import (
	"maps"
	"slices"

	"pestle/checker/internal/model"
	"pestle/history/queue"
)

// This file connects the reference model of the broker to the properties and the excuses.

// modelIncidents returns the excuses of the brokers and their links, as the model sees them.
func (r *run) modelIncidents() (list []model.Incident) {
	add := func(s *scope, without excuseCause, broker, peer string) {
		s.each((anyDisturbance|tcpBackoff|damagedBroker)&^(clockJump|without), r.now, func(cause excuseCause, p period) {
			x := model.Incident{Period: model.Period{From: p.from, To: p.to, Excuse: model.Excuse(cause)}, Kind: incidentKindOf(cause), Broker: broker, Peer: peer}
			if list = append(list, x); cause == stopped { // it first stalls the broker, and then ends it
				x.Kind = model.Crash
				list = append(list, x)
			}
		})
	}
	for _, name := range append(slices.Sorted(maps.Keys(r.brokers)), "") {
		add(r.onBrokers.of(r.brokers[name]), networkFault.when(name != ""), name, "")
		add(r.onSideLinks.of(r.brokers[name]), 0, name, queue.Clients)
	}
	for _, l := range r.onPeerLinks {
		add(&l.scope, 0, l.broker, l.peer)
	}
	return list
}

func incidentKindOf(cause excuseCause) model.IncidentKind {
	switch {
	case cause == tcpBackoff:
		return model.Backoff
	case cause == election:
		return model.Election
	case cause == damagedBroker:
		return model.Damage
	case cause&badDisk != 0:
		return model.DiskStall
	case cause&anyHoldUp != 0:
		return model.Stall
	}
	return model.Crash
}

// modelEnvironment tells the model what the excuses allow.
func (r *run) modelEnvironment() model.Environment {
	onBroker := func(of excuseCause) func(string, int64, int64) model.Excuse {
		return func(broker string, from, to int64) model.Excuse {
			return model.Excuse(r.onBrokers.during(r.brokers[broker], from, to, of))
		}
	}
	return model.Environment{
		Exact:      r.cfg.Exact,
		Incidents:  r.modelIncidents(),
		Elected:    model.Excuse(election),
		WrongClock: func(from, to, amount int64) model.Excuse { return model.Excuse(r.wrongClock(from, to, amount)) },
		Restarted:  onBroker(gone | connectionLost | procedure),
		Withdrawn:  onBroker(damagedBroker),
		FormatTime: r.at, FormatDuration: duration,
	}
}

// modelEvidence is what the model has checked for one property. See run.sideResult for the last four
// fields.
type modelEvidence struct {
	exposure         counts
	exempt           int64 // obligations that a fault kept from being checked
	used             bool
	checked          int64
	feature, missing string
}

func evidenceOf(slug string, e model.Evidence, used bool) modelEvidence {
	const notListed = "the messages of the side topics were not listed at the end of the run"
	switch slug {
	case Conservation:
		return modelEvidence{
			counts{"messages-accounted": e.Accounted, "channels-counted": e.Channels, "dead-letters": e.DeadLetters, "messages-redriven": e.Redriven, "messages-expired": e.Expired},
			e.Deliveries, used, e.Accounted, "side topic", notListed,
		}
	case RetrySpacing:
		return modelEvidence{
			counts{"retries-checked": e.Retries, "dead-letters": e.DeadLetters, "retries-exempt": e.RetriesExempt},
			e.RetriesExempt + e.DeadLetters, e.UsesRetries, e.Retries, "channel with a retry policy", "no failed message was delivered again unaffected by faults",
		}
	case OrderByKey:
		return modelEvidence{counts{"pairs-checked": e.Pairs}, 0, e.UsesOrder, e.Pairs, "ordered channel", "no ordered channel delivered a message that it had to keep in order"}
	case OneOwner:
		return modelEvidence{
			counts{"deliveries-checked": e.Owned, "partitions-moved": e.Moves, "deliveries-exempt": e.OwnedExempt},
			e.OwnedExempt, e.UsesOrder, e.Owned, "ordered channel", "no partition of an ordered channel delivered two messages unaffected by faults",
		}
	case MulticastCompleteness:
		return modelEvidence{counts{"copies-checked": e.Multicast}, 0, e.UsesMulticast, e.Multicast, "side topic with several channels", notListed}
	case ReplayCompleteness:
		return modelEvidence{counts{"messages-replayed": e.Replayed, "messages-trimmed": e.Trimmed}, 0, e.UsesReplay, e.Replayed, "replay", "no replay of retained messages was completed"}
	case StaysGone:
		return modelEvidence{counts{"messages-removed": e.Removed, "deliveries-exempt": e.RemovedExempt}, 0, e.UsesRemoval, e.Removed, "cancelled or deleted message", "no request to cancel or delete a message was confirmed"}
	case DeliveryRules:
		return modelEvidence{counts{"deliveries-checked": e.Deliveries}, 0, used, e.Deliveries, "side topic", "no side topic delivered a message"}
	}
	return modelEvidence{counts{"responses-checked": e.Responses}, 0, used, e.Responses, "side topic", "no request about a side topic was answered"}
}

// modelRows returns the properties that the reference model judges. The model runs once for all of
// them.
func (c *Checker) modelRows() []propertyRow {
	var report *modelSummary
	row := func(d declaration) propertyRow {
		return propertyRow{&c.run, func() rawResult {
			if report == nil {
				report = c.side.rounds.summarize(c.run)
			}
			return c.modelResult(d, report)
		}, d}
	}
	ofKeys := row(declareOrderByKey())
	ofKeys.shared = &c.keys.rule.run
	if c.cfg.Keys > 0 { // Such a workload has no side topics for the model.
		ofKeys.evaluate = c.keys.result
	}
	return []propertyRow{
		row(declareConservation()),
		row(declareRetrySpacing()),
		ofKeys,
		row(declareOneOwner()),
		row(declareMulticastCompleteness()),
		row(declareReplayCompleteness()),
		row(declareStaysGone()),
		row(declareDeliveryRules()),
		row(declareResponsesTruthful()),
	}
}

// modelResult returns the part of the model's report that belongs to a property.
func (c *Checker) modelResult(d declaration, report *modelSummary) rawResult {
	found := report.found[d.Slug]
	e := evidenceOf(d.Slug, report.evidence, c.side.rounds.used)
	j := c.run.sideResult(&found, e.exposure, e.used, e.checked, e.feature, e.missing)
	j.checked = max(e.checked, e.checked+e.exempt-found.excused.total())
	if doubt := c.side.doubt(); doubt != "" {
		j.findings.doubt, j.uncheckable = doubt, ""
	}
	for _, topic := range report.unaudited {
		if d.Slug == Conservation && e.checked > 0 {
			j.missing = append(j.missing, "the messages of "+topic+" were not listed at the end of the run")
		}
	}
	return j
}
