package shrink

import (
	"cmp"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/faults"
	"pestle/scenarios"
)

// This file cuts the plan of a run with real processes down to what bears on one violation.

// OnlyEpisode returns a plan with one episode of p, counted from 1, and no other fault. The episode keeps its
// number, and the chaos phase ends soon after it. If the verdict of p's run has violations, the plan
// requires only their properties, because so short a run cannot check the others.
func OnlyEpisode(p scenarios.Plan, number int, recorded checker.Verdict) scenarios.Plan {
	if symptoms := Symptoms(recorded); len(symptoms) > 0 {
		p = requiring(p, symptoms...)
	}
	return withFaultsTogether(keepFaults(p, Trial{}, func(f faults.Fault) bool { return f.Episode == number }))
}

// requiring returns a plan that requires only the properties of some symptoms. It reads the replicas
// only if a property's first symptom was found there.
func requiring(p scenarios.Plan, symptoms ...Symptom) scenarios.Plan {
	p = clonePlan(p)
	p.Properties, p.Claims = nil, nil
	onReplica := false
	for _, s := range symptoms {
		if !slices.Contains(p.Properties, s.Property) {
			p.Properties = append(p.Properties, s.Property)
			onReplica = onReplica || s.Violation.Code == checker.CauseMissingOnReplica
		}
	}
	p.Phases.ReadReplicas = p.Phases.ReadReplicas && onReplica
	return p
}

func checksProgress(p scenarios.Plan) bool {
	inQuietWindows := []string{checker.ProducerProgress, checker.ConsumerProgress, checker.ApplicationProgress}
	return slices.ContainsFunc(p.Properties, func(property string) bool { return slices.Contains(inQuietWindows, property) })
}

// waitsForEvent reports whether a fault outside an episode waits for something else than another fault.
func waitsForEvent(f faults.Fault) bool {
	return f.Episode == 0 && f.Anchor.After != nil && f.Anchor.After.Fault == 0
}

// withoutIdleTime removes the episodes that have no fault left, and moves the faults together.
func withoutIdleTime(p scenarios.Plan) scenarios.Plan {
	return withFaultsTogether(withoutEmptyEpisodes(clonePlan(p)))
}

// withFaultsTogether moves the faults together, and ends the chaos phase after them. A plan that checks
// progress gets one quiet window at the end.
func withFaultsTogether(p scenarios.Plan) scenarios.Plan {
	p = clonePlan(p)
	if slices.ContainsFunc(p.Faults, waitsForEvent) { // such a fault does not move
		return p
	}
	var timed []*faults.Fault
	for i := range p.Faults {
		if f := &p.Faults[i]; f.Anchor.After == nil {
			timed = append(timed, f)
		}
	}
	slices.SortStableFunc(timed, func(a, b *faults.Fault) int { return cmp.Compare(a.Anchor.At, b.Anchor.At) })
	var skipped, busyUntil int64 // busyUntil is a time of the original plan
	for _, f := range timed {
		skipped += max(0, f.Anchor.At-busyUntil-tail)
		busyUntil = max(busyUntil, f.Anchor.At+lengthOf(*f, p.Faults))
		f.Anchor.At -= skipped
	}
	end := max(busyUntil-skipped+tail, minChaos)
	var window int64
	for _, q := range p.Phases.Quiet {
		window = max(window, q.To-q.From)
	}
	p.Phases.Chaos, p.Phases.Quiet, p.Workload.Deeds, p.Groups = end, nil, nil, nil
	if window > 0 && checksProgress(p) {
		p.Phases.Chaos, p.Phases.Quiet = end+window, []scenarios.Quiet{{From: end, To: end + window}}
	}
	return p
}

// lengthOf returns the time of the plan's clock that a fault takes, with the faults that it triggers.
func lengthOf(f faults.Fault, all []faults.Fault) int64 {
	if f.Episode != 0 { // the clock stops for it
		return 0
	}
	length := f.For
	for _, effect := range all {
		if after := effect.Anchor.After; after != nil && after.Fault == f.Ref {
			length = max(length, after.Delay+lengthOf(effect, all))
		}
	}
	return length
}

// withoutEmptyEpisodes renumbers the episodes that still have a fault. It changes the faults of p.
func withoutEmptyEpisodes(p scenarios.Plan) scenarios.Plan {
	numbers, all := episodesOf(p), p.Episodes
	p.Episodes = nil
	for _, number := range numbers {
		p.Episodes = append(p.Episodes, all[number-1])
	}
	for i := range p.Faults {
		p.Faults[i].Episode = slices.Index(numbers, p.Faults[i].Episode) + 1
	}
	return p
}

// shortWarmUp is the number of acks that show that a system serves the workload.
const shortWarmUp = 20

// withLeanWorkload keeps only the channel and the side topic of a violation, and the values only if
// it concerns them.
func withLeanWorkload(p scenarios.Plan, s Symptom) scenarios.Plan {
	p = clonePlan(p.WithOnlyTopics(s.Violation.Topic))
	p.Features = nil
	p.Phases.WarmUpAcks = min(p.Phases.WarmUpAcks, shortWarmUp)
	if s.Property != checker.LastValue {
		p.Workload.Values = scenarios.Values{}
	}
	if p.Demands().HasService { // it may need any channel
		return p
	}
	return withOnlyChannel(p, channelToKeep(p, s.Violation))
}

// channelToKeep returns the channel of a violation, or else that of the first fault on a consumer, or
// else the first one.
func channelToKeep(p scenarios.Plan, v checker.Violation) string {
	consumers := p.Workload.Consumers
	if slices.ContainsFunc(consumers, func(c scenarios.Consumer) bool { return c.Channel == v.Channel }) {
		return v.Channel
	}
	for _, f := range p.Faults {
		if at := slices.IndexFunc(consumers, func(c scenarios.Consumer) bool { return c.Name == f.Target }); at >= 0 {
			return consumers[at].Channel
		}
	}
	return consumers[0].Channel
}

// withOnlyChannel removes the consumers of the other channels. The faults on those hit the first consumer
// of this channel instead, because they may have built the backlog.
func withOnlyChannel(p scenarios.Plan, channel string) scenarios.Plan {
	all := p.Workload.Consumers
	p.Workload.Consumers = slices.DeleteFunc(slices.Clone(all), func(c scenarios.Consumer) bool { return c.Channel != channel })
	for _, c := range all {
		if c.Channel != channel {
			rename(&p, c.Name, p.Workload.Consumers[0].Name)
		}
	}
	for i := range p.Episodes {
		if e := &p.Episodes[i]; e.Channel != "" {
			e.Channel = channel
		}
	}
	return p
}

// withPlainClients makes the consumers finish each message at once, and the producers defer none. That
// shortens the drain. An episode with delayed messages then gets waiting ones.
func withPlainClients(p scenarios.Plan) scenarios.Plan {
	p = clonePlan(p)
	for i := range p.Workload.Consumers {
		c := &p.Workload.Consumers[i]
		*c = scenarios.Consumer{Name: c.Name, Channel: c.Channel, InFlight: c.InFlight, Seed: c.Seed}
	}
	for i := range p.Workload.Producers {
		x := &p.Workload.Producers[i]
		x.DeferPermille, x.DeferMin, x.DeferMax = 0, 0, 0
	}
	for i := range p.Episodes {
		if e := &p.Episodes[i]; e.Queue == faults.Delayed {
			e.Queue = faults.Waiting
		}
	}
	return p
}

// An episodeEdit makes an episode simpler. It leaves the plan's faults as they are, so it takes effect only
// through a scenario file.
type episodeEdit func(*scenarios.Episode)

// episodeEdits lists the edits, those that save the most first.
func episodeEdits() []episodeEdit {
	return []episodeEdit{dropImpairment, dropSecondBlow, shortenOutage, dropTears}
}

func dropImpairment(e *scenarios.Episode) {
	if e.Repairs() { // the repair stays, and its main fault goes
		e.Blow, e.Victim, e.Moment, e.Details.Model = faults.None, "", faults.InRepair, ""
		return
	}
	if e.Impairment == "" || e.Blow == faults.None {
		return
	}
	e.Impairment, e.Details.Error, e.Details.AllFiles, e.Details.Long = "", "", false, false
	if e.Details.Again == "" {
		e.Moment = ""
	}
}

func dropSecondBlow(e *scenarios.Episode) {
	if e.Details.Again == "" || e.Repairs() {
		e.Details.Again = ""
		return
	}
	e.Moment, e.Details.Again = "", "" // with an impairment, the default moment applies
	if !e.Blow.Spec().CutsPower {
		e.Details.Model = ""
	}
}

func shortenOutage(e *scenarios.Episode) { e.Details.Long = false }

// dropTears makes a power loss drop every unsynced write, so that it leaves less to chance.
func dropTears(e *scenarios.Episode) {
	e.Details.Model = strings.Replace(e.Details.Model, faults.ModelPOSIX, faults.ModelUntorn, 1)
}

// publishUntilPowerLoss makes a power loss follow a burst of acks. With fewer acks, a broker's periodic sync
// can fall between the last one and the blow, and the run passes by chance.
func publishUntilPowerLoss(e *scenarios.Episode) {
	if e.Blow.Spec().CutsPower && e.Queue != faults.Large && !e.Repairs() {
		e.Queue = faults.Publishing
	}
}

// withEdited returns a plan with an edited episode, counted from 0.
func withEdited(p scenarios.Plan, episode int, edits ...episodeEdit) scenarios.Plan {
	p = clonePlan(p)
	for _, edit := range edits {
		edit(&p.Episodes[episode])
	}
	return p
}
