package checker

import "pestle/checker/internal/model"

// Conservation is the name (slug) of the property conservation.
const Conservation = "conservation"

const (
	causeUnaccounted      = "message-unaccounted"
	causeCountedTwice     = "message-counted-twice"
	causeStoredTwice      = "message-stored-twice"
	causeSidePhantom      = "message-never-sent"
	causeNeverSettled     = "messages-never-settled"
	causeFinishedReturned = "finished-message-returned"
)

func declareConservation() declaration {
	return declaration{
		Entry: Entry{
			Slug: Conservation, Class: Safety,
			Statement:  "on each channel of a side topic, every acked message is finished, waiting, dead, or removed by a limit or request that applies to it, and is counted once",
			Needs:      "the run must count the messages of every side topic at its end",
			Exemptions: "no fault justifies a missing message or a second copy; a finished message may also be dead if a fault or failover came within a second of its finish, and may return after a fault near its finish, after damage to stored data, or soon after a failover",
			Headline:   "A message of a side topic was not accounted for exactly once",
		},
		causes: []Cause{
			{Conservation, causeUnaccounted, "a6c576e5", nil, "acked message neither finished, waiting, dead nor expired"},
			{Conservation, causeCountedTwice, "8ef24c2d", nil, "message both finished and dead, or dead twice"},
			{Conservation, causeStoredTwice, "f93a0e3e", nil, "an idempotent publish or a redrive stored a second copy of a message"},
			{Conservation, causeSidePhantom, "69a490fd", nil, "delivered or dead message that no producer sent"},
			{Conservation, causeNeverSettled, "d76004b3", nil, "messages still unfinished long after publishing and faults had stopped"},
			{Conservation, causeFinishedReturned, "4f08d534", nil, "finished message delivered again without a seek or a fault"},
			{Conservation, string(model.Altered), "5c16f241", nil, "a message's ID, timestamp, key or headers changed"},
			{Conservation, string(model.PassedOver), "ef62b53c", nil, "waiting message passed over, although no limit or request can have removed it"},
		},
		counters: []Counter{
			{Conservation, "messages-accounted", "messages accounted for", "message accounted for"},
			{Conservation, "channels-counted", "channels counted", "channel counted"},
			{Conservation, "dead-letters", "dead letters", "dead letter"},
			{Conservation, "messages-redriven", "messages redriven", "message redriven"},
			{Conservation, "messages-expired", "messages expired", "message expired"},
		},
	}
}
