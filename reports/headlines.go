package reports

import (
	"cmp"
	"strings"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/reports/page"
	"pestle/sim/invariant"
)

// headlines maps a property or invariant name to a description of its violation for queue
// users. "ID" is a placeholder for the message ID.
var headlines = map[string]string{
	checker.NoDataCorruption:  "Message ID was delivered with other bytes than were sent",
	checker.NoPhantomMessages: "A message was delivered that nobody had sent",
	checker.MessageOrdering:   "Message ID was delivered after one that was sent later",
	checker.ProducerProgress:  "Producers got no acknowledgements although no fault was on",
	checker.ConsumerProgress:  "Messages waited although no fault was on and consumers were there",
	checker.DeliveryGuarantee: "Message ID came more often than it was sent, and nothing called for it",
	checker.AckFinality:       "Message ID came again after its consumer was done with it",
	checker.Drain:             "Messages were left over, though there was time to deliver them all",
	checker.FlowControl:       "A consumer was sent more messages at once than it had asked for",
	checker.NotEarly:          "Message ID was delivered before its delay was over",
	checker.Punctual:          "Message ID was delivered long after its delay was over",
	checker.AttemptsTruthful:  "The broker miscounted how often it had delivered message ID",
	checker.Administration:    "A queue delivered messages although it was paused, or they had been thrown away",
	checker.Refusals:          "A message was refused or not answered, or a connection ended, without a reason",
	checker.BoundedMemory:     "A broker holds more and more memory although nothing is left to remember",
	checker.BoundedStorage:    "A broker keeps more and more files although little in them is needed",

	checker.PositionConsistency: "One position held two messages",
	checker.AckPositionOrder:    "Message ID was stored before one that had been acknowledged earlier",
	checker.PollMonotonic:       "A consumer read a log backwards, or went past message ID",
	checker.CommitMonotonic:     "A consumer group forgot how far it had read",
	checker.ExclusiveDelivery:   "Two consumers of one group were given the same partition",
	checker.WrongDestination:    "Message ID is in another partition than it was sent to",

	invariant.OneLeader:         "Two brokers led the cluster at the same time",
	invariant.Order:             "A broker acted on entries that it does not have",
	invariant.NoWayBack:         "A running broker forgot what the cluster had agreed on",
	invariant.SameEntries:       "Two brokers applied different entries in the same place",
	invariant.SameState:         "Two brokers made different things of the same entries",
	invariant.DurableMajority:   "Something counts as safely stored, and too few disks have it",
	invariant.Restart:           "A broker came back without what its disk had held",
	invariant.VoteKept:          "A broker voted for a leader and did not write it down: after a restart it could vote twice",
	invariant.Statistics:        "A broker's statistics contradict themselves",
	invariant.Quarantine:        "A broker took itself out of service although its disk had lost nothing",
	invariant.UsedOnce:          "A broker that had lost its disk went on voting as if it had not",
	invariant.NoIdling:          "A broker left a message undelivered, or a finish unwritten, with nothing in its way",
	invariant.LetGo:             "A broker keeps messages that nobody needs any more",
	invariant.Readable:          "A broker cannot find a message on its disk",
	invariant.CatchesUp:         "A broker that was behind got nothing of what it lacked",
	invariant.OrderlyStop:       "A broker that was asked to stop forgot what consumers had finished",
	invariant.StepsDown:         "A broker went on as leader although it had lost the others",
	invariant.SteadyLead:        "A leader was replaced although nothing was wrong with it",
	invariant.Agreement:         "Something counts as agreed on that the next leader could still take back",
	invariant.CompleteLeader:    "A broker leads that lacks what the cluster had agreed on",
	invariant.Acknowledged:      "A message was acknowledged before any broker had stored it for good",
	invariant.Repair:            "A broker gave up a message that another one still has",
	invariant.LogTime:           "A broker's clock for delayed messages is not that of the cluster",
	invariant.VoteWithData:      "A new broker got a vote before it had the data",
	invariant.Tenants:           "Another user of the brokers did not get what it was promised",
	history.InvariantNeighbours: "Another user of the brokers did not get what it was promised",
}

// nouns holds a noun phrase for each fault kind whose name does not read well in a
// sentence.
var nouns = map[faults.Kind]string{
	faults.Replace: "replacement", faults.OutOfMemory: "kill for want of memory", faults.CPUSlow: "slow processor",
	faults.DiskFull: "full disk", faults.DiskSlow: "slow disk", faults.DiskStuck: "stuck disk", faults.DiskReadError: "failed read",
	faults.DiskWriteShort: "short write", faults.FsyncError: "failed sync",
	faults.Latency: "delay of packets", faults.Loss: "loss of packets", faults.Reorder: "reordering of packets",
	faults.Duplicate: "duplication of packets", faults.Corrupt: "corruption of packets",
	faults.Refuse: "refusal of connections", faults.Reset: "reset of connections", faults.HalfOpen: "half-open connection",
}

// describeViolation returns one sentence that says what went wrong.
func (t *storyBuilder) describeViolation(slug string, v checker.Violation) string {
	words := headlines[slug]
	switch slug {
	case checker.NoDataLoss:
		if v.Code == checker.CauseBatchTorn {
			words = "Channel " + v.Channel + " got a part of a batch, but not message " + v.ID
			return page.Clip(words) + "."
		}
		words = cmp.Or(t.acker, "The target") + " acknowledged message ID, and "
		if _, came := t.got[v.Channel]; v.Channel != "" && !came {
			words += "channel " + v.Channel + " never got it"
		} else {
			words += "it is gone"
		}
	case checker.Invariants:
		words = headlines[checker.IdentifyCause(slug, v.Code, v.Cause).Code]
	}
	words = strings.Replace(words, "ID", v.ID, 1)
	return page.Clip(cmp.Or(words, v.Detail)) + "."
}
