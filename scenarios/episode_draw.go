//det:ring0

package scenarios

import (
	"cmp"
	"math/bits"
	"slices"

	"pestle/faults"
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

// drawnEpisode is an episode with the recipe that its need prescribes. The seed draws the other details.
type drawnEpisode struct {
	Episode
	recipe
}

// recipe says how an episode must be carried out.
type recipe struct {
	needed    bool
	listed    bool        // The scenario gives the episode's details, so none is drawn.
	outlasts  bool        // The partition, or else the outage, lasts beyond the recovery bound.
	broker    int         // The number of the victim "one", or 0 for any.
	failure   faults.Kind // The fault that fails writes.
	someReads bool        // Only some reads fail, so that a recovery gets further.
	idles     bool        // The producers rest before the blow.
	once      bool        // Only one write fails.
	model     string      // The model of a power loss.
	reboots   bool        // The second blow is a power loss, as soon as the brokers are started.
	atWriting bool        // The second blow comes at the first write of messages.
}

// need is an episode that every seed has, if the space allows it. An empty list allows every value.
type need struct {
	queues     []faults.Evidence
	impairment string
	blows      []faults.Kind
	moment     string
	victims    []string
	recipe
}

func (n need) accepts(e Episode) bool {
	return e.Impairment == n.impairment && e.Moment == n.moment &&
		isAmong(e.Queue, n.queues) && isAmong(e.Blow, n.blows) && isAmong(e.Victim, n.victims)
}

func isAmong[T comparable](value T, list []T) bool {
	return len(list) == 0 || slices.Contains(list, value)
}

// needs lists the episodes that test the hazards. The replicas would hide what one broker loses, so most
// strike all brokers.
func (x episodeSpace) needs() []need {
	backlog := []faults.Evidence{faults.Waiting, faults.Held}
	held, waiting := []faults.Evidence{faults.Held}, []faults.Evidence{faults.Waiting}
	kill, stop, powerLoss := []faults.Kind{faults.Kill}, []faults.Kind{faults.Stop}, []faults.Kind{faults.PowerLoss}
	publishing, noBlow := []faults.Evidence{faults.Publishing}, []faults.Kind{NoBlow}
	all, one := []string{victimAll, ""}, []string{victimLeader, victimOne}
	crash, blackout := []faults.Kind{x.restart()}, all
	if x.reliesOnReplicas() {
		blackout = one
	}
	list := append(x.partitionNeeds(crash),
		need{queues: backlog, blows: crash, victims: one, recipe: recipe{outlasts: true}},
		need{queues: held, blows: kill, victims: all},
		need{queues: held, blows: stop, victims: all},
		need{queues: []faults.Evidence{faults.Delayed}, blows: kill, victims: all},
		need{queues: backlog, blows: powerLoss, victims: blackout, recipe: recipe{model: faults.ModelTotal}},
		need{queues: backlog, impairment: failingWrites, blows: kill, moment: during, victims: all, recipe: recipe{failure: faults.DiskWriteShort}},
		need{queues: publishing, impairment: resetConnections, blows: noBlow},
		need{queues: []faults.Evidence{faults.Large}, blows: []faults.Kind{faults.Kill, faults.Stop}, victims: all},
		need{queues: waiting, impairment: failingReads, blows: crash, moment: restartInside, victims: all},
		// While no sync succeeds, whatever is acknowledged before its sync is certain to be lost.
		need{queues: backlog, impairment: failingSyncs, blows: powerLoss, moment: during, victims: all, recipe: recipe{model: faults.ModelTotal}},
	)
	if x.allowsBlow(faults.Redeploy) {
		list = append(list, need{blows: []faults.Kind{faults.Redeploy}, victims: all})
	}
	if !x.thorough {
		return list
	}
	list = append(list,
		need{queues: held, impairment: halfOpenConnections, blows: noBlow},
		need{impairment: stalledConnections, blows: noBlow},
		need{queues: publishing, impairment: cutFrames, blows: noBlow},
		need{queues: held, impairment: failingWrites, blows: noBlow, victims: all, recipe: recipe{failure: faults.DiskWriteShort}},
		need{queues: waiting, blows: kill, moment: inRecovery, victims: all, recipe: recipe{atWriting: true}},
		// A broker may go on after a torn record, or trust a later sync.
		need{queues: waiting, impairment: failingWrites, blows: kill, moment: justAfter, victims: all, recipe: recipe{failure: faults.DiskWriteShort, once: true}},
		need{queues: waiting, impairment: failingSyncs, blows: powerLoss, moment: justAfter, victims: all, recipe: recipe{model: faults.ModelTotal}},
	)
	survivesBlackout := x.allowsBlow(faults.PowerLoss) && !x.reliesOnReplicas()
	if survivesBlackout && x.selects(Episode{Blow: faults.PowerLoss}) { // a broker may not sync what it writes in its shutdown
		list = append(list, need{queues: backlog, blows: stop, moment: inRecovery, victims: all, recipe: recipe{reboots: true}})
	}
	if !clustered(x.target) { // delays and leases end while it is down
		list = append(list, need{queues: []faults.Evidence{faults.Delayed}, blows: kill, recipe: recipe{outlasts: true}})
	}
	if slices.Contains(x.powerLossModels(), faults.ModelPOSIX) {
		list = append(list, need{queues: publishing, blows: powerLoss, victims: all, recipe: recipe{model: faults.ModelPOSIX}})
	}
	if x.target.TypicalRecovery() <= quickRestart { // a slower system leaves this to the further episodes
		list = append(list, need{queues: backlog, impairment: failingReads, blows: crash, moment: restartInside, victims: all, recipe: recipe{someReads: true}})
	}
	if x.growsFiles() {
		list = append(list, need{queues: backlog, impairment: failingWrites, blows: kill, moment: justAfter, victims: all, recipe: recipe{failure: faults.DiskFull}})
	}
	return list
}

// alternatingNeeds lists the episodes that only every second seed has, because they take time. The even seeds
// redeploy one broker at a time. The odd ones let the brokers idle, which may put off a write until the next request.
func (x episodeSpace) alternatingNeeds(turn uint64) []need {
	if !x.thorough {
		return nil
	}
	if turn%2 == 1 {
		return []need{{victims: []string{victimEach}, recipe: recipe{needed: true}}}
	}
	waiting, crash := []faults.Evidence{faults.Waiting}, []faults.Kind{x.restart()}
	return []need{{queues: waiting, blows: crash, victims: []string{victimAll, ""}, recipe: recipe{needed: true, idles: true}}}
}

// partitionNeeds lists the episodes that cut the leader off. A leader that has acknowledged messages alone
// may pass them on when it returns, so only a crash in between shows that they were at risk.
func (x episodeSpace) partitionNeeds(crash []faults.Kind) (list []need) {
	sending := []faults.Evidence{faults.Publishing, faults.Waiting, faults.Held}
	isolation := need{queues: sending, impairment: partitioned, blows: crash, moment: during, victims: []string{victimLeader, victimOne}}
	if !x.seesLeader() { // it is known to have been cut off only once every broker has been
		for broker := 1; broker <= x.target.Size(); broker++ {
			isolation.recipe = recipe{outlasts: true, broker: broker}
			list = append(list, isolation)
		}
		return list
	}
	if !x.thorough {
		return []need{isolation}
	}
	stays := need{queues: sending, impairment: partitioned, blows: []faults.Kind{faults.Kill, faults.Stop, faults.Pause}, moment: justAfter, recipe: recipe{outlasts: true}}
	return []need{isolation, stays}
}

// powerLossModels lists the models that the system promises to survive, and the scenario does not leave out.
func (x episodeSpace) powerLossModels() []string {
	models := without([]string{faults.ModelTotal, faults.ModelUntorn, faults.ModelPOSIX}, x.leftOut...)
	if len(models) == 0 || x.isFragile(target.FragileDirectory) || x.reliesOnReplicas() || x.plainDisks {
		return []string{""}
	}
	return models
}

// growsFiles reports whether a full disk can be expected to fail a write. Pestle's own broker allocates
// its files in advance.
func (x episodeSpace) growsFiles() bool {
	return !Own(x.target) && slices.Contains(x.injects, faults.DiskFull)
}

// draw returns the episodes of a seed: the needed ones, and a number of further ones.
func (x episodeSpace) draw(seed uint64, further int) (drawn []drawnEpisode) {
	needs := x.needs()
	for i := range needs {
		needs[i].needed = true
	}
	round, turn := (seed-1)/seedsPerRound, (seed-1)%seedsPerRound
	d := newDealer(x.list(), stream(round, []string{"episodes"}, "preference"), 4*(len(needs)+further))
	for earlier := range turn + 1 {
		drawn = d.deal(slices.Concat(needs, x.alternatingNeeds(earlier)), further)
	}
	// The needed partitions stay in front, while each broker still has the producer that began with it.
	rest := drawn
	for len(rest) > 0 && rest[0].needed && rest[0].Impairment == partitioned {
		rest = rest[1:]
	}
	order := stream(seed, []string{"episodes"}, "order")
	for i := len(rest) - 1; i > 0; i-- {
		j := order.Below(int64(i) + 1)
		rest[i], rest[j] = rest[j], rest[i]
	}
	slices.SortStableFunc(rest, func(a, b drawnEpisode) int { return cmp.Compare(a.stage(), b.stage()) })
	drawChains(rest, stream(seed, []string{"episodes"}, "chains"))
	return drawn
}

// stage gives the order of a seed's episodes. The run ends at the first loss, so the episodes with one
// cause come first, and get the blame for a defect that needs no more. A redeploy is more than a stop. The
// kept channel keeps its backlog in the fifth stage. A large backlog would slow every later restart down, so only one follows it,
// which meets the files that are left.
func (e drawnEpisode) stage() int {
	isPlain := e.Impairment == "" && e.Moment == "" && (e.Queue == faults.Waiting || e.Queue == faults.Held)
	switch {
	case e.Blow == NoBlow:
		return 1
	case e.Blow == faults.Redeploy:
		return 3
	case e.needed && isPlain && !e.outlasts:
		return 2
	case e.Queue == faults.Empty:
		return 4
	case e.Queue == faults.Large:
		return 6
	case e.atWriting:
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
}

func newDealer(all []Episode, r *random.Stream, memory int) *dealer {
	d := &dealer{dealt: memory, memory: memory}
	numbers := map[[5]string]int{}
	for _, e := range all {
		c := candidate{Episode: e, preference: e.risk() * int(r.Between(90, 110))}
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
	if e.Blow == faults.Pause {
		risk = risk * 85 / 100
	}
	if e.sparesOtherReplicas() {
		risk = risk * 85 / 100
	}
	return risk
}

// deal returns the episodes of the next seed.
func (d *dealer) deal(needs []need, further int) (drawn []drawnEpisode) {
	began := d.dealt
	for _, n := range needs {
		if e, found := d.best(func(c *candidate) bool { return n.accepts(c.Episode) }); found {
			drawn = append(drawn, drawnEpisode{e, n.recipe})
		}
	}
	// No further episode repeats one of its seed, or in a large space one of its round. A small space
	// would leave only the least useful episodes for the last seeds.
	mayRepeatUpTo := began
	if len(d.candidates) >= 2*seedsPerRound*further {
		mayRepeatUpTo = 0
	}
	for range further {
		if e, found := d.best(func(c *candidate) bool {
			return c.Queue != faults.Large && c.Blow != faults.Redeploy && d.lastDealt[c.whole()] <= mayRepeatUpTo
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
