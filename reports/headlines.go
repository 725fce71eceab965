package reports

import (
	"cmp"
	"strconv"
	"strings"

	"pestle/checker"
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
		return " as a duplicate, but channel " + strconv.Quote(v.Channel) + " never received it"
	case v.Channel != "" && !came:
		return ", but channel " + strconv.Quote(v.Channel) + " never received it"
	}
	return ", but it was lost"
}
