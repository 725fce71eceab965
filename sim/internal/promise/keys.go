package promise

import (
	"slices"

	"pestle/broker/state"
	"pestle/sim/invariant"
)

// keys holds the idempotency keys that a partition must remember.
type keys struct {
	rules      state.Deduplication
	list       []key // oldest first
	byName     map[string]key
	forgotUpTo int64 // log time of the newest key that is forgotten

	// After its share has fallen because the topic grew, a partition keeps the former one for a window.
	former      int
	formerSince int64

	owedExpiry debt
}

type key struct {
	name          string
	logTime       int64
	offset, count uint64 // of the messages that were stored with it
}

func share(rules state.Deduplication) int {
	return int((rules.MaxKeys-1)/max(1, rules.Partitions) + 1)
}

func (k *keys) add(x key) {
	if x.name == "" {
		return
	}
	if old, known := k.byName[x.name]; known { // the broker has shed it within this entry
		k.list[slices.Index(k.list, old)].name = ""
	}
	if k.byName == nil {
		k.byName = map[string]key{}
	}
	k.list, k.byName[x.name] = append(k.list, x), x
	k.enforceShare()
}

func (k *keys) keepNewest(n int) {
	for ; len(k.list) > n; k.list = k.list[1:] {
		delete(k.byName, k.list[0].name)
		k.forgotUpTo = max(k.forgotUpTo, k.list[0].logTime)
	}
}

func (k *keys) enforceShare() {
	if k.rules.Window != 0 {
		k.keepNewest(max(share(k.rules), k.former))
	}
}

// isOverdue reports whether the window of the oldest key had ended at the given time.
func (k *keys) isOverdue(at int64) bool {
	return k.rules.Window != 0 && len(k.list) > 0 && at-k.list[0].logTime >= k.rules.Window
}

func (k *keys) expire(now int64) {
	for k.isOverdue(now) {
		k.keepNewest(len(k.list) - 1)
	}
	if now-k.formerSince >= k.rules.Window {
		k.former = 0
		k.enforceShare()
	}
}

func (k *keys) setRules(next state.Deduplication, g *state.Group) {
	switch {
	case g.Level < state.Level4 || k.rules.Window == 0:
	case next.MaxKeys < k.rules.MaxKeys:
		k.former = 0
	case share(next) < share(k.rules):
		k.former, k.formerSince = max(k.former, share(k.rules)), g.LogTime
	}
	k.rules = next
	k.enforceShare()
}

// sharedKeys returns the number of keys in the group's partitions without a window, which have one
// common limit. It exceeds that limit if some partitions are not tracked.
func (e *entry) sharedKeys() (n int) {
	if len(e.group.partitions) != len(e.after.Partitions) {
		return e.tracker.maxKeys + 1
	}
	for _, p := range e.group.partitions {
		if p.keys.rules.Window == 0 {
			n += len(p.keys.list)
		}
	}
	return n
}

// shedKeys follows the broker in forgetting the oldest keys, once the common limit is exceeded.
func (e *entry) shedKeys() {
	if e.sharedKeys() <= e.tracker.maxKeys {
		return
	}
	for _, p := range e.group.partitions {
		actual := e.after.Partition(p.id)
		isShared := actual != nil && p.keys.rules.Window == 0 && actual.KeyLifetime() == 0 // this entry may set a window
		if isShared {
			left, _ := actual.KeyWindow(0)
			if lost := len(p.keys.list) - left; lost > 0 && e.after.Level >= state.Level5 && e.after.LogTime-p.keys.list[lost-1].logTime < state.MinKeyAge {
				e.fail(invariant.EntryEffect, "%s forgets an idempotency key after %s", p.topic, span(e.after.LogTime-p.keys.list[lost-1].logTime))
			}
			p.keys.keepNewest(left)
		}
	}
	if left := e.sharedKeys(); left < e.tracker.maxKeys/2 {
		e.fail(invariant.EntryEffect, "group %d keeps only %d idempotency keys, which is less than half of its limit", e.fact.Group, left)
	}
}
