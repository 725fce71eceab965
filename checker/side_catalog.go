package checker

// Names (slugs) of the properties of side topics. A verdict lists them after the others.
const (
	Conservation          = "conservation"
	RetrySpacing          = "retry-spacing"
	OrderByKey            = "order-by-key"
	OneOwner              = "one-owner"
	MulticastCompleteness = "multicast-completeness"
	ReplayCompleteness    = "replay-completeness"
	StaysGone             = "stays-gone"
)

// Codes of the causes of their violations.
const (
	causeUnaccounted      = "message-unaccounted"
	causeCountedTwice     = "message-counted-twice"
	causeStoredTwice      = "message-stored-twice"
	causeSidePhantom      = "message-never-sent"
	causeNeverSettled     = "messages-never-settled"
	causeRetriedEarly     = "retried-early"
	causeRetriedTooOften  = "retried-too-often"
	causeDeadTooSoon      = "dead-too-soon"
	causeKeyOutOfOrder    = "key-out-of-order"
	causeKeySplit         = "key-in-two-partitions"
	causeTwoOwners        = "two-owners"
	causeOwnerChanged     = "owner-changed"
	causeChannelSkipped   = "channel-skipped"
	causeBeforeChannel    = "older-than-channel"
	causeNotReplayed      = "retained-message-not-replayed"
	causeRemovedDelivered = "removed-message-delivered"
)

// properties returns the catalog's rows for the properties of side topics.
func (s *sideTopics) properties() []propertyRow {
	return []propertyRow{
		{&s.conservation.run, s.conservation.result, Entry{
			Slug: Conservation, Class: Safety,
			Statement:  "on each channel of a side topic, every acked message is finished, waiting, dead or expired, and is counted once",
			Needs:      "the run must count a side topic's messages at its end",
			Exemptions: "no fault justifies a missing message or a second copy; a finished message may also be dead if a fault or failover came within a second of its finish",
		}},
		{&s.spacing.run, s.spacing.result, Entry{
			Slug: RetrySpacing, Class: Safety,
			Statement:  "under a retry policy, a failed message waits for its backoff, and becomes a dead letter after exactly max_attempts failures",
			Needs:      "a failed message must be delivered again, with no fault or failover within a second of its failure",
			Exemptions: "a failure may be forgotten if a fault or failover came within a second of it; a retry may be early after a clock fault; a stalled or cut-off broker may count timeouts that no consumer saw, but a crash is never a failure",
		}},
		{&s.keyOrder.run, s.keyOrder.result, Entry{
			Slug: OrderByKey, Class: Safety,
			Statement:  "messages with one key share a partition, and an ordered channel first delivers them in the order in which they were published",
			Needs:      "an ordered channel must deliver two messages with the same key",
			Exemptions: "none; redeliveries are not compared",
		}},
		{&s.owners.run, s.owners.result, Entry{
			Slug: OneOwner, Class: Safety,
			Statement:  "each partition of an ordered channel has one consumer at a time, and moves only after a consumer has joined or left",
			Needs:      "a partition of an ordered channel must deliver two messages with no fault between them",
			Exemptions: "deliveries are not compared across a fault on a broker or a change of leader, or for 2 s afterwards",
		}},
		{&s.multicast.run, s.multicast.result, Entry{
			Slug: MulticastCompleteness, Class: Safety,
			Statement:  "a message goes to every channel that existed when it was published, and to no later channel unless that channel asks for it",
			Needs:      "the run must count the messages of a side topic with several channels",
			Exemptions: "none; a channel that is created during a publish may get the message or not",
		}},
		{&s.replay.run, s.replay.result, Entry{
			Slug: ReplayCompleteness, Class: Safety,
			Statement:  "a channel that is moved to the earliest message delivers every message that is within the retention period",
			Needs:      "a channel must be moved back, deliver a retained message again, and be empty at the end of the run",
			Exemptions: "a replay is not checked in a run with a clock fault on a broker",
		}},
		{&s.gone.run, s.gone.result, Entry{
			Slug: StaysGone, Class: Safety,
			Statement:  "a delayed message that was cancelled or deleted is never delivered, not even after a failover or by a replay",
			Needs:      "the target must confirm the removal of a message that is not due yet",
			Exemptions: "a leader that was stalled or cut off during the removal may deliver the message before it learns that it was deposed; after a clock fault, the message may already have been on its way",
		}},
	}
}

func sideCauses() []Cause {
	return []Cause{
		{Conservation, causeUnaccounted, "a6c576e5", nil, "acked message neither finished, waiting, dead nor expired"},
		{Conservation, causeCountedTwice, "8ef24c2d", nil, "message both finished and dead, or dead twice"},
		{Conservation, causeStoredTwice, "f93a0e3e", nil, "an idempotent publish or a redrive stored a second copy of a message"},
		{Conservation, causeSidePhantom, "69a490fd", nil, "delivered or dead message that no producer sent"},
		{Conservation, causeNeverSettled, "d76004b3", nil, "messages still unfinished long after publishing and faults had stopped"},
		{RetrySpacing, causeRetriedEarly, "bbadee93", nil, "failed message delivered before its backoff had passed"},
		{RetrySpacing, causeRetriedTooOften, "03bffbe9", nil, "message delivered again after it had used up its attempts"},
		{RetrySpacing, causeDeadTooSoon, "3819bddc", nil, "message became a dead letter before it had used up its attempts"},
		{OrderByKey, causeKeyOutOfOrder, "bdabd6fe", nil, "message delivered ahead of an earlier one with the same key"},
		{OrderByKey, causeKeySplit, "907c4179", nil, "messages with one key stored in different partitions"},
		{OneOwner, causeTwoOwners, "f85e1df3", nil, "two consumers held messages of one partition at once"},
		{OneOwner, causeOwnerChanged, "cedabe03", nil, "partition moved to another consumer although none had joined or left"},
		{MulticastCompleteness, causeChannelSkipped, "28c17e9e", nil, "acked message delivered on one channel but never on another"},
		{MulticastCompleteness, causeBeforeChannel, "159e53a4", nil, "message delivered on a channel that was created after its ack"},
		{ReplayCompleteness, causeNotReplayed, "e0b2441b", nil, "message within the retention period missing from a replay"},
		{StaysGone, causeRemovedDelivered, "727d2f0f", nil, "message delivered after it was cancelled or deleted"},
	}
}

func sideCounters() []Counter {
	return []Counter{
		{Conservation, "messages-accounted", "", "messages accounted for", "message accounted for"},
		{Conservation, "channels-counted", "", "channels counted", "channel counted"},
		{Conservation, "dead-letters", "", "dead letters", "dead letter"},
		{Conservation, "messages-redriven", "", "messages redriven", "message redriven"},
		{Conservation, "messages-expired", "", "messages expired", "message expired"},
		{RetrySpacing, "retries-checked", "", "retries checked", "retry checked"},
		{RetrySpacing, "dead-letters", "", "dead letters checked", "dead letter checked"},
		{RetrySpacing, "retries-exempt", "", "retries exempt because of a fault", "retry exempt because of a fault"},
		{OrderByKey, "pairs-checked", "", "pairs of messages with one key checked", "pair of messages with one key checked"},
		{OneOwner, "deliveries-checked", "", "deliveries checked", "delivery checked"},
		{OneOwner, "partitions-moved", "", "moves of a partition to another consumer", "move of a partition to another consumer"},
		{OneOwner, "deliveries-exempt", "", "deliveries exempt because of a fault", "delivery exempt because of a fault"},
		{MulticastCompleteness, "copies-checked", "", "copies of messages checked", "copy of a message checked"},
		{ReplayCompleteness, "messages-replayed", "", "messages replayed", "message replayed"},
		{ReplayCompleteness, "messages-trimmed", "", "older than the retention period", "older than the retention period"},
		{StaysGone, "messages-removed", "", "messages cancelled or deleted", "message cancelled or deleted"},
		{StaysGone, "deliveries-exempt", "", "deliveries exempt because of a fault", "delivery exempt because of a fault"},
	}
}
