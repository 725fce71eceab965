//det:ring0

package scenarios

import (
	"fmt"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
	"pestle/systems/target"
)

// This file writes the fault lines of "faults: hazards", which test each hazard that the target
// promises to survive. They are ordinary lines in three groups, so their plans are like any other.

const (
	// hazardsWord is the value of the key faults that selects these lines.
	hazardsWord = "hazards"
	// hazardsName is the file name under which Parse reads them.
	hazardsName = "faults: hazards"

	// heldChannel is the channel that they add. Its consumer is slow, so it always holds messages.
	heldChannel = "held"

	// hazardsChaos is the default of phases.chaos. The groups follow it.
	hazardsChaos = "8s"

	// longestIsolation ends a partition before TCP's backoff becomes long. The elections of all
	// built-in systems are shorter.
	longestIsolation = 25 * second
)

// hazardWriter collects the lines for one scenario.
type hazardWriter struct {
	Scenario
	lines    []string
	consumer string // the target that takes a channel's consumers away
	episodes int
}

// blow is a fault on brokers, at some time after the backlog has been built.
type blow struct {
	keys  string
	delay int64
}

// hazardLines returns the list of faults as YAML, and the channel to add, or "".
func (s Scenario) hazardLines() (lines, channel string) {
	s = s.withNodes(slices.Min(s.nodes))
	w := hazardWriter{Scenario: s, consumer: ofOneChannel + heldChannel}
	channels := s.most.channels()
	alone := slices.ContainsFunc(s.variants(), func(t Target) bool { _, one := t.OneChannel(); return one })
	if alone || len(channels) == maxChannels {
		w.consumer = ofOneChannel + channels[0]
	} else if !slices.Contains(channels, heldChannel) {
		channel = s.heldChannelKeys()
	}
	const pause = "kind: pause, target: broker, for: 1200ms..1500ms, chance: 99.9%"
	w.add("kind: kill, target: producer, for: 100ms..500ms, chance: 99.9%")
	if clustered(s.Target) {
		w.addFailovers()
		w.add("group: failover, " + pause)
	} else {
		w.add(pause)
	}
	w.addCrashes()
	w.addDiskFaults()
	// No restart of a broker follows, which would bring back what the consumer held.
	w.add("kind: kill, target: " + w.consumer + ", times: 3, for: 1s, aim: 30ms..60ms, when: last")
	return strings.Join(w.lines, "\n"), channel
}

func (s Scenario) heldChannelKeys() string {
	keys := "name: " + heldChannel + ", in_flight: 500, work: 1s"
	if s.supports(target.Forget) {
		keys += ", forget: 10%"
	}
	return "{" + keys + "}"
}

func (w *hazardWriter) add(keys string) { w.lines = append(w.lines, "- {"+keys+"}") }

// addEpisode adds faults that meet a backlog. It is built for long enough that the brokers can
// recover from the previous episode first.
func (w *hazardWriter) addEpisode(group string, blows ...blow) {
	const margin = 1500 * millisecond // a container takes that long to kill on a busy machine
	lead := min(w.phases.Recovery/2+second, 8*second) / millisecond * millisecond
	w.episodes++
	name := fmt.Sprint("backlog-", w.episodes)
	away := lead + blows[len(blows)-1].delay + margin
	w.add(fmt.Sprintf("group: %s, name: %s, kind: kill, target: %s, for: %s", group, name, w.consumer, form.FormatDuration(away)))
	for _, b := range blows {
		w.add(fmt.Sprintf("%s, overlap: on, after: {fault: %s, delay: %s}", b.keys, name, form.FormatDuration(lead+b.delay)))
	}
}

// crashKeys returns the kind of fault that takes a broker down. A broker that loses messages in any
// kill is stopped. If an existing cluster lacks the commands, the line is left out with a note.
func (w *hazardWriter) crashKeys() string {
	kind := faults.Kill
	if w.Target.WhyFragile(target.FragileKill) != "" {
		kind = faults.Stop
	}
	if externalRefusal(w.Target, faults.Fault{Kind: kind, Target: faults.Leader}) != "" {
		return "kind: " + string(kind) + ", chance: 99.9%"
	}
	return "kind: " + string(kind)
}

// everyBroker returns the target that hits all brokers at once.
func (w *hazardWriter) everyBroker() string {
	if clustered(w.Target) {
		return allBrokers
	}
	return anyBroker
}

// oneBroker returns the leader as a target, or else any broker.
func (w *hazardWriter) oneBroker() string {
	if clustered(w.Target) && w.supports(target.Leader) {
		return faults.Leader
	}
	return anyBroker
}

// addFailovers comes first, because each broker still has the producer that began with it.
func (w *hazardWriter) addFailovers() {
	beyondBound := w.phases.Recovery + 2*second
	isolated, length := []string{faults.Leader}, min(beyondBound, longestIsolation)
	if !w.supports(target.Leader) { // no election can be seen to end
		isolated, length = brokersOf(w.Target), beyondBound
	}
	if w.supports(target.PeerLinks) {
		for _, broker := range isolated {
			w.add(fmt.Sprintf("group: failover, kind: partition, shape: isolate, target: %s, for: %s", broker, form.FormatDuration(length)))
		}
	}
	w.addEpisode("failover", blow{keys: fmt.Sprintf("%s, target: %s, for: %s", w.crashKeys(), w.oneBroker(), form.FormatDuration(beyondBound))})
}

func (w *hazardWriter) addCrashes() {
	w.addEpisode("crash", blow{keys: w.crashKeys() + ", target: " + w.everyBroker() + ", for: 500ms..1s"})
}

func (w *hazardWriter) addDiskFaults() {
	t := w.Target
	_, unsynced := t.CannotSync()
	if t.Existing() || t.WhyFragile(target.FragileKill) != "" {
		return
	}
	// The replicas would hide a disk error of one broker, so all brokers get it.
	all := ", target: " + w.everyBroker()
	const errorsFor = 2 * second
	// An error is optional, because a broker may make no such call while it lasts.
	failing := all + ", chance: 99.9%, for: " + form.FormatDuration(errorsFor)
	const down = ", for: 300ms..600ms"
	if t.WhyFragile(target.FragileWrite) == "" {
		kill := blow{"kind: kill" + all + down, errorsFor + 500*millisecond}
		w.addEpisode("disk", blow{keys: "kind: disk-full" + failing}, kill)
		w.addEpisode("disk", blow{keys: "kind: disk-write-short, count: 1" + failing}, kill)
	}
	switch {
	case unsynced:
		return
	case whyNoBlackout(t) != "" && clustered(t): // it relies on the other replicas
		w.addEpisode("disk", blow{keys: "kind: power-loss, target: " + w.oneBroker() + down})
		return
	case whyNoBlackout(t) != "":
		return
	}
	blackout := "kind: power-loss" + all + down
	syncsDirectories := t.WhyFragile(target.FragileDirectory) == ""
	if syncsDirectories {
		blackout += ", model: " + faults.ModelTotal
	}
	w.addEpisode("disk", blow{keys: blackout})
	if syncsDirectories && t.WhyFragile(target.FragileTear) == "" {
		w.addEpisode("disk", blow{keys: "kind: power-loss, model: " + faults.ModelPOSIX + all + down})
	}
	if t.WhyFragile(target.FragileSync) == "" {
		w.addEpisode("disk", blow{keys: "kind: fsync-error, count: 1000" + failing}, blow{blackout, errorsFor + 500*millisecond})
	}
}

// checkHazardFaults returns an error if a scenario cannot have "faults: hazards".
func (s Scenario) checkHazardFaults() error {
	switch {
	case !testsBroker(s.Target, s.most):
		return s.contradiction("faults", "is hazards, which tests a broker; to test the application, write faults: standard")
	case s.Target.Address != "":
		return s.contradiction("faults", "is hazards, but the broker at target.address gets no faults; list the broker under target.running instead")
	case s.most.ConsumeAfterChaos:
		return s.contradiction("faults", "is hazards, which needs consumers during the faults; remove workload.consume")
	}
	return s.checkTarget()
}

// hasHazardFaults reports whether the scenario has "faults: hazards".
func (s Scenario) hasHazardFaults() bool { return slices.ContainsFunc(s.faults, s.isHazardLine) }

// isHazardLine reports whether "faults: hazards" has written the line.
func (s Scenario) isHazardLine(f faultLine) bool {
	return strings.HasPrefix(s.file.Where[f.path], hazardsName+":")
}

// leavesOutHazardLine reports whether the line is one of "faults: hazards" that cannot run in a world.
// An episode is left out whole.
func (s Scenario) leavesOutHazardLine(world string, f faultLine) bool {
	if !s.isHazardLine(f) {
		return false
	}
	cause, triggered := s.causeLine(f)
	if !triggered {
		cause = f
	}
	return slices.ContainsFunc(s.faults, func(other faultLine) bool {
		inEpisode := other.path == cause.path || cause.name != "" && other.after != nil && other.after.fault == cause.name
		kind := faults.Kind(other.kind)
		impossible := whyNotInjected(world, s.Target, s.compose, kind) != "" || !faults.BySignal(kind) && s.lacksRootIn(world)
		return inEpisode && impossible
	})
}

// withHazardOmissions returns the scenario with an omission if "faults: hazards" leaves faults out
// for lack of root. That is no limit of the world, so the gate needs the policy's consent.
func (s Scenario) withHazardOmissions() Scenario {
	needsRoot := func(f faultLine) bool { return s.isHazardLine(f) && !faults.BySignal(faults.Kind(f.kind)) }
	if s.lacksRootIn(s.selectedWorld()) && slices.ContainsFunc(s.faults, needsRoot) {
		s.knownOmissions = append(slices.Clone(s.knownOmissions), forLackOfRoot())
	}
	return s
}

func forLackOfRoot() Omission {
	return Omission{
		Name:   string(faults.PowerLoss),
		Reason: "Power losses, disk faults and partitions need root, so kills take their place. A kill does not test that writes are synced.",
		Switch: "run as root",
	}
}

// isForLackOfRoot reports whether the omission stands for faults that a process without root cannot inject.
func isForLackOfRoot(o Omission) bool { return o.Gap().Replaced && o.Switch == forLackOfRoot().Switch }
