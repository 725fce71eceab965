//det:ring0

package scenarios

import (
	"cmp"
	"math/bits"
	"slices"

	"pestle/faults"
	"pestle/hazards"
	"pestle/history/random"
	"pestle/systems/target"
)

// This file chooses the episodes of a seed. Some are needed, because they test a hazard, and the seed
// chooses only their remaining parts. Each choice prefers the combinations of parts that the preceding
// seeds have not had.

// seedsPerRound is the number of consecutive seeds that know each other's episodes. A seed repeats the
// choices of the earlier ones in its round, which costs time.
const seedsPerRound = 12

// quickRestart is the longest typical recovery of a system that gets every variant of an episode in each seed.
const quickRestart = 2 * second

// slowRestart is the typical recovery beyond which a system gets no election that a request can replace.
const slowRestart = 10 * second

// drawnEpisode is an episode with the recipe that its need prescribes. The seed draws the other details.
type drawnEpisode struct {
	Episode
	recipe
}

// recipe says how an episode must be carried out.
type recipe struct {
	hazards.Recipe
	needed bool // The episode tests a hazard, or the scenario lists it.
	listed bool // The scenario gives the episode's details, so none is drawn.
}

// meets reports whether an episode has the parts that a hazard needs.
func (e Episode) meets(n hazards.Episode) bool {
	return e.Impairment == n.Impairment && e.Moment == n.Moment &&
		isAmong(e.Queue, n.Queues) && isAmong(e.Blow, n.MainFaults) && isAmong(e.Victim, n.Victims)
}

func isAmong[T comparable](value T, list []T) bool {
	return len(list) == 0 || slices.Contains(list, value)
}

// ofHazards returns the episodes that test the hazards, in any seed.
func (x episodeSpace) ofHazards() []hazards.Episode {
	survivesBlackout := x.allowsBlow(faults.PowerLoss) && !x.reliesOnReplicas()
	return hazards.Episodes(hazards.Space{
		Brokers:          x.target.Size(),
		SeesLeader:       x.seesLeader(),
		Repairs:          x.cutsOffStaleLeader(),
		ReadsReplicas:    x.readsReplicas,
		SharesPartitions: x.has(target.Rebalance),
		MainFaults:       x.allowedBlows(),
		Restart:          x.restart(),
		ReliesOnReplicas: x.reliesOnReplicas(),
		Blackouts:        survivesBlackout && x.selects(Episode{Blow: faults.PowerLoss}),
		PowerLossModels:  x.powerLossModels(),
		RestartsQuickly:  x.target.TypicalRecovery() <= quickRestart,
		GrowsFiles:       x.growsFiles(),
	})
}

// isNeeded reports whether a seed must have an episode of a hazard.
func (x episodeSpace) isNeeded(n hazards.Episode, seed uint64) bool {
	switch n.Seeds {
	case hazards.EverySeed:
		return x.thorough
	case hazards.OddSeeds:
		return x.thorough && seed%2 == 1
	case hazards.EvenSeeds:
		return x.thorough && seed%2 == 0
	}
	return true
}

// needs reports whether a seed must have an episode that strikes a consumer.
func (x episodeSpace) needs(e Episode, seed uint64) bool {
	return slices.ContainsFunc(x.ofHazards(), func(n hazards.Episode) bool {
		return strikesConsumer(n) && e.meets(n) && x.isNeeded(n, seed)
	})
}

// strikesConsumer reports whether an episode of a hazard comes after all others; see addHandover.
func strikesConsumer(n hazards.Episode) bool {
	return slices.Contains(n.Victims, faults.VictimConsumer) || strikesMember(n)
}

// powerLossModels lists the models that the system promises to survive, and the scenario does not leave out.
func (x episodeSpace) powerLossModels() []string {
	models := without([]string{faults.ModelTotal, faults.ModelUntorn, faults.ModelPOSIX}, x.leftOut...)
	if len(models) == 0 || x.isFragile(hazards.FragileDirectory) || x.reliesOnReplicas() || x.plainDisks {
		return []string{""}
	}
	return models
}

// growsFiles reports whether a full disk can be expected to fail a write. Pestle's own broker allocates
// its files in advance.
func (x episodeSpace) growsFiles() bool {
	return !Own(x.target) && slices.Contains(x.injects, faults.DiskFull)
}

// needsOf returns the episodes that a seed must have, of those in all. possible holds the episodes of the space.
func (x episodeSpace) needsOf(all []hazards.Episode, possible []Episode, seed uint64) []hazards.Episode {
	if clustered(x.target) {
		return x.needsOfCluster(all, possible, seed)
	}
	return slices.DeleteFunc(slices.Clone(all), func(n hazards.Episode) bool { return !x.isNeeded(n, seed) })
}

// draw returns the episodes of a seed: the needed ones, and a number of further ones. In a cluster, two of three
// further ones are repairs. The repairs come first, because most bugs of a cluster are in replication.
func (x episodeSpace) draw(seed uint64, further int) (drawn []drawnEpisode) {
	ofRepairs, others := splitBy(x.ofHazards(), func(n hazards.Episode) bool { return n.Repair != nil })
	add := func(need hazards.Repair, needed bool) (found bool) {
		e, found := x.drawRepair(need, seed, len(drawn))
		if found {
			drawn = append(drawn, drawnEpisode{e, recipe{needed: needed}})
		}
		return found
	}
	for _, n := range ofRepairs {
		add(*n.Repair, true)
	}
	left := further
	for left > further/3 && add(hazards.Repair{}, false) {
		left--
	}
	return append(drawn, x.deal(slices.DeleteFunc(others, strikesConsumer), seed, left)...)
}

// deal returns the episodes of a seed that have no repair. all holds the needs of any seed.
func (x episodeSpace) deal(all []hazards.Episode, seed uint64, further int) (drawn []drawnEpisode) {
	possible := x.list()
	round, turn := (seed-1)/seedsPerRound, (seed-1)%seedsPerRound
	inEverySeed := countOf(all, func(n hazards.Episode) bool { return x.isNeeded(n, 1) && x.isNeeded(n, 2) })
	d := newDealer(possible, stream(round, []string{"episodes"}, "preference"), 4*(inEverySeed+further))
	for earlier := range turn + 1 {
		drawn = d.deal(x.needsOf(all, possible, seed-turn+earlier), further)
	}
	// The needed partitions test replication too, so they stay in front.
	isFirst := func(e drawnEpisode) bool { return e.needed && e.Impairment == faults.Partitioned }
	first, rest := splitBy(drawn, isFirst)
	shuffle(stream(seed, []string{"episodes"}, "order"), rest)
	slices.SortStableFunc(rest, func(a, b drawnEpisode) int { return cmp.Compare(a.stage(), b.stage()) })
	drawChains(rest, stream(seed, []string{"episodes"}, "chains"))
	return append(first, rest...)
}

// stage gives the order of a seed's episodes. The run ends at the first loss, so the episodes with one
// cause come first, and get the blame for a defect that needs no more. A new container is more than a stop. The
// kept channel keeps its backlog in the fifth stage. A large backlog would slow every later restart down, so only one follows it,
// which meets the files that are left.
func (e drawnEpisode) stage() int {
	isPlain := e.Impairment == "" && e.Moment == "" && (e.Queue == faults.Waiting || e.Queue == faults.Held)
	switch {
	case e.Blow == faults.None:
		return 1
	case e.Blow.Spec().NewContainer && e.restartsAll(): // a cluster's only stop is over its large backlog
		return 7
	case e.Blow.Spec().NewContainer:
		return 3
	case e.needed && isPlain && !e.Outlasts:
		return 2
	case e.Queue == faults.Empty:
		return 4
	case e.Queue == faults.Large:
		return 6
	case e.AtWriting:
		return 7
	}
	return 5
}

// dealer hands out episodes, so that each has the combinations of parts that have not occurred for the
// longest time.
type dealer struct {
	candidates []candidate
	lastDealt  []int // By combination, the value of dealt when it last occurred.
	weights    []int // By combination. A defect is more likely to need few parts than many.
	dealt      int   // Counts the episodes, starting at memory.
	memory     int   // The number of episodes after which a combination is as good as new.
}

type candidate struct {
	Episode
	combinations []int // One for each nonempty subset of its parts.
	preference   int
	isCostly     bool // Only a hazard needs it.
}

func newDealer(all []Episode, r *random.Stream, memory int) *dealer {
	d := &dealer{dealt: memory, memory: memory}
	numbers := map[[5]string]int{}
	for _, e := range all {
		c := candidate{Episode: e, preference: e.risk() * int(r.Between(90, 110))}
		c.isCostly = e.Queue == faults.Large || e.Blow.Spec().NewContainer
		parts := e.parts()
		for subset := 1; subset < 1<<len(parts); subset++ {
			combination := parts
			for i := range combination {
				if subset&(1<<i) == 0 {
					combination[i] = "*"
				}
			}
			if _, known := numbers[combination]; !known {
				numbers[combination] = len(numbers)
				d.weights = append(d.weights, 1<<(len(combination)-bits.OnesCount(uint(subset))))
			}
			c.combinations = append(c.combinations, numbers[combination])
		}
		d.candidates = append(d.candidates, c)
	}
	d.lastDealt = make([]int, len(numbers))
	return d
}

// risk says how likely an episode is to put a message at risk, from 1 to 100.
func (e Episode) risk() int {
	risk := 100
	if e.Queue == faults.Empty {
		risk = risk * 75 / 100
	}
	if e.Blow.Spec().Pauses {
		risk = risk * 85 / 100
	}
	if e.sparesOtherReplicas() {
		risk = risk * 85 / 100
	}
	return risk
}

// deal returns the episodes of the next seed.
func (d *dealer) deal(needs []hazards.Episode, further int) (drawn []drawnEpisode) {
	began := d.dealt
	for _, n := range needs {
		if e, found := d.best(func(c *candidate) bool { return c.meets(n) }); found {
			drawn = append(drawn, drawnEpisode{e, recipe{Recipe: n.Recipe, needed: true}})
		}
	}
	// No further episode repeats one of its seed, or in a large space one of its round. A small space
	// would leave only the least useful episodes for the last seeds.
	mayRepeatUpTo := began
	if len(d.candidates) >= 2*seedsPerRound*further {
		mayRepeatUpTo = 0
	}
	for range further {
		mayRestartAll := countOf(drawn, drawnEpisode.restartsAll) < mostRestarts
		if e, found := d.best(func(c *candidate) bool {
			return !c.isCostly && d.lastDealt[c.whole()] <= mayRepeatUpTo && (mayRestartAll || !c.restartsAll())
		}); found {
			drawn = append(drawn, drawnEpisode{Episode: e})
		}
	}
	return drawn
}

// whole returns the combination of all the candidate's parts.
func (c *candidate) whole() int { return c.combinations[len(c.combinations)-1] }

// best deals the accepted episode whose combinations are the least recent.
func (d *dealer) best(accepts func(*candidate) bool) (e Episode, found bool) {
	var best *candidate
	highest := -1
	for i := range d.candidates {
		c := &d.candidates[i]
		if !accepts(c) {
			continue
		}
		age := 0
		for _, combination := range c.combinations {
			age += d.weights[combination] * min(d.dealt-d.lastDealt[combination], d.memory)
		}
		if score := age * c.preference; score > highest {
			best, highest = c, score
		}
	}
	if best == nil {
		return Episode{}, false
	}
	d.dealt++
	for _, combination := range best.combinations {
		d.lastDealt[combination] = d.dealt
	}
	return best.Episode, true
}
