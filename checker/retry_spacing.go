package checker

import "pestle/checker/internal/model"

// RetrySpacing is the name (slug) of the property retry-spacing.
const RetrySpacing = "retry-spacing"

const (
	causeRetriedEarly    = "retried-early"
	causeRetriedTooOften = "retried-too-often"
	causeDeadTooSoon     = "dead-too-soon"
)

func declareRetrySpacing() declaration {
	return declaration{
		Entry: Entry{
			Slug: RetrySpacing, Class: Safety,
			Statement:  "under a retry policy, a failed message waits for its backoff, and becomes a dead letter after exactly max_attempts failures",
			Needs:      "a failed message must be delivered again, with no fault or failover within a second of its failure",
			Exemptions: "a failure may be forgotten if a fault or failover came within a second of it, or its consumer disconnected; a retry may be early if a wrong clock timed it; a stalled or cut-off broker may count timeouts that no consumer saw, but a crash is never a failure",
			Headline:   "A failed message was not retried as its channel's policy requires",
		},
		causes: []Cause{
			{RetrySpacing, causeRetriedEarly, "bbadee93", nil, "failed message delivered before its backoff had passed"},
			{RetrySpacing, causeRetriedTooOften, "03bffbe9", nil, "message delivered again after it had used up its attempts"},
			{RetrySpacing, causeDeadTooSoon, "3819bddc", nil, "message became a dead letter before it had used up its attempts"},
			{RetrySpacing, string(model.WrongDeadLetter), "1a0b23a7", nil, "dead letter in the wrong topic, or with untrue headers"},
			{RetrySpacing, string(model.WrongRedrive), "c40edd44", nil, "a redrive moved the wrong messages, left some behind or exceeded its rate"},
		},
		counters: []Counter{
			{RetrySpacing, "retries-checked", "retries checked", "retry checked"},
			{RetrySpacing, "dead-letters", "dead letters checked", "dead letter checked"},
			{RetrySpacing, "retries-exempt", "retries exempt because of a fault", "retry exempt because of a fault"},
		},
	}
}
