//det:ring0

package scenarios

import (
	"slices"

	"pestle/faults"
	"pestle/hazards"
)

// This file chooses what a seed of a cluster takes from the episodes of the hazards. A restart of all brokers is
// slow and tests no replication, so hazards share those, and consecutive seeds take turns with the variants.

// mostRestarts is the number of episodes of a seed that may restart a whole cluster.
const mostRestarts = 5

// restartsAll reports whether an episode may restart a majority of a cluster, or each broker in turn.
func (e Episode) restartsAll() bool {
	return e.Victim == faults.VictimAll || e.Victim == faults.VictimMajority || e.Victim == faults.VictimEach
}

func needsRestartOfAll(n hazards.Episode) bool {
	return slices.Contains(n.Victims, faults.VictimAll) || slices.Contains(n.Victims, faults.VictimEach)
}

// needsOfCluster returns the episodes that a seed must have. all holds those of every seed, and possible
// the episodes of the space.
func (x episodeSpace) needsOfCluster(all []hazards.Episode, possible []Episode, seed uint64) []hazards.Episode {
	isPossible := func(n hazards.Episode) bool {
		return slices.ContainsFunc(possible, func(e Episode) bool { return e.meets(n) })
	}
	var needs, variants []hazards.Episode
	for _, n := range all {
		switch {
		case !isPossible(n):
		case n.Seeds == hazards.Always:
			needs = append(needs, n)
		case x.thorough:
			variants = append(variants, n)
		}
	}
	for i, n := range needs {
		needs[i], variants = takeTurns(n, variants, seed)
	}
	needs = shareRestarts(needs, isPossible)
	return append(needs, x.variantsInTurn(variants, countOf(needs, needsRestartOfAll) < mostRestarts, seed)...)
}

// variantsInTurn returns the variants that a seed adds to its needs: one that restarts all brokers, if there is
// room for it, and one that does not. A system that restarts slowly gets those two in alternate seeds.
func (x episodeSpace) variantsInTurn(variants []hazards.Episode, hasRoom bool, seed uint64) (chosen []hazards.Episode) {
	restarts, others := splitBy(variants, needsRestartOfAll)
	var pools [][]hazards.Episode
	if len(others) > 0 {
		pools = append(pools, others)
	}
	if len(restarts) > 0 && hasRoom {
		pools = append(pools, restarts)
	}
	if len(pools) > 1 && x.target.TypicalRecovery() > quickRestart {
		return []hazards.Episode{inTurn(inTurn(pools, seed), (seed+1)/2)}
	}
	for _, pool := range pools {
		chosen = append(chosen, inTurn(pool, seed))
	}
	return chosen
}

// takeTurns returns the episode that stands for a need in a seed, and the variants that cannot stand for it. One can
// if it restarts all brokers with the same impairment, because it then gives the same evidence.
func takeTurns(need hazards.Episode, variants []hazards.Episode, seed uint64) (chosen hazards.Episode, left []hazards.Episode) {
	equals, left := splitBy(variants, func(v hazards.Episode) bool {
		isRestart := needsRestartOfAll(v) && !slices.Contains(v.MainFaults, faults.None)
		return isRestart && need.Impairment != "" && v.Impairment == need.Impairment
	})
	chosen = inTurn(append([]hazards.Episode{need}, equals...), seed)
	chosen.Restart = need.Restart
	return chosen, left
}

// shareRestarts joins the needs that name the same restart, where the space has an episode for them together.
func shareRestarts(needs []hazards.Episode, isPossible func(hazards.Episode) bool) (shared []hazards.Episode) {
	for _, n := range needs {
		i := slices.IndexFunc(shared, func(other hazards.Episode) bool {
			both := n.Restart != 0 && n.Restart == other.Restart && needsRestartOfAll(n) && needsRestartOfAll(other)
			return both && len(join(other, n).MainFaults) > 0 && isPossible(join(other, n))
		})
		if i < 0 {
			shared = append(shared, n)
		} else {
			shared[i] = join(shared[i], n)
		}
	}
	return shared
}

// join returns a need that meets two. The impairment comes with its moment and its recipe.
func join(a, b hazards.Episode) hazards.Episode {
	if a.Impairment == "" && b.Impairment != "" {
		a, b = b, a
	}
	a.MainFaults = slices.DeleteFunc(slices.Clone(a.MainFaults), func(kind faults.Kind) bool { return !slices.Contains(b.MainFaults, kind) })
	if richness(a.Queues) < richness(b.Queues) {
		a.Queues = b.Queues
	}
	return a
}

// richness ranks the states of the messages. Each includes those below it; see Episode.holdsMessages.
func richness(states []faults.Evidence) int {
	if len(states) != 1 {
		return 0
	}
	return map[faults.Evidence]int{faults.Waiting: 1, faults.Held: 2, faults.Delayed: 3, faults.Large: 3}[states[0]]
}

func inTurn[T any](list []T, seed uint64) T { return list[(seed-1)%uint64(len(list))] }

// splitBy returns the items that match, and the others.
func splitBy[T any](list []T, matches func(T) bool) (matching, others []T) {
	for _, item := range list {
		if matches(item) {
			matching = append(matching, item)
		} else {
			others = append(others, item)
		}
	}
	return matching, others
}

func countOf[T any](list []T, matches func(T) bool) int {
	matching, _ := splitBy(list, matches)
	return len(matching)
}
