//det:ring0

package scenarios

import (
	"fmt"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
)

// Episode names the parts of one episode of a plan. An episode brings messages into a state, may impair
// the brokers, strikes them, and waits until they serve again. The plan's faults with the episode's
// number carry that out.
type Episode struct {
	Queue      faults.Evidence `json:"queue"`                // The state of the messages: empty, publishing, waiting, held, delayed or large.
	Impairment string          `json:"impairment,omitempty"` // failing-writes, failing-syncs, failing-reads, slow-disk, partition, lagging-replica, reset-connections, half-open-connections, stalled-connections or cut-frames; for a repair, stale-leader, stale-follower, stale-channel-leader or stale-metadata-leader; omitted for none.
	Blow       faults.Kind     `json:"blow"`                 // kill, stop, power-loss, pause, redeploy or none; in a repair also partition.
	Moment     string          `json:"moment,omitempty"`     // during, restart-inside, after, in-recovery, in-repair, in-slow-repair or twice-in-repair; omitted for one main fault without an impairment, and without a main fault or a repair.
	Victim     string          `json:"victim,omitempty"`     // leader, follower, one, majority, all, each, consumer, member or stale; omitted for a single broker.
	Channel    string          `json:"channel,omitempty"`    // The channel whose messages wait or are held.

	Details EpisodeDetails `json:"details,omitzero"` // How the parts are carried out.
}

// EpisodeDetails says how the parts of an episode are carried out. A scenario that lists its episodes
// has keys of the same names.
type EpisodeDetails struct {
	Broker   int    `json:"broker,omitempty"`    // The number of the victim "one".
	Long     bool   `json:"long,omitempty"`      // Whether the partition, or else the outage, lasts beyond the recovery bound; for a stall or a single broker, beyond the lease.
	Error    string `json:"error,omitempty"`     // How writes or reads fail: short-writes, one-short-write, full-disk, all-reads or some-reads. How a broker becomes stale: cut-off, cut-off-and-killed, cut-off-and-paused, killed, stopped or paused.
	AllFiles bool   `json:"all_files,omitempty"` // Whether reads, writes or syncs fail in every file, and not only in those that hold messages.
	Model    string `json:"model,omitempty"`     // The model of the first power loss.
	Again    string `json:"again,omitempty"`     // When the second fault comes: when-ready, at-start, at-write, at-sync, at-read or reboot. How a stale broker leads after its repair: leads or is-elected.
	Messages int    `json:"messages,omitempty"`  // The size of a large backlog, or the number of long messages that a stale broker misses, if the brokers take that many in time.
	Idle     bool   `json:"idle,omitempty"`      // Whether the producers rest for 4 s before the main fault.
	Chained  bool   `json:"chained,omitempty"`   // Whether the next episode begins before the messages are settled.

	NewCoordinator bool `json:"new_coordinator,omitempty"` // Whether the broker that coordinates the group of the victim "member" is paused meanwhile.
}

// The values of EpisodeDetails.Error.
const shortWrites, oneShortWrite, fullDisk = "short-writes", "one-short-write", "full-disk"
const allReads, someReads = "all-reads", "some-reads"

func readErrors() []string { return []string{allReads, someReads} }

func writeErrors() []string { return []string{shortWrites, oneShortWrite, fullDisk} }

// The values of EpisodeDetails.Again.
const (
	againWhenReady = "when-ready"
	againAtStart   = "at-start"
	againAtWrite   = "at-write"
	againAtSync    = "at-sync"
	againAtRead    = "at-read"
	againReboot    = "reboot" // a power loss, as soon as the brokers are started
)

func secondBlows() []string {
	return []string{againWhenReady, againAtStart, againAtWrite, againAtSync, againAtRead, againReboot}
}

// fileOperationOf returns the file operation at which a second blow comes, if it comes at one.
func fileOperationOf(again string) (operation string, found bool) {
	if !slices.Contains([]string{againAtWrite, againAtSync, againAtRead}, again) {
		return "", false
	}
	return strings.TrimPrefix(again, "at-"), true
}

// hasChannel reports whether the episode's state of the queue is that of one channel.
func (e Episode) hasChannel() bool {
	return e.Queue != faults.Empty && (e.Queue != faults.Delayed || e.holdsMessages())
}

// holdsMessages reports whether consumers hold messages at the main fault. A restart of a whole cluster is costly,
// so one over delayed messages or a large backlog meets held ones too.
func (e Episode) holdsMessages() bool {
	isShared := e.Victim == faults.VictimAll && (e.Queue == faults.Delayed || e.Queue == faults.Large)
	return e.Queue == faults.Held || isShared
}

func queueStates() []faults.Evidence {
	return []faults.Evidence{faults.Empty, faults.Publishing, faults.Waiting, faults.Held, faults.Delayed, faults.Large}
}

func impairments() []string {
	ofBrokers := []string{"", faults.FailingWrites, faults.FailingSyncs, faults.FailingReads, faults.SlowDisk, faults.Partitioned, faults.LaggingReplica}
	return slices.Concat(ofBrokers, connectionBreaks(), faults.StaleBrokers())
}

func connectionBreaks() []string {
	return []string{faults.ResetConnections, faults.HalfOpenConnections, faults.StalledConnections, faults.CutFrames}
}

func moments() []string {
	return append([]string{"", faults.During, faults.RestartInside, faults.JustAfter, faults.InRecovery}, repairMoments()...)
}

// blows lists the main faults of all episodes.
func blows() []faults.Kind { return append(faults.MainFaults(), faults.Partition) }

func victims() []string {
	return []string{"", faults.VictimLeader, faults.VictimFollower, faults.VictimOne, faults.VictimMajority, faults.VictimAll, faults.VictimEach, faults.VictimConsumer, faults.VictimMember, faults.VictimStale}
}

// parts returns the queue, the impairment, the blow, the moment and the victim.
func (e Episode) parts() [5]string {
	return [5]string{string(e.Queue), e.Impairment, string(e.Blow), e.Moment, e.Victim}
}

// hasPart reports whether one of the episode's parts is in a list. Every graceful fault includes a stop.
func (e Episode) hasPart(list []string) bool {
	own := e.parts()
	isListed := func(part string) bool { return slices.Contains(list, part) }
	hasStop := e.Blow.Spec().Graceful && isListed(string(faults.Stop))
	return slices.ContainsFunc(own[:], isListed) || hasStop || slices.ContainsFunc(e.partsOfRepair(), isListed)
}

// partNames lists every value that a part of an episode can have, except "".
func partNames() (names []string) {
	for _, state := range queueStates() {
		names = append(names, string(state))
	}
	for _, kind := range faults.MainFaults() {
		names = append(names, string(kind))
	}
	return without(slices.Concat(names, impairments(), moments(), victims()), "")
}

// Describe returns a phrase such as "a kill of the leader during a partition, with waiting messages".
func (e Episode) Describe() string {
	if e.Repairs() {
		return e.describeRepair()
	}
	victim := map[string]string{
		faults.VictimLeader: " of the leader", faults.VictimFollower: " of a follower", faults.VictimOne: " of one broker",
		faults.VictimMajority: " of a majority", faults.VictimAll: " of all brokers", faults.VictimEach: " of each broker in turn", faults.VictimConsumer: " of a consumer",
		faults.VictimMember: " of a group's member",
	}[e.Victim]
	impairment := map[string]string{
		faults.FailingWrites: "failing writes", faults.FailingSyncs: "failing syncs", faults.SlowDisk: "slow disk operations",
		faults.Partitioned: "a partition", faults.LaggingReplica: "a replica's lag", faults.FailingReads: "failing reads",
		faults.ResetConnections: "connection resets", faults.HalfOpenConnections: "half-open connections",
		faults.StalledConnections: "stalled connections", faults.CutFrames: "resets inside a message",
	}[e.Impairment]
	phrase := e.describeBlow() + victim
	switch {
	case e.HasOnlyDiskErrors():
		phrase = impairment + victim + " without a restart"
	case e.Blow == faults.None:
		phrase = impairment
	case e.Moment == faults.JustAfter:
		phrase += " just after " + impairment
	case e.Moment == faults.RestartInside:
		phrase += " and a restart during " + impairment
	case impairment != "":
		phrase += " during " + impairment
	}
	if e.Details.NewCoordinator {
		phrase += " during a change of the coordinator"
	}
	if e.Details.Idle {
		phrase += " after an idle time"
	}
	switch {
	case e.Moment == faults.InRecovery && e.Details.Again == againReboot && !e.Blow.Spec().CutsPower:
		phrase += " and a power loss during the recovery"
	case e.Moment == faults.InRecovery:
		phrase += ", repeated during the recovery"
	}
	switch e.Queue {
	case faults.Empty:
		return phrase + ", with an empty queue"
	case faults.Publishing:
		return phrase + ", with messages being published"
	case faults.Large:
		return phrase + ", with a large backlog"
	}
	return phrase + ", with " + string(e.Queue) + " messages"
}

func (e Episode) describeBlow() string {
	if e.Blow == faults.Stop {
		return "a graceful stop"
	}
	return "a " + e.Blow.Name()
}

// WithoutImpairment returns the episode that remains if the impairment has no effect.
func (e Episode) WithoutImpairment() Episode {
	if e.Repairs() { // its broker has been stale without any impairment
		return e
	}
	e.Impairment = ""
	if e.Moment != faults.InRecovery {
		e.Moment = ""
	}
	return e
}

// validateEpisodes checks the episodes of a plan, and the faults' references to them.
func (p Plan) validateEpisodes() error {
	if len(p.Episodes) > faults.MaxFaults {
		return fmt.Errorf("there are %d episodes; a plan can have at most %d", len(p.Episodes), faults.MaxFaults)
	}
	for i, e := range p.Episodes {
		known := slices.Contains(queueStates(), e.Queue) && slices.Contains(impairments(), e.Impairment) &&
			slices.Contains(blows(), e.Blow) && slices.Contains(moments(), e.Moment) && slices.Contains(victims(), e.Victim)
		if !known {
			return fmt.Errorf("episode %d has the parts %.40q, of which one is unknown or in the wrong key; allowed: %s", i+1, e.parts(), strings.Join(partNames(), ", "))
		}
	}
	var last faults.Fault
	for _, f := range p.Faults {
		if f.Episode > len(p.Episodes) {
			return fmt.Errorf("fault %d belongs to episode %d, but the plan has %s", f.Ref, f.Episode, counted(int64(len(p.Episodes)), "episode"))
		}
		if !f.IsStep() {
			continue
		}
		beginsEpisode := last.Episode != 0 && f.Episode != last.Episode
		if f.Episode < last.Episode || f.Anchor.At < last.Anchor.At || beginsEpisode && f.Anchor.At <= last.Anchor.At+1 {
			return fmt.Errorf("fault %d of episode %d does not come after fault %d of episode %d; the steps of the episodes must be in order", f.Ref, f.Episode, last.Ref, last.Episode)
		}
		last = f
	}
	return nil
}

// describeConditions returns a phrase for the conditions of a fault, such as "5 waiting (within 3s)".
func describeConditions(list []faults.Condition) string {
	var phrases []string
	for _, c := range list {
		phrase := fmt.Sprintf("%s (within %s)", c.For, form.FormatDuration(c.Within))
		if c.For == faults.Survived {
			phrase = "every client is served, which it must be within " + form.FormatDuration(c.Count)
		} else if c.Count > 0 {
			phrase = fmt.Sprint(c.Count, " ", phrase)
		}
		phrases = append(phrases, phrase)
	}
	return strings.Join(phrases, " and ")
}

// ExpectedChaos returns about how long the chaos phase lasts, in ns. The plan's clock stops during episodes.
func (p Plan) ExpectedChaos() int64 {
	const typicalWait = 2 * second // of a step that lasts until a condition holds
	length := p.PlannedChaos()
	for i, f := range p.Faults {
		if p.beginsStep(i) && len(f.Until) > 0 {
			length += min(f.For, typicalWait)
		}
	}
	return length
}

// beginsStep reports whether the fault at an index is the first of a step that every run takes.
func (p Plan) beginsStep(i int) bool {
	f := p.Faults[i]
	return f.IsStep() && !f.IfUnserved && (i == 0 || p.Faults[i-1].Anchor.At != f.Anchor.At)
}

// PlannedChaos is ExpectedChaos without the steps that last until a condition holds.
func (p Plan) PlannedChaos() int64 {
	length := p.Phases.Chaos
	for i, f := range p.Faults {
		spec, _ := faults.Find(f.Kind)
		if !p.beginsStep(i) || !f.OnBroker() && spec.Class != faults.OfNetwork {
			continue
		}
		if len(f.Until) == 0 {
			length += f.For
		}
		if slices.ContainsFunc(f.Await, func(c faults.Condition) bool { return c.For == faults.Large }) {
			length += floodWithin
		}
		if spec.Class == faults.OfProcess || f.MetersRepair() {
			length += p.Target.TypicalRecovery()
		}
	}
	return length
}

// faultsInOrder returns the plan's faults with those of each episode in their place in time. Their
// numbers come after those of the other faults.
func (p Plan) faultsInOrder() (ordered []faults.Fault) {
	steps := slices.DeleteFunc(slices.Clone(p.Faults), func(f faults.Fault) bool { return f.Episode == 0 })
	for _, f := range p.Faults {
		if f.Episode != 0 {
			continue
		}
		waitsForEvent := f.Anchor.After != nil && f.Anchor.After.Fault == 0
		for len(steps) > 0 && (waitsForEvent || steps[0].Anchor.At < f.Anchor.At) {
			ordered, steps = append(ordered, steps[0]), steps[1:]
		}
		ordered = append(ordered, f)
	}
	return append(ordered, steps...)
}
