// Package failed has the words by which programs call work that they have given up. A word says where
// to look, and never shows that an input is there.
//
//	failed.IsWord("DLQ")                 // in any text
//	failed.IsPlace("orders_error")       // the name of a queue, topic, key or file
//	failed.IsJobSet("rq:failed:default") // a job library's key
//	failed.States()                      // the values of a status column
package failed

import (
	"regexp"
	"slices"
	"strings"
)

// usage is a set of the contexts in which a word means failed work.
type usage uint8

const (
	inText usage = 1 << iota
	inPlace
	inJobSet
	asState

	inAnyName = inText | inPlace | inJobSet
)

var words = map[string]usage{
	"failed": inAnyName | asState, "failure": inAnyName | asState, "failures": inAnyName,
	"dead": inAnyName, "deadletter": inAnyName, "deadletters": inAnyName,
	"dlq": inAnyName, "dlt": inAnyName, "dlx": inAnyName,
	"discarded": inAnyName, "parked": inAnyName, "parking": inAnyName, "poison": inAnyName,

	// A text has these after an attempt that will be repeated, too.
	"error": inPlace | asState, "errors": inPlace,
	// Outside Asynq, an archive has finished work.
	"archived": inJobSet,
	// These are results of work that was done.
	"canceled": asState, "cancelled": asState, "declined": asState, "denied": asState, "rejected": asState,
}

func (u usage) has(word string) bool { return words[strings.ToLower(word)]&u != 0 }

// IsWord reports whether a word of a text speaks of failed work. Of one such as failedReason, the first
// part counts.
func IsWord(word string) bool {
	for i := 1; i < len(word); i++ {
		beginsPart := word[i-1] >= 'a' && word[i] <= 'Z'
		if beginsPart {
			return inText.has(word[:i])
		}
	}
	return inText.has(word)
}

var wordOfName = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]+`)

// IsPlace reports whether a name is like orders.dlq, orders-dead-letter or OrdersError.
func IsPlace(name string) bool {
	return slices.ContainsFunc(wordOfName.FindAllString(name, -1), inPlace.has)
}

// IsJobSet reports whether a whole part of a key, between colons, names a job library's failed jobs.
func IsJobSet(key string) bool { return slices.ContainsFunc(strings.Split(key, ":"), inJobSet.has) }

// States returns the states of a record whose work has ended without success, sorted.
func States() (states []string) {
	for word := range words {
		if asState.has(word) {
			states = append(states, word)
		}
	}
	slices.Sort(states)
	return states
}
