package checker

import (
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/runnote"
)

// Names of the reachability claims. A claim is a "sometimes" assertion: a situation that
// must occur at least once for a pass to be meaningful.
const (
	ClaimRetriedFailedSend     = "retried-failed-send"                     // a producer sent an id again after a failed or unknown try
	ClaimGaveUp                = "gave-up-after-last-retry"                // a producer abandoned a message after the last try that the plan allows
	ClaimDuplicateConsumed     = "duplicate-consumed"                      // a channel consumed the same message ID twice
	ClaimUnknownLaterSeen      = "unknown-later-seen"                      // a send with an unknown outcome succeeded, as shown by a late ack or an extra copy
	ClaimConsumerResumed       = "consumer-resumed-after-kill"             // a killed consumer process consumed again
	ClaimProducerKilledBetween = "producer-killed-between-attempt-and-ack" // a producer was killed while waiting for the response to a send
)

// Names of the claims about a broker's own files, after the first fault and before the drain.
const (
	ClaimLogRewritten  = "log-rewritten"
	ClaimSnapshotTaken = "snapshot-taken"
	ClaimSegmentRolled = "segment-rolled"
)

// HousekeepingClaims returns the names of the claims that a verdict lists only if the run watched
// for them or requires them.
func HousekeepingClaims() []string {
	return []string{ClaimLogRewritten, ClaimSnapshotTaken, ClaimSegmentRolled}
}

// ClaimNames returns the name of each reachability claim ("sometimes" assertion) that every
// verdict lists, in that order.
func ClaimNames() (names []string) {
	for _, claim := range new(claims).counts() {
		names = append(names, claim.Name)
	}
	return names
}

// claims counts how often each "sometimes" assertion was satisfied.
type claims struct {
	retried, gaveUp, duplicates, unknownSeen, resumed, killedBetween int64

	housekeeping map[string]int64 // By the name of each claim that is watched.
}

func (c *claims) recordHousekeeping(e *history.Event) {
	n := runnote.Read[runnote.Housekeeping](e)
	names := HousekeepingClaims()
	if i := slices.Index(names, n.Activity); i >= 0 {
		if c.housekeeping == nil {
			c.housekeeping = map[string]int64{}
		}
		c.housekeeping[names[i]] += int64(n.Times)
	}
}

func (c *claims) gaveUpAfter(tries, allowed int) {
	if tries > 1 && tries >= allowed {
		c.gaveUp++
	}
}

// newPosition runs when the broker turns out to have stored another copy of m. It counts
// the copy if only a send with an unknown outcome can explain it.
func (c *claims) newPosition(m *message) {
	open := len(m.tries) - m.acked - m.failed - m.unknown
	if m.unknown > 0 && len(m.positions) > m.acked+open {
		c.unknownSeen++
	}
}

func (c *claims) consumed(by *consumer, e *history.Event) {
	live := e.Attempts > 0 // Events recovered from a killed client's state file have no attempt count. They are not new deliveries.
	if by.killed && live {
		by.killed = false
		c.resumed++
	}
}

// faulted records that a fault took effect on a client process. A kill by a signal and an
// out-of-memory kill count alike.
func (c *claims) faulted(spec faults.Spec, p *producer, by *consumer) {
	if !spec.Crashes() || spec.CutsPower {
		return
	}
	if p != nil {
		if p.openTries > 0 {
			c.killedBetween++
		}
		p.openTries = 0 // The pending sends never get an outcome, and the restarted process does not inherit them.
	}
	if by != nil {
		by.killed = true
	}
}

// counts returns every "sometimes" assertion with the number of times that it was
// satisfied.
func (c *claims) counts() []Claim {
	return []Claim{
		{Name: ClaimRetriedFailedSend, Count: c.retried},
		{Name: ClaimGaveUp, Count: c.gaveUp},
		{Name: ClaimDuplicateConsumed, Count: c.duplicates},
		{Name: ClaimUnknownLaterSeen, Count: c.unknownSeen},
		{Name: ClaimConsumerResumed, Count: c.resumed},
		{Name: ClaimProducerKilledBetween, Count: c.killedBetween},
	}
}

func (c *claims) result(cfg *Config) []Claim {
	list := c.counts()
	for _, name := range HousekeepingClaims() {
		if n, watched := c.housekeeping[name]; watched || slices.Contains(cfg.Claims, name) {
			list = append(list, Claim{Name: name, Count: n})
		}
	}
	for i := range list {
		claim := &list[i]
		claim.Required, claim.Reached = slices.Contains(cfg.Claims, claim.Name), claim.Count > 0
	}
	return list
}
