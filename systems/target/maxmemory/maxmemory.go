// Package maxmemory words what Redis does when its memory is full, for the adapter and for the readers of
// an owner's files. It reads nothing itself.
//
//	warning := maxmemory.Warning("queue", "1gb", "allkeys-lru", false)
package maxmemory

import "strings"

// Remedy is the advice for a server that its container's limit kills.
const Remedy = "Set maxmemory well below that limit, and maxmemory-policy to noeviction, so that Redis refuses publishes first."

// Effect returns what a server with a maxmemory-policy does at maxmemory, as a clause without a subject.
func Effect(policy string) string {
	policy = strings.ToLower(policy)
	switch {
	case strings.HasPrefix(policy, "allkeys-"):
		return "deletes waiting messages (maxmemory-policy " + policy + ")"
	case strings.HasPrefix(policy, "volatile-"):
		return "deletes the keys that have an expiry, and then refuses publishes (maxmemory-policy " + policy + ")"
	}
	return "refuses publishes"
}

// Warning returns sentences about the limit on a server's memory, or "" if it has none. limit and policy are the
// values of maxmemory and maxmemory-policy, or "".
func Warning(server, limit, policy string, hasContainerLimit bool) string {
	size := strings.TrimLeft(limit, "0")
	hasLimit := strings.TrimRight(strings.ToLower(size), "kmgb") != ""
	switch {
	case hasLimit && strings.HasPrefix(strings.ToLower(policy), "allkeys-"):
		return "At maxmemory, " + server + " " + Effect(policy) + ", which fails the test. For a queue, set noeviction."
	case hasLimit:
		return "At maxmemory, " + server + " " + Effect(policy) + ". The test fills its memory."
	case hasContainerLimit:
		return "The container of " + server + " has a memory limit, but no maxmemory, so a backlog gets it killed, which fails the test. " + Remedy
	}
	return ""
}
