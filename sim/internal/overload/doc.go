// Package overload holds the rules that a cluster must keep while it is offered more than it can take,
// and no fault is active. It checks what the simulator observes, and knows nothing of how a broker
// controls its flow. Every bound follows from a rule and from the capacities.
//
//	overload-stable      no election, and no unready node, unless that node lags (Stability)
//	overload-throughput  the cluster acknowledges most of what it can carry (Usage)
//	overload-fair        a topic below its fair share is served (CheckServed)
//	overload-recovery    soon after the load, nothing is refused and latency is as before (CheckRecovered)
//
// Times are in ns, and nodes are identified by their IDs.
//
// # The load
//
// With the feature overload, the epilogue limits the links or the disks to 192 to 640 KiB/s, and
// offers 1.5 to 4 times as much for 10 to 14 s. hunt-overload, a part of hunt, does only this. The
// shape is in plan.json under simulation.overload:
//
//   - Bottleneck: each link, all links into a node, all links out of a node, or each disk.
//   - Loud topics: one to three, in one group or several, with messages of 512 bytes to 32 KiB.
//   - Producers: at leaders or at followers, steady or in bursts.
//   - Other topics: a quiet one in the first loud group, one in a second group, and sometimes one
//     at half of its fair share.
//   - Beside: nothing, a backlog that becomes dead letters, a follower that returns and needs a
//     snapshot, one slow node, or a reset of all peer connections as the load ends.
//
// # The bounds
//
//   - overload-stable: No group starts a new term, and no node is unready. A node that lags may be
//     unready, and may lose its leaderships and get them back. At least one node is always ready.
//     The 2 s after a reset are exempt.
//   - overload-throughput: If less than 90 % of a topic's offer is stored, message bodies fill a
//     link or disk on its way to 60 %, or to 30 % beside a snapshot. Dead letters count as a
//     topic. Beside one slow node, 60 % of the offer is stored.
//   - overload-fair: Every publish of a topic below its fair share is acknowledged within 2.5 s,
//     plus four times the time for one message, or 8 KiB, of each busy topic.
//   - overload-recovery: Open publishes, dead letters, lag and compaction end within the time that
//     all stored messages would take again. From 2 s later, no publish fails, and the median
//     latency is at most twice the earlier one plus 10 ms. If a limited disk is compacted
//     meanwhile, the measurement is repeated up to twice.
//
// A node lags if it is down, lacks messages of a snapshot, or has not applied an entry that a
// majority applied 500 ms ago. The exception lasts for 2 s after it has caught up. overload-fair
// does not check a publish at a lagging follower, nor the first 8 s of the topic that a slow node
// leads. If the disks are the bottleneck, the slow or returning node is exempt from catches-up and
// from the deadlines of the promise checks while it has unsynced writes. A dead letter may wait
// for its turn until the load ends, and a reset suspends those deadlines for 2 s.
//
// Each rule is counted like a guard, so a campaign names one that saw no evidence. No other fault
// occurs during an overload, and its messages are not in the history: only the invariants and
// promise checks see them.
//
// TestOverload has one fixed case of each shape, and prints its figures with -v.
// PESTLE_OVERLOAD_SEEDS=1..20 go test ./sim -run TestOverloadSeeds -v prints them for drawn
// shapes. Both go on after a violation, so they check all four rules.
//
//det:ring0
package overload

import (
	"fmt"

	"pestle/sim/invariant"
)

const (
	millisecond = int64(1_000_000)
	second      = 1000 * millisecond
)

func breach(name, format string, args ...any) *invariant.Breach {
	return &invariant.Breach{Name: name, Detail: fmt.Sprintf(format, args...)}
}
