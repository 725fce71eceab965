package exhaustive

import (
	"fmt"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/internal/format"
	"pestle/sim/explore"
)

// leftOut lists what the search says nothing about.
func (r Result) leftOut() []string {
	list := []string{"schedules with more than " + deviations(r.Bound)}
	if r.Status != checker.Pass {
		list = append(list, "the levels that are not complete")
	}
	if r.Shard.Count > 1 {
		list = append(list, fmt.Sprintf("the schedules with %s that are not in shard %d/%d", deviations(r.Bound), r.Shard.Index, r.Shard.Count))
	}
	if kinds := slices.DeleteFunc(explore.Kinds(), func(k string) bool { return slices.Contains(r.Kinds, k) }); len(kinds) > 0 {
		list = append(list, "these kinds of deviation: "+strings.Join(kinds, ", "))
	}
	if n := len(explore.Scenes()) - len(r.Scenes); n > 0 {
		list = append(list, format.Counted(int64(n), "other scene"))
	}
	return append(list,
		"other scripts, larger clusters, large data, and faults of other lengths",
		"deviations at heartbeats, batches of events, clock faults and disk errors",
		"the server around the core: sockets, TLS, HTTP and system calls")
}

func deviations(n int) string { return format.Counted(int64(n), "deviation") }

// Summary describes the result for a terminal.
func (r Result) Summary() string {
	var b strings.Builder
	r.writeTable(&b)
	fmt.Fprintf(&b, "\nCovered %s in %s, with %s of CPU time.\n", format.Counted(r.Schedules, "schedule"), format.Span(int64(r.Elapsed)), format.Span(int64(r.CPU)))
	if r.Executions < r.Schedules {
		fmt.Fprintf(&b, "%s ran to the end; the others reached a state that was already searched.\n", format.Counted(r.Executions, "execution"))
	}
	if r.Failure != nil {
		if n := len(r.Failure.Schedule.Deviations); n > 0 {
			fmt.Fprintf(&b, "All schedules of this search with fewer than %s pass.\n", deviations(n))
		}
		return b.String()
	}
	fmt.Fprintf(&b, "\nNot covered:\n  - %s\n\n", strings.Join(r.LeftOut, "\n  - "))
	switch {
	case r.Status != checker.Pass:
		fmt.Fprintf(&b, "INCONCLUSIVE  no violation so far, but the search stopped before bound %d was complete\n", r.Bound)
	case r.Shard.Count > 1:
		fmt.Fprintf(&b, "PASS  shard %d/%d of bound %d is complete, with no violation\n", r.Shard.Index, r.Shard.Count, r.Bound)
	default:
		fmt.Fprintf(&b, "PASS  bound %d is complete, with no violation\n", r.Bound)
	}
	return b.String()
}

func (r Result) writeTable(b *strings.Builder) {
	fmt.Fprintf(b, "%-14s", "schedules with")
	for n := range r.Bound + 1 {
		fmt.Fprintf(b, "%15s", deviations(n))
	}
	for _, s := range r.Scenes {
		fmt.Fprintf(b, "\n%-14s", s.Name)
		for _, l := range s.Levels {
			if fmt.Fprintf(b, "%15s", format.Number(l.Schedules)); !l.Complete {
				b.WriteString(" (not complete)")
			}
		}
	}
	b.WriteString("\n")
}
