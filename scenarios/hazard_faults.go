//det:ring0

package scenarios

import (
	"fmt"
	"slices"

	"pestle/faults"
	"pestle/internal/form"
	"pestle/systems/target"
)

// This file prepares a scenario with "faults: hazards" for its episodes, which test each hazard that the
// target promises to survive. The episodes depend on the seed, so Expand draws them.

const (
	// hazardsWord is the value of the key faults that selects the episodes.
	hazardsWord = "hazards"
	// hazardsName is the file name under which Parse reads what the word adds.
	hazardsName = "faults: hazards"

	// hazardLines precede the episodes. The pause outlasts a send, which is therefore tried again.
	hazardLines = `
- {kind: kill, target: producer, for: 100ms..500ms, chance: 99.9%}
- {kind: pause, target: broker, for: 1200ms..1500ms, chance: 99.9%}
`
	// hazardsChaos is the default of phases.chaos, which is the time for those lines.
	hazardsChaos = "3s"

	// The word adds these channels, whose consumers are slow and so always hold messages. The first
	// builds the backlogs. On the second, one consumer must take over from the other.
	heldChannel     = "held"
	handoverChannel = "handover"
	// The consumer of this channel leaves for the later episodes, so that its backlog meets many restarts.
	keptChannel = "kept"
)

// hazardChannels returns the channels to add, as YAML. A channel is left out if the scenario has it, or
// has no room for it.
func (s Scenario) hazardChannels() (added []string) {
	if slices.ContainsFunc(s.variants(), func(t Target) bool { _, one := t.OneChannel(); return one }) {
		return nil
	}
	own := s.most.channels()
	work := form.FormatDuration(min(second, s.most.MsgTimeout/2/millisecond*millisecond))
	add := func(name, keys string) {
		if len(own)+len(added) < maxChannels && !slices.Contains(own, name) {
			added = append(added, fmt.Sprintf("{name: %s, in_flight: 500, %s}", name, keys))
		}
	}
	forget := ""
	if s.supports(target.Forget) {
		forget = ", forget: 50%" // of one message at a time
	}
	add(heldChannel, "consumers: 1, work: "+work+forget)
	add(handoverChannel, "consumers: 2, work: "+work)
	add(keptChannel, "consumers: 1")
	return added
}

// testSecondLeases makes the consumers of "faults: hazards" and of listed episodes ignore a message twice,
// because a broker may keep the lease of a redelivery in another way than the first one.
func (s Scenario) testSecondLeases(p *Plan) {
	if !s.hasHazardFaults() && !s.listsEpisodes() {
		return
	}
	for i := range p.Workload.Consumers {
		c := &p.Workload.Consumers[i]
		c.ForgetsTwice = c.ForgetPermille > 0
	}
}

// shortenJournalFiles makes a single node of Pestle's broker begin new journal files during the episodes.
// Only then does it record what is committed, so a restart would otherwise skip half of its recovery.
func (s Scenario) shortenJournalFiles(p *Plan) {
	const fileSize, usualCache = 256 << 10, 16 << 20
	isOwnNode := Own(s.Target) && !clustered(s.Target) && !s.Target.Existing()
	if s.hasHazardFaults() && isOwnNode && p.Target.Knobs == nil {
		p.Target.Knobs = &Knobs{FileSize: fileSize, Cache: usualCache}
	}
}

// shortenLogs gives a cluster small segments and early snapshots in every second seed. A replica that falls
// behind is then soon past what the others keep in their logs, and needs another kind of repair.
func (s Scenario) shortenLogs(seed uint64, p *Plan) {
	if s.hasHazardFaults() && clustered(s.Target) && seed%2 == 0 {
		p.Target = p.Target.WithShortLogs()
	}
}

// checkHazardFaults returns an error if a scenario cannot have "faults: hazards".
func (s Scenario) checkHazardFaults() error {
	if why := s.whyNoEpisodes(); why != "" {
		return s.contradiction("faults", "is hazards, %s", why)
	}
	return s.checkTarget()
}

// hasHazardFaults reports whether the scenario has "faults: hazards".
func (s Scenario) hasHazardFaults() bool { return s.mode == hazardFaults }

// withHazardOmissions returns the scenario with an omission if its episodes leave faults out for
// lack of root or of a permission. That is no limit of the world, so the gate needs the policy's consent. Another
// omission names the faults that no episode has.
func (s Scenario) withHazardOmissions() Scenario {
	asRoot := s
	asRoot.unprivileged = false
	drawsEpisodes := s.hasEpisodes() && !s.listsEpisodes()
	lacksRoot := s.siteIn(s.selectedWorld()).obstacleTo(onAnyBroker(faults.PowerLoss), ofRoot) != nil
	if drawsEpisodes && lacksRoot && asRoot.episodeSpace(s.most, nil).needsRoot() {
		s.knownOmissions = append(slices.Clone(s.knownOmissions), forLackOfRoot())
	}
	if drawsEpisodes && s.lacksPermittedPowerLoss() {
		s.knownOmissions = append(slices.Clone(s.knownOmissions), forLackOfPermission())
	}
	if s.hasHazardFaults() {
		s.knownOmissions = append(slices.Clone(s.knownOmissions), omissionOfOtherFaults(s.Target))
	}
	return s
}

func forLackOfRoot() Omission {
	return Omission{
		Name:   string(faults.PowerLoss),
		Reason: "Power losses, disk faults and network faults need root, so kills take their place. A kill does not test that writes are synced.",
		Switch: "run as root",
	}
}

func forLackOfPermission() Omission {
	return Omission{
		Name:   string(faults.PowerLoss),
		Reason: "Power losses and disk faults need a privileged container, so kills take their place. A kill does not test that writes are synced.",
		Switch: allowPowerLoss,
	}
}

// lacksPermittedPowerLoss reports whether the episodes would cut the power if compose.allow permitted that,
// and no omission says so yet.
func (s Scenario) lacksPermittedPowerLoss() bool {
	isOmitted := slices.ContainsFunc(s.knownOmissions, func(o Omission) bool { return o.Name == string(faults.PowerLoss) })
	if isOmitted || !s.siteIn(s.selectedWorld()).lacksOnlyPermission(faults.PowerLoss) {
		return false
	}
	permitted := s.episodeSpace(s.most, nil)
	permitted.injects = append(permitted.injects, faults.PowerLoss)
	return permitted.allowsBlow(faults.PowerLoss)
}

// isForLackOfRoot reports whether the omission stands for faults that a process without root cannot inject.
func isForLackOfRoot(o Omission) bool { return o.Gap().Replaced && o.Switch == forLackOfRoot().Switch }
