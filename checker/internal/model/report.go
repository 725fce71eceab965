package model

import (
	"fmt"
	"slices"
	"strconv"
)

// Rule is the cause code of a violation. The checker assigns each to a property.
type Rule string

// The rules. The package comment says which guarantee each one checks.
const (
	Unaccounted      Rule = "message-unaccounted"
	CountedTwice     Rule = "message-counted-twice"
	StoredTwice      Rule = "message-stored-twice"
	NeverSent        Rule = "message-never-sent"
	NeverSettled     Rule = "messages-never-settled"
	FinishedReturned Rule = "finished-message-returned"
	Altered          Rule = "message-altered"
	PassedOver       Rule = "message-passed-over"

	RetriedEarly    Rule = "retried-early"
	RetriedTooOften Rule = "retried-too-often"
	DeadTooSoon     Rule = "dead-too-soon"
	WrongDeadLetter Rule = "wrong-dead-letter"
	WrongRedrive    Rule = "wrong-redrive"

	KeyOutOfOrder  Rule = "key-out-of-order"
	KeySplit       Rule = "key-in-two-partitions"
	WrongPartition Rule = "stored-in-wrong-partition"

	TwoOwners    Rule = "two-owners"
	OwnerChanged Rule = "owner-changed"
	OwnerKept    Rule = "owner-kept-after-timeout"
	UnevenShares Rule = "uneven-shares"

	ChannelSkipped Rule = "channel-skipped"
	BeforeChannel  Rule = "older-than-channel"
	PrivateLeaked  Rule = "private-message-leaked"

	NotReplayed Rule = "retained-message-not-replayed"

	RemovedDelivered   Rule = "removed-message-delivered"
	DiscardedDelivered Rule = "discarded-message-returned"
	ExpiredDelivered   Rule = "expired-message-delivered"

	BeforeDue     Rule = "delivered-before-due"
	WhilePaused   Rule = "delivered-despite-pause"
	OverLimit     Rule = "delivered-over-limit"
	WrongAttempts Rule = "wrong-attempt-count"
	Stalled       Rule = "delivery-stalled"

	WronglyRefused  Rule = "wrongly-refused"
	WronglyAccepted Rule = "wrongly-accepted"
	WrongDuplicate  Rule = "wrong-duplicate"
	WrongSetting    Rule = "wrong-setting"
	WrongListing    Rule = "wrong-listing"
	WrongCount      Rule = "wrong-count"
)

// Finding is an observation that breaks a rule, unless it has an excuse.
type Finding struct {
	Rule             Rule
	Excuse           Excuse
	At               int64
	ID, Channel, Pos string
	Detail           string
}

// Report is the model's judgement of a history.
type Report struct {
	Findings  []Finding // in the order of their times
	Unaudited []string  // the topics with acked messages that were not listed at the end
	Evidence
}

// Evidence counts what the model has checked.
type Evidence struct {
	Accounted, Channels, DeadLetters, Redriven, Expired  int64
	Retries, RetriesExempt                               int64
	Pairs, Owned, OwnedExempt, Moves                     int64
	Multicast, Replayed, Trimmed, Removed, RemovedExempt int64
	Deliveries, Responses                                int64

	// Whether the run has tried to use a feature.
	UsesRetries, UsesOrder, UsesMulticast, UsesReplay, UsesRemoval bool
}

// moment and length mark the arguments of a description that are times and durations.
type (
	moment int64
	length int64
)

// report adds a finding, and returns it so that the caller can give it an excuse.
func (j *judge) report(rule Rule, at int64, text string, args ...any) *Finding {
	f, shown := Finding{Rule: rule, At: at}, slices.Clone(args)
	for i, arg := range args {
		switch v := arg.(type) {
		case moment:
			shown[i] = j.FormatTime(int64(v))
		case length:
			shown[i] = j.FormatDuration(int64(v))
		case *track:
			f.identify(v.storedCopy, v.channel.name)
		case *storedCopy:
			f.identify(v, "")
		}
	}
	f.Detail = fmt.Sprintf(text, shown...)
	j.Findings = append(j.Findings, f)
	return &j.Findings[len(j.Findings)-1]
}

// identify names the first message that a description mentions.
func (f *Finding) identify(c *storedCopy, channel string) {
	if f.ID != "" {
		return
	}
	if f.ID, f.Channel = "m"+strconv.Itoa(c.number), channel; c.placed {
		f.Pos = fmt.Sprintf("%016x", c.pos)
	}
}
