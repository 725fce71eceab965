package reports

import (
	"cmp"
	"strings"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/format"

	"pestle/reports/page"
)

// headlineOf returns the checker's description of a violation of the named property.
func headlineOf(slug string) string {
	for _, e := range checker.Catalog() {
		if e.Slug == slug {
			return e.Headline
		}
	}
	return ""
}

// nouns holds a noun phrase for each fault kind whose name does not read well in a
// sentence.
var nouns = map[faults.Kind]string{
	faults.Replace: "replacement", faults.OutOfMemory: "out-of-memory kill", faults.CPUSlow: "CPU slowdown",
	faults.RollingRestart: "rolling restart", faults.Add: "addition of a broker", faults.Remove: "removal of a broker",
	faults.Topics: "change of other topics", faults.Reassign: "reassignment of replicas",
	faults.SetReplicas: "change of the replica count", faults.Admin: "administrative call",
	faults.DiskFull: "full disk", faults.DiskSlow: "slow disk", faults.DiskStuck: "stuck disk", faults.DiskReadError: "disk read error",
	faults.DiskWriteShort: "short write", faults.FsyncError: "fsync error",
	faults.Latency: "network latency", faults.Loss: "packet loss", faults.Reorder: "packet reordering",
	faults.Duplicate: "packet duplication", faults.Corrupt: "packet corruption",
	faults.Refuse: "connection refusal", faults.Reset: "connection reset", faults.HalfOpen: "half-open connection",
	faults.CutConnection: "cut of open connections",
}

// describeViolation returns one sentence that says what went wrong.
func (t *storyBuilder) describeViolation(slug string, v checker.Violation) string {
	words := cmp.Or(format.UpperFirst(v.Headline), headlineOf(slug))
	switch slug {
	case checker.NoDataLoss:
		if v.Code == checker.CauseBatchTorn {
			words = "Channel " + v.Channel + " received part of a batch, but not message " + v.ID
			return page.Clip(words) + "."
		}
		words = cmp.Or(t.acker, "The target") + " acknowledged message {id}" + t.describeLoss(v)
	case checker.DeliveryGuarantee:
		if v.AbortedRead() {
			words = "Message {id} was delivered from position " + v.Pos + " although its transaction was aborted, so a consumer read uncommitted data"
		} else if v.Refused() {
			words = "Message {id} was delivered although the target had refused it"
		}
	case checker.Invariants:
		words = format.UpperFirst(checker.DescribeInvariant(checker.IdentifyCause(slug, v.Code, v.Cause).Code))
	}
	words = strings.Replace(words, "{id}", v.ID, 1)
	detail, _ := cutLog(v.Detail)
	return page.Clip(cmp.Or(words, detail)) + "."
}

// describeLoss returns the end of a sentence that says that a message was acknowledged.
func (t *storyBuilder) describeLoss(v checker.Violation) string {
	switch _, came := t.got[v.Channel]; {
	case v.Code == checker.CauseMissingOnReplica:
		return ", but a replica that counts as up to date does not have it"
	case v.Code == checker.CauseDuplicateAckLost:
		return " as a duplicate, but channel " + v.Channel + " never received it"
	case v.Channel != "" && !came:
		return ", but channel " + v.Channel + " never received it"
	}
	return ", but it was lost"
}
