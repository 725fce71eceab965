package archive

import (
	"cmp"
	"fmt"
	"slices"
)

// round is the runs of one test effort: a campaign, all shards of a campaign with their merge,
// or a series of single runs. The order of the runs within a round means nothing.
type round struct {
	runs       []run
	start, end int64 // times of the oldest and the newest run, in Unix seconds

	whole string // see run.whole
	size  int    // number of runs in the round's first campaign
	seeds map[int64]bool
}

// follows reports whether the round began after another one had ended.
func (r *round) follows(earlier *round) bool { return r.start >= earlier.end }

// rounds groups runs, which must be in chronological order by campaign, and returns the
// rounds in the order in which they ended.
func rounds(runs []run) []*round {
	var list []*round
	held := map[string]*round{} // the round of each execution, to recognize copies
	for len(runs) > 0 {
		n := slices.IndexFunc(runs, func(r run) bool { return r.campaign != runs[0].campaign })
		if n < 0 {
			n = len(runs)
		}
		campaign := runs[:n]
		runs = runs[n:]
		to := &round{start: campaign[0].part.At, whole: campaign[0].whole, size: n, seeds: map[int64]bool{}}
		if i := roundOf(campaign, list, held); i >= 0 {
			to = list[i]
			list = slices.Delete(list, i, i+1)
		}
		list = append(list, to)
		for _, r := range campaign {
			to.runs, to.start, to.end = append(to.runs, r), min(to.start, r.part.At), max(to.end, r.part.At)
			to.seeds[r.seed] = true
			if r.part.At != 0 {
				held[r.execution()] = to
			}
		}
	}
	slices.SortStableFunc(list, func(a, b *round) int { return cmp.Compare(a.end, b.end) })
	return list
}

// execution identifies one execution of a plan. Only a copy of the run has the same value.
func (r run) execution() string { return fmt.Sprint(r.inputs, " ", r.part.At) }

// roundOf returns the index of the round to which a campaign belongs, or -1.
func roundOf(campaign []run, list []*round, held map[string]*round) int {
	copied := map[*round]bool{}
	for _, r := range campaign {
		copied[held[r.execution()]] = true
	}
	first := campaign[0]
	for i, r := range slices.Backward(list) {
		if copied[r] {
			return i
		}
		// Where the archive does not know whether campaigns are shards, consecutive ones that
		// look like shards are taken for shards. That can only delay "resolved".
		if first.whole == unknownWhole && (i < len(list)-1 || !r.looksLikeShard(campaign)) {
			continue
		}
		if r.whole == first.whole && !slices.ContainsFunc(campaign, func(o run) bool { return r.seeds[o.seed] }) {
			return i
		}
	}
	return -1
}

// looksLikeShard reports whether a campaign has the build, the system version and the size of
// the round's first one, and began soon after the round.
func (r *round) looksLikeShard(campaign []run) bool {
	const soon = 3600 // seconds
	ours, theirs := r.runs[0], campaign[0]
	return ours.build == theirs.build && ours.part.Version == theirs.part.Version && ours.tested.subject == theirs.tested.subject &&
		max(r.size-len(campaign), len(campaign)-r.size) <= 1 && theirs.part.At <= r.end+soon
}
