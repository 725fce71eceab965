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

	// They add these channels, whose consumers are slow and so always hold messages. The first
	// builds the backlogs. On the second, one consumer must take over from the other.
	heldChannel     = "held"
	handoverChannel = "handover"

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
	channels []string // the channels to add, as YAML
	holders  []string // the consumers that are away while a backlog is built
	episodes int
}

// blow is a fault on brokers, at some time after the backlog has been built.
type blow struct {
	keys  string
	delay int64
}

// hazardLines returns the list of faults and the channels to add, as YAML.
func (s Scenario) hazardLines() (lines string, channels []string) {
	w := hazardWriter{Scenario: s.withNodes(slices.Min(s.nodes))}
	forget := ""
	if w.supports(target.Forget) {
		forget = ", forget: 50%" // of one message at a time
	}
	w.holders = w.addChannel(heldChannel, 1, forget)
	sharers := w.addChannel(handoverChannel, 2, "")
	const pause = "kind: pause, target: broker, for: 1200ms..1500ms, chance: 99.9%"
	w.add("kind: kill, target: producer, for: 100ms..500ms, chance: 99.9%")
	if clustered(w.Target) {
		w.addFailovers()
		w.add("group: failover, " + pause)
	} else {
		w.add(pause)
	}
	w.addCrashes()
	w.addDiskFaults()
	w.addHandovers(sharers)
	return strings.Join(w.lines, "\n"), w.channels
}

// addChannel returns the consumers of the named channel, which it adds unless the scenario has it.
// If there is no room for it, it returns the consumers of the channel that has the most.
func (w *hazardWriter) addChannel(name string, consumers int, moreKeys string) []string {
	own := w.most.channels()
	limitedToOne := slices.ContainsFunc(w.variants(), func(t Target) bool { _, one := t.OneChannel(); return one })
	switch {
	case limitedToOne || len(own)+len(w.channels) == maxChannels:
		bySize := func(a, b string) int { return len(w.consumersOf(a)) - len(w.consumersOf(b)) }
		return w.consumersOf(slices.MaxFunc(own, bySize))
	case slices.Contains(own, name):
		return w.consumersOf(name)
	}
	work := form.FormatDuration(min(2*second, w.most.MsgTimeout/2/millisecond*millisecond))
	w.channels = append(w.channels, fmt.Sprintf("{name: %s, consumers: %d, in_flight: 500, work: %s%s}", name, consumers, work, moreKeys))
	var names []string
	for n := 1; n <= consumers; n++ {
		names = append(names, fmt.Sprint(ofOneChannel, name, "-", n))
	}
	return names
}

func (w *hazardWriter) consumersOf(channel string) (names []string) {
	for _, c := range w.most.Consumers {
		if c.Channel == channel {
			names = append(names, c.Name)
		}
	}
	return names
}

// testSecondLeases makes the consumers of "faults: hazards" ignore a message twice, because a broker
// may keep the lease of a redelivery in another way than the first one.
func (s Scenario) testSecondLeases(p *Plan) {
	if !s.hasHazardFaults() {
		return
	}
	for i := range p.Workload.Consumers {
		c := &p.Workload.Consumers[i]
		c.ForgetsTwice = c.ForgetPermille > 0
	}
}

func (w *hazardWriter) add(keys string) { w.lines = append(w.lines, "- {"+keys+"}") }

// addAfter adds a fault that starts a delay after the named one, whatever other faults are active.
func (w *hazardWriter) addAfter(name string, delay int64, keys string) {
	w.add(fmt.Sprintf("%s, overlap: on, after: {fault: %s, delay: %s}", keys, name, form.FormatDuration(delay)))
}

func killKeys(process string, length int64) string {
	return fmt.Sprintf("kind: kill, target: %s, for: %s", process, form.FormatDuration(length))
}

// addEpisode adds faults that meet a backlog. It is built for long enough that the brokers can
// recover from the previous episode first.
func (w *hazardWriter) addEpisode(group string, blows ...blow) {
	const margin = 1500 * millisecond // a container takes that long to kill on a busy machine
	lead := min(w.phases.Recovery/2+second, 8*second) / millisecond * millisecond
	w.episodes++
	name := fmt.Sprint("backlog-", w.episodes)
	away := lead + blows[len(blows)-1].delay + margin
	w.add(fmt.Sprintf("group: %s, name: %s, %s", group, name, killKeys(w.holders[0], away)))
	for _, holder := range w.holders[1:] {
		w.addAfter(name, 0, killKeys(holder, away))
	}
	for _, b := range blows {
		w.addAfter(name, lead+b.delay, b.keys)
	}
}

// addHandovers kills two consumers of a channel in turn, because only one of them may hold messages.
// Each stays away until a broker can have noticed. No restart of a broker follows, which would
// bring back what they held.
func (w *hazardWriter) addHandovers(consumers []string) {
	const longestSession = 6 * second // after which a system without leases has noticed a dead consumer
	noticed := longestSession
	if w.supports(target.Lease) {
		noticed = min(w.most.MsgTimeout, longestIsolation)
	}
	for _, name := range consumers[:min(2, len(consumers))] {
		w.add(killKeys(name, noticed+2*second) + ", aim: 30ms..60ms, when: last")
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
	switch {
	case !w.supports(target.PeerLinks):
	case w.supports(target.Leader):
		w.addIsolation(faults.Leader, min(beyondBound, longestIsolation), true)
		w.addIsolation(faults.Leader, min(beyondBound, longestIsolation), false)
	default: // no election can be seen to end
		for _, broker := range brokersOf(w.Target) {
			w.addIsolation(broker, beyondBound, true)
		}
	}
	const extension = 8 * second // the checker adds a broker's slowest start to the bound
	w.addEpisode("failover", blow{keys: fmt.Sprintf("%s, target: %s, for: %s", w.crashKeys(), w.oneBroker(), form.FormatDuration(beyondBound+extension))})
}

// addIsolation cuts a broker off from the others. One that has acknowledged messages alone may pass
// them on when it returns, so only a crash in between shows that they were at risk.
func (w *hazardWriter) addIsolation(broker string, length int64, crashes bool) {
	w.episodes++
	name := fmt.Sprint("isolation-", w.episodes)
	w.add(fmt.Sprintf("group: failover, name: %s, kind: partition, shape: isolate, target: %s, for: %s", name, broker, form.FormatDuration(length)))
	if crashes {
		w.addAfter(name, length/2/millisecond*millisecond, w.crashKeys()+", target: same, for: 300ms")
	}
}

// addCrashes meets messages in three states: delivered but unfinished, being recovered, and waiting.
func (w *hazardWriter) addCrashes() {
	crash := w.crashKeys() + ", target: " + w.everyBroker() + ", for: 500ms..1s"
	const name = "unfinished"
	w.add("group: crash, name: " + name + ", " + crash)
	w.addAfter(name, 0, killKeys(w.holders[0], second)) // so it never finishes what it holds
	// In a cluster, the other replicas would hide what a kill in the recovery has cost.
	if !clustered(w.Target) && w.Target.WhyFragile(target.FragileKill) == "" && !w.Target.Existing() {
		w.add(`group: crash, kind: kill, target: broker, for: 300ms, chance: 99.9%, after: {point: "write *"}`)
	}
	w.addEpisode("crash", blow{keys: crash})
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
		syncsFail := blow{keys: "kind: fsync-error, count: 1000" + failing}
		// While no sync succeeds, whatever is acknowledged before its sync is certain to be lost.
		w.addEpisode("disk", syncsFail, blow{blackout, errorsFor - 500*millisecond})
		// Afterwards, a broker may trust a later sync. One that exits at the failed sync of a directory
		// would never get that far.
		fileSyncsFail := blow{keys: syncsFail.keys + ", action: " + faults.ActionFilesOnly}
		w.addEpisode("disk", fileSyncsFail, blow{blackout, errorsFor + 500*millisecond})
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
	allowed := s.allowsPrivilegedDisks() || s.compose.Allows(AllowPowerLoss)
	return slices.ContainsFunc(s.faults, func(other faultLine) bool {
		inEpisode := other.path == cause.path || cause.name != "" && other.after != nil && other.after.fault == cause.name
		kind := faults.Kind(other.kind)
		impossible := whyNotInjected(world, s.Target, allowed, kind) != "" || !faults.BySignal(kind) && s.lacksRootIn(world)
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
