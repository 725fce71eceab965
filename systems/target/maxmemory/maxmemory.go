// Package maxmemory words what Redis does when its memory is full, for the adapter and for the readers of
// an owner's files. It reads nothing itself.
//
//	warning := maxmemory.Warning("queue", "1gb", "allkeys-lru", 0)
package maxmemory

import (
	"strconv"
	"strings"
)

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
// values of maxmemory and maxmemory-policy, or "". ofContainer is the limit of its container in bytes, or 0.
func Warning(server, limit, policy string, ofContainer int64) string {
	const killed = ", so a backlog gets it killed, which fails the test. " + Remedy
	size := strings.TrimLeft(limit, "0")
	hasLimit := strings.TrimRight(strings.ToLower(size), "kmgb") != ""
	switch {
	case ofContainer > 0 && bytesOf(limit) >= ofContainer:
		return "The container of " + server + " has a memory limit that is not above its maxmemory" + killed
	case hasLimit && strings.HasPrefix(strings.ToLower(policy), "allkeys-"):
		return "At maxmemory, " + server + " " + Effect(policy) + ", which fails the test. For a queue, set noeviction."
	case hasLimit:
		return "At maxmemory, " + server + " " + Effect(policy) + ". The test fills its memory."
	case ofContainer > 0:
		return "The container of " + server + " has a memory limit, but no maxmemory" + killed
	}
	return ""
}

// bytesOf reads a size as Redis does. It returns 0 for anything else, such as a variable.
func bytesOf(size string) int64 {
	size = strings.ToLower(size)
	digits := strings.TrimRight(size, "kmgb")
	count, _ := strconv.ParseInt(digits, 10, 64) // 0 for what is no number
	units := map[string]int64{"": 1, "b": 1, "k": 1e3, "kb": 1 << 10, "m": 1e6, "mb": 1 << 20, "g": 1e9, "gb": 1 << 30}
	return count * units[size[len(digits):]]
}
