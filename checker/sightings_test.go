package checker

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pestle/history/random"
	"pestle/internal/testsize"
)

// seenAt is a sighting of a message of p1 in partition 0.
type seenAt struct {
	kind                string // txn-commit, ack, txn-read, consume or kept
	ms, message, offset int
}

// sentAt is one send. Sends of the same time are a transaction.
type sentAt struct {
	ms, message int
	outcome     string // ack, fail or unknown
}

// logRun is a run with transactions on one partition.
type logRun struct {
	sends []sentAt
	seen  []seenAt
}

// legalLogRun draws a run of a correct log, with aborts, lost answers and retries. The checker has
// compacted some of its messages when they are read back.
func legalLogRun(draw *random.Stream) (r logRun) {
	ms, offset, first := 0, 0, 1
	for range 4 {
		size := int(draw.Between(1, 3))
		for try, outcome := 0, ""; outcome != "ack" && try < 2; try++ {
			ms += 1000
			outcome = []string{"ack", "ack", "fail", "unknown"}[draw.Below(4)]
			committed := outcome == "ack" || outcome == "unknown" && draw.Below(2) == 0
			for m := first; m < first+size; m++ {
				offset += 2
				r.sends = append(r.sends, sentAt{ms, m, outcome})
				add := func(kind string, after int, happens bool) {
					if happens {
						r.seen = append(r.seen, seenAt{kind, ms + after, m, offset})
					}
				}
				add("txn-commit", 10, outcome != "fail" && draw.Below(2) == 0)
				add("ack", 20, outcome == "ack")
				add("txn-read", []int{15, 50_000}[draw.Below(2)], committed && draw.Below(2) == 0)
				add("consume", []int{16, 30}[draw.Below(2)], committed)
				add("kept", 100_000, committed)
			}
		}
		first += size
	}
	return r
}

// mutate drops, repeats, moves or swaps one sighting, or adds one to the read-back.
func (r *logRun) mutate(draw *random.Stream) {
	i := int(draw.Below(int64(len(r.seen))))
	s, other := &r.seen[i], &r.seen[draw.Below(int64(len(r.seen)))]
	near := max(0, s.offset+int(draw.Between(-5, 5)))
	switch how := draw.Below(5); {
	case how == 0:
		r.seen = slices.Delete(r.seen, i, i+1)
	case how == 1 && s.kind != "ack":
		r.seen = append(r.seen, seenAt{s.kind, s.ms + 1, s.message, near})
	case how == 2:
		s.offset, other.offset = other.offset, s.offset
	case how == 3 && s.kind == "kept":
		r.seen = append(r.seen, seenAt{s.kind, s.ms, int(draw.Between(1, 12)), 1000})
	default:
		s.offset = near
	}
}

func (r logRun) script() script {
	lines := []string{"0 h phase chaos", "200000 h read-back"}
	for _, s := range r.sends {
		answer := fmt.Sprintf("%d p1 %s %d", s.ms+20, s.outcome, s.message)
		for _, a := range r.seen {
			if a.kind == "ack" && s.outcome == "ack" && a.message == s.message {
				answer += fmt.Sprintf(" pos=0/%d", a.offset)
			}
		}
		lines = append(lines, fmt.Sprintf("%d p1 attempt %d batch=%d", s.ms, s.message, s.ms), answer)
	}
	for _, a := range r.seen {
		if by := map[string]string{"txn-commit": "p1", "txn-read": "p2", "consume": "o1", "kept": "h"}[a.kind]; by != "" {
			lines = append(lines, fmt.Sprintf("%d %s %s p1-%d @0/%d", a.ms, by, a.kind, a.message, a.offset))
		}
	}
	return script(strings.Join(lines, "\n"))
}

// storing returns the sends of a message up to a time that were not refused.
func (r logRun) storing(message, ms int) []sentAt {
	return slices.DeleteFunc(slices.Clone(r.sends), func(s sentAt) bool { return s.message != message || s.ms > ms || s.outcome == "fail" })
}

// broken is the oracle. It compares every sighting with every other, and returns a rule that the
// run breaks, or "".
func (r logRun) broken() string {
	for _, a := range r.seen {
		sends, offsets := r.storing(a.message, a.ms), map[int]bool{}
		if len(sends) == 0 {
			return "never stored"
		}
		for _, b := range r.seen {
			if b.message == a.message && b.ms <= a.ms {
				offsets[b.offset] = true
			}
			switch others := r.storing(b.message, b.ms); {
			case a.offset == b.offset && a.message != b.message:
				return "one offset, two messages"
			case b.kind == "ack" && b.ms < sends[0].ms && a.offset < b.offset:
				return "below an earlier ack"
			case len(sends) == 1 && len(others) == 1 && sends[0].ms == others[0].ms && a.message < b.message && a.offset > b.offset:
				return "transaction in reverse"
			}
		}
		if len(offsets) > len(sends) {
			return "too many copies"
		}
	}
	for _, s := range r.sends {
		if s.outcome == "ack" && !slices.ContainsFunc(r.seen, func(a seenAt) bool { return a.kind == "kept" && a.message == s.message }) {
			return "not read back"
		}
	}
	return ""
}

func TestEverySightingIsCheckedLikeTheOracleDoes(t *testing.T) {
	testsize.Slow(t)
	cfg := testConfig()
	cfg.Streams, cfg.AtomicBatches, cfg.Recovery = cfg.Streams[:1], true, 0
	covered := []string{causeNeverSent, causeRefusedMessageAppeared, causeMoreCopiesThanTries, causePositionConflict, causeStoredOutOfOrder, causeMissingOnReadBack}
	violations := func(r logRun) (list []Violation) {
		for _, p := range verdictOf(t, cfg, r.script().events(t)).Properties {
			list = append(list, p.Violations...)
		}
		return list
	}
	rules := map[string]int{}
	for seed := range testsize.Choose(300, 3000) {
		draw := random.New(1, "sightings", strconv.Itoa(seed))
		r := legalLogRun(draw)
		if got := violations(r); len(got) > 0 || r.broken() != "" {
			t.Fatalf("seed %d: a legal run has the violations %v, and breaks the rule %q:\n%s", seed, got, r.broken(), r.script())
		}
		if len(r.seen) == 0 {
			continue
		}
		r.mutate(draw)
		got := slices.DeleteFunc(violations(r), func(v Violation) bool { return !slices.Contains(covered, v.Code) })
		if rules[r.broken()]++; (len(got) > 0) != (r.broken() != "") {
			t.Fatalf("seed %d: the checker finds %v, and the oracle %q:\n%s", seed, got, r.broken(), r.script())
		}
	}
	if len(rules) != 7 {
		t.Errorf("the mutations did not reach every rule: %v", rules)
	}
}

func TestSightingsAndRewinds(t *testing.T) {
	const (
		retried  = "10 p1 attempt 1; 11 p1 unknown 1; 12 p1 attempt 1; "
		twice    = "20 o1 consume p1-1 @0/1; 21 o1 consume p1-1 @0/2; "
		second   = "30 p1 attempt 2; 31 p1 ack 2 pos=0/2; 40 o1 consume p1-2 @0/2; "
		returned = "5 o1 assigned @0/1; 10 p1 attempt 1; 11 p1 ack 1 pos=0/1; 20 o1 consume p1-1 @0/1; 21 o1 requeue p1-1 @0/1; " + second + "50 p1 sentinel 2; 60 h drained ordered; "
	)
	for name, c := range map[string]struct{ lines, slug, want string }{
		"a duplicate ack after two copies":    {retried + twice + "25 p1 ack 1 what=duplicate", DeliveryGuarantee, causeMoreCopiesThanTries},
		"a plain ack after two copies":        {retried + twice + "25 p1 ack 1", DeliveryGuarantee, ""},
		"a duplicate ack of the only send":    {"10 p1 attempt 1; 11 p1 ack 1 pos=0/1 what=duplicate; 20 o1 consume p1-1 @0/1", DeliveryGuarantee, ""},
		"an aborted write and its retry":      {"10 p1 attempt 1; 11 p1 txn-commit p1-1 @0/1; 12 p1 fail 1; 13 p1 attempt 1; 20 h kept p1-1 @0/3", DeliveryGuarantee, ""},
		"an aborted write that is read":       {"10 p1 attempt 1; 11 p1 txn-commit p1-1 @0/1; 12 p1 fail 1; 13 p1 attempt 1; 20 h kept p1-1 @0/1", DeliveryGuarantee, causeMoreCopiesThanTries},
		"an uncommitted write may be skipped": {"5 o1 assigned @0/1; 10 p1 attempt 1; 11 p1 txn-commit p1-1 @0/1; " + second, PollMonotonic, ""},
		"a rewind after an abort":             {returned + "25 o1 consume p1-1 @0/1", PollMonotonic, ""},
		"no rewind after an abort":            {returned, PollMonotonic, causeReadSkipped},
	} {
		cfg, got := testConfig(), ""
		cfg.Producers = cfg.Producers[:1]
		for _, v := range verdictOf(t, cfg, script(strings.ReplaceAll(c.lines, ";", "\n")).events(t)).property(t, c.slug).Violations {
			got += v.Code
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
