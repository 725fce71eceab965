package checker

import "slices"

// Core returns the slugs of the seven core properties, which apply to any message queue and
// can be checked in every run.
func Core() []string {
	return []string{
		NoDataCorruption, NoPhantomMessages, MessageOrdering, NoDataLoss,
		ProducerProgress, ConsumerProgress, DeliveryGuarantee,
	}
}

// Entry describes one property of the catalog.
type Entry struct {
	Slug       string
	Class      Class
	Statement  string // The guarantee, in one sentence.
	Needs      string // Evidence that a run needs; without it the result is inconclusive.
	Exemptions string // Faults and situations that exempt the target from the guarantee.
	// Headline describes a violation in one sentence without a full stop, in which {id}
	// stands for the message ID. It is empty if the causes differ too much for one sentence.
	Headline string
}

// declaration is everything that a property publishes. Each property has its own file, named
// after it, which holds its declaration and, unless an internal package has it, its check. Those of a
// service are in services/check.
type declaration struct {
	Entry
	// The order of the causes is fixed: if two are equally frequent in a campaign, it decides
	// which one names the finding. Append a new cause, with the fingerprint
	// HashCause(property, code). Older releases derived fingerprints from the descriptions.
	causes   []Cause
	counters []Counter // The most informative counter comes first.
}

// Catalog returns the properties that a Checker checks, in catalog order.
func Catalog() []Entry {
	var entries []Entry
	for _, p := range new(Checker).properties() {
		entries = append(entries, p.Entry)
	}
	return entries
}

// propertyRow connects a property's declaration to the code that checks it.
type propertyRow struct {
	shared   **run            // The property's pointer to the shared run state, which New sets.
	evaluate func() rawResult // Returns the result for the events observed so far.
	declaration
}

// properties returns the table of all properties, in the order in which a verdict lists
// them. The table caches a result, so build a new one for each verdict.
func (c *Checker) properties() []propertyRow {
	var cached *rawResult
	loss := func() rawResult {
		if cached == nil {
			result := c.loss.result()
			cached = &result
		}
		return *cached
	}
	return slices.Concat([]propertyRow{
		{&c.corruption.run, c.corruption.result, declareNoDataCorruption()},
		{&c.phantoms.run, c.phantoms.result, declareNoPhantomMessages()},
		{&c.ordering.run, c.ordering.result, declareMessageOrdering()},
		{&c.loss.run, loss, declareNoDataLoss()},
		{&c.producing.run, c.producing.result, declareProducerProgress()},
		{&c.consuming.run, c.consuming.result, declareConsumerProgress()},
		{&c.guarantee.run, c.guarantee.result, declareDeliveryGuarantee()},
		{&c.finality.run, c.finality.result, declareAckFinality()},
		{&c.drain.run, c.drain.result, declareDrain()},
		{&c.flow.run, c.flow.result, declareFlowControl()},
		{&c.notEarly.run, c.notEarly.result, declareNotEarly()},
		{&c.positions.run, func() rawResult { return c.positions.result(loss().findings.total > 0) }, declarePositionConsistency()},
		{&c.ackOrder.run, c.ackOrder.result, declareAckPositionOrder()},
		{&c.polling.run, c.polling.result, declarePollMonotonic()},
		{&c.committing.run, c.committing.result, declareCommitMonotonic()},
		{&c.exclusive.run, c.exclusive.result, declareExclusiveDelivery()},
		{&c.destination.run, c.destination.result, declareWrongDestination()},
		{&c.punctual.run, c.punctual.result, declarePunctual()},
		{&c.attempts.run, c.attempts.result, declareAttemptsTruthful()},
		{&c.admin.run, c.admin.result, declareAdministration()},
		{&c.refusals.run, c.refusals.result, declareRefusals()},
		{&c.memory.run, c.memory.result, declareBoundedMemory()},
		{&c.storage.run, c.storage.result, declareBoundedStorage()},
		{&c.recoveries.run, c.recoveries.result, declareComesBack()},
		{&c.invariants.run, c.invariants.result, declareInvariants()},
	}, c.modelRows(), []propertyRow{
		{&c.directories.join.run, func() rawResult { return c.directories.join.result(c.directories.all) }, declareJoin()},
		{&c.directories.truth.run, func() rawResult { return c.directories.truth.result(c.directories.all) }, declareDirectoryTruth()},
		{&c.calls.run, c.calls.result, declareAdminCalls()},
	}, c.serviceRows(), []propertyRow{
		{&c.values.run, c.values.result, declareLastValue()},
		{&c.confirmed.run, c.confirmed.result, declareConfirmedFinish()},
		{&c.isolation.run, c.isolation.result, declareTransactionIsolation()},
		{&c.topics.run, c.topics.result, declareEachTopic()},
	})
}
