//det:ring0

package scenarios

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"pestle/faults"
	"pestle/hazards"
	"pestle/internal/form"
	"pestle/internal/worlds"
	"pestle/systems/target"
)

// This file handles the key episodes, and gives the episodes their place in a plan.

const (
	episodesKey = "episodes"
	maxEpisodes = 50 // keeps a plan for the largest cluster within faults.MaxFaults

	// furtherEpisodesFor is about the time that "faults: hazards" spends on the recoveries from the
	// episodes that no hazard needs.
	furtherEpisodesFor = 16 * second
	fewestFurther      = 2
	// furtherRepairsFor is that time for a cluster, whose episodes have more recoveries.
	furtherRepairsFor = 6 * second

	// The delays that "faults: hazards" gives to messages. The shortest still has time left at a slow blow.
	shortestDelay, longestDelay = 3 * second, 4 * second
)

func episodeKeys() []form.Key {
	count := form.Key{
		Path: episodesKey, Shape: form.Number, OrList: true, Lo: 0, Hi: maxEpisodes,
		About: "The number of episodes that a seed draws in addition to those that test the hazards. With faults: hazards, the default is 8 for one broker and 3 for a cluster, or fewer for a system that restarts slowly. A scenario that lists its faults has episodes only with this key. They then run before its groups, and leave out what the seed's settings are documented not to survive. In place of the number, a list gives exactly the episodes to run, and the scenario then has only the faults that it lists.",
	}
	return append([]form.Key{count}, listedEpisodeKeys()...)
}

func omittedPartsKey(list string) form.Key {
	return form.Key{
		Path: list + "[]." + episodesKey, Shape: form.Slugs, Hi: maxOmissions,
		About: "The parts that no episode has while the trigger is left out, such as partition or slow-disk. The list can also name models of a power loss.",
	}
}

// hasEpisodes reports whether the scenario's plans have episodes. Faults from the command line
// replace those of a file's key episodes too.
func (s Scenario) hasEpisodes() bool {
	replaced := s.fromCommandLine("faults") && !s.fromCommandLine(episodesKey)
	return s.hasHazardFaults() || s.hasKey(episodesKey) && !replaced
}

// checkEpisodes returns an error if the scenario asks for episodes that it cannot have.
func (s Scenario) checkEpisodes() error {
	switch {
	case !s.hasEpisodes() || s.hasHazardFaults():
		return s.checkListedEpisodes()
	case s.isStandard() || s.SweepsFiles():
		return s.contradiction(episodesKey, "needs a list of faults or faults: hazards, not faults: %s; remove it", s.mode)
	}
	if why := s.whyNoEpisodes(); why != "" {
		return s.contradiction(episodesKey, "is set, %s", why)
	}
	return s.checkListedEpisodes()
}

// whyNoEpisodes returns a clause that says why the scenario cannot have episodes and what to do, or "".
func (s Scenario) whyNoEpisodes() string {
	switch {
	case !testsBroker(s.Target, s.most):
		return "which tests a broker; to test the application, write faults: standard"
	case s.most.ConsumeAfterChaos:
		return "which needs consumers during the faults; remove workload.consume"
	}
	return ""
}

// withOmittedParts returns the scenario with the parts of episodes that its omissions leave out.
func (s Scenario) withOmittedParts() (Scenario, error) {
	allowed := append(partNames(), faults.ModelPOSIX, faults.ModelUntorn, faults.ModelTotal)
	for _, list := range []string{omitsKey, avoidableKey} {
		for i := range s.file.Count(list) {
			at := form.Join(list, strconv.Itoa(i))
			parts := s.file.List(at+"."+episodesKey, nil)
			if wrong := without(parts, allowed...); len(wrong) > 0 {
				return s, s.contradiction(at+"."+episodesKey, "include %q%s allowed: %s", wrong[0], form.OrSemicolon(form.DidYouMean(wrong[0], allowed)), strings.Join(allowed, ", "))
			}
			if slices.ContainsFunc(s.knownOmissions, func(o Omission) bool { return o.Name == s.file.Text(at+".name") }) {
				s.omittedParts = append(s.omittedParts, parts...)
			}
		}
	}
	return s, nil
}

// crashLine returns a line for the fault without which the episodes test little. A broker that loses
// messages in any kill is stopped instead.
func (s Scenario) crashLine() faultLine {
	f := faultLine{kind: string(faults.Kill), target: anyBroker, chance: 1000}
	if s.Target.WhyFragile(hazards.FragileKill) != "" {
		f.kind = string(faults.Stop)
	}
	return f
}

func (s Scenario) furtherEpisodes() int {
	if s.hasKey(episodesKey) && s.file.Count(episodesKey) == 0 {
		return int(s.file.Number(episodesKey))
	}
	if clustered(s.Target) {
		return int(furtherRepairsFor / s.Target.TypicalRecovery())
	}
	return max(fewestFurther, int(furtherEpisodesFor/s.Target.TypicalRecovery()))
}

// addEpisodes extends the chaos phase by the episodes that strike the brokers. It returns the writer
// that has their faults, or nil if the plan has no episodes.
func (s Scenario) addEpisodes(seed uint64, p *Plan) *stepWriter {
	if !s.hasEpisodes() || len(p.Workload.durableChannels()) == 0 {
		return nil
	}
	groups := episodeGroups()
	if s.hasHazardFaults() {
		groups = p.Groups
		s.delayMessages(p)
	}
	w := &stepWriter{space: s.episodeSpace(p.Workload, groups), plan: p, at: p.Phases.Chaos + faults.Clearance}
	// A failure of Pestle's own cluster is repeated in the simulator, which has no file operations.
	isOwnCluster := Own(s.Target) && clustered(s.Target)
	w.traces = !isOwnCluster && filePointsRunIn(s.selectedWorld(), s.Target) == nil
	if s.listsEpisodes() {
		s.writeListedEpisodes(seed, w)
	} else {
		s.writeDrawnEpisodes(seed, w)
	}
	p.Phases.Chaos = w.at + faults.Clearance
	return w
}

func (s Scenario) writeDrawnEpisodes(seed uint64, w *stepWriter) {
	w.space.plainDisks = s.keepsDisksPlain(seed, w.space)
	channel := w.plan.Workload.channelFor(heldChannel, slices.MinFunc)
	for i, e := range w.space.draw(seed, s.furtherEpisodes()) {
		switch {
		case e.Repairs():
			e.Channel = w.plan.Workload.channelFor(handoverChannel, slices.MaxFunc)
		case e.hasChannel():
			e.Channel = channel
		}
		w.write(e, stream(seed, []string{episodesKey, strconv.Itoa(i)}, "details"))
	}
}

// keepsDisksPlain reports whether a seed leaves the impaired disks and the models of a power loss to its
// neighbours. Those put a cluster on FUSE for the whole run, which slows the scenario's own faults down.
// Only an odd seed does so, and only if the settings of both neighbours allow all that its own do.
func (s Scenario) keepsDisksPlain(seed uint64, own episodeSpace) bool {
	isRealCluster := clustered(s.Target) && len(s.nodes) == 1 && !worlds.IsSimulated(s.selectedWorld())
	if own.thorough || !isRealCluster || seed%2 == 0 || slices.Contains(own.leftOut, faults.ModelPOSIX) {
		return false
	}
	allowsLess := func(neighbour uint64) bool {
		other := own
		other.target = s.drawSettings(neighbour).Target
		return len(other.list()) < len(own.list())
	}
	return !allowsLess(seed+1) && (seed == 1 || !allowsLess(seed-1))
}

// addHandover ends the faults of a plan with the episode that kills a consumer. No restart of a broker
// follows, which would bring back what that consumer held.
func (s Scenario) addHandover(w *stepWriter, p *Plan) {
	if w == nil {
		return
	}
	for _, f := range p.Faults { // it must also follow what a fault with "when: last" triggers
		if after := f.Anchor.After; after != nil && after.Fault != 0 {
			end := p.Faults[after.Fault-1].Anchor.At + after.Delay + f.For + faults.Settle
			p.Phases.Chaos = max(p.Phases.Chaos, end)
		}
	}
	if !s.listsEpisodes() && !slices.Contains(s.omittedParts, faults.VictimConsumer) {
		w.at = p.Phases.Chaos + faults.Clearance
		channel := p.Workload.channelFor(handoverChannel, slices.MaxFunc)
		w.writeDrawnRebalances(channel)
		if w.drawsFreeze(channel) {
			w.writeFreeze(channel)
			w.at += faults.Clearance
		}
		if w.space.needs(handoverOn(channel), p.Seed) {
			w.writeHandover(channel, s.hasHazardFaults())
		}
		p.Phases.Chaos = w.at + faults.Clearance
	}
	p.Faults = appendFaults(p.Faults, w.faults)
	if s.hasHazardFaults() {
		s.addClosingWindow(p)
	}
}

// addClosingWindow adds the quiet window that follows the episodes. The brokers serve by then, so it need
// not outlast the recovery bound, and only has to show steady progress.
func (s Scenario) addClosingWindow(p *Plan) {
	const shortest, sends = 10 * second, 20
	before := len(p.Phases.Quiet)
	s.addQuietWindow(&p.Phases)
	if len(p.Phases.Quiet) == before || p.Phases.Silence > 0 {
		return
	}
	slowest := slices.MaxFunc(p.Workload.Producers, func(a, b Producer) int { return cmp.Compare(a.Interval, b.Interval) })
	window := &p.Phases.Quiet[before]
	window.To = min(window.To, window.From+max(shortest, sends*slowest.Interval))
	p.Phases.Chaos = window.To
}

// channelFor returns the named channel if the workload has it, and otherwise the one that has the
// fewest or the most consumers.
func (w Workload) channelFor(name string, choose func([]string, func(a, b string) int) string) string {
	channels := w.durableChannels()
	if slices.Contains(channels, name) {
		return name
	}
	return choose(channels, func(a, b string) int { return cmp.Compare(len(w.consumersOf(a)), len(w.consumersOf(b))) })
}

// delayMessages makes a workload of "faults: hazards" defer some messages and requeue some with a delay,
// as far as the system and its client can. The drain must have time for that. A file's drain is made
// longer if the command line has replaced the faults that it was chosen for.
func (s Scenario) delayMessages(p *Plan) {
	// Only a system file says what a client program can do.
	mayLackDelays := s.most.Client == target.ByCommand && s.Target.Description == nil
	losesDelayed := s.Target.WhyFragile(hazards.FragileKill) != "" || s.Target.WhyFragile(hazards.FragileDelay) != ""
	if mayLackDelays || losesDelayed {
		return
	}
	defers := s.supports(target.Defer) && !s.hasKey("workload.defer")
	requeues := s.supports(target.Requeue, target.RequeueDelay) && (s.most.Client == "" || s.most.Client == target.ByCommand)
	delayed := p.Workload.withDelays(defers, requeues)
	if s.fromCommandLine("faults") && delayed.leastDrain() > p.Phases.DrainWithin {
		p.Phases.makeDrainFit(delayed)
	}
	if delayed.leastDrain() <= p.Phases.DrainWithin {
		p.Workload = delayed
	}
}

// withDelays returns the workload with the deferrals and the delayed requeues of "faults: hazards".
func (w Workload) withDelays(defers, requeues bool) Workload {
	const sharePermille = 100
	w.Producers, w.Consumers = slices.Clone(w.Producers), slices.Clone(w.Consumers)
	for i := range w.Producers {
		if x := &w.Producers[i]; defers && x.DeferPermille == 0 {
			x.DeferPermille, x.DeferMin, x.DeferMax = sharePermille, shortestDelay, longestDelay
		}
	}
	for i := range w.Consumers {
		if c := &w.Consumers[i]; requeues && c.Channel == heldChannel && c.RequeuePermille == 0 {
			c.RequeuePermille, c.RequeueDelay = sharePermille, shortestDelay
		}
	}
	return w
}

// leastDrain returns the time that the last message may need to be sent, deferred and requeued.
func (w Workload) leastDrain() int64 { return w.longestSend() + w.maxMessageDelay() }

// makeDrainFit extends the drain until it has time for a recovery and for the workload's last message.
func (p *Phases) makeDrainFit(w Workload) {
	p.DrainWithin = min(max(p.DrainWithin, w.leastDrain()+p.Recovery), maxDrain)
}
