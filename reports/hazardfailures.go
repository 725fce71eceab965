package reports

import (
	"cmp"
	"slices"

	"pestle/checker"
	"pestle/faults"
	"pestle/hazards"
)

// HazardFailures names the hazards under which a broker failed.
type HazardFailures struct {
	Failed    []string `json:"failed_hazards,omitempty"`    // the hazards that every suspect of some violation has
	Suspected []string `json:"suspected_hazards,omitempty"` // the other hazards that may have caused a violation
}

// Add adds the hazards of another violation.
func (h *HazardFailures) Add(other HazardFailures) {
	union := func(a, b []string) []string { return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b)))) }
	h.Failed = union(h.Failed, other.Failed)
	h.Suspected = slices.DeleteFunc(union(h.Suspected, other.Suspected), func(name string) bool { return slices.Contains(h.Failed, name) })
	if len(h.Suspected) == 0 {
		h.Suspected = nil
	}
}

// Decide returns the hazards with their status, which every report shows. One under which the broker failed
// has been tested, even if the run ended before it could count that. The result is nil only if the list is.
func (h HazardFailures) Decide(list []checker.Hazard) Hazards {
	list = slices.Clone(list)
	for i := range list {
		one := &list[i]
		switch {
		case one.Status == checker.HazardFailed || slices.Contains(h.Failed, one.Name):
			one.Status, one.Tested = checker.HazardFailed, true
		case one.Status == checker.HazardSuspected || slices.Contains(h.Suspected, one.Name):
			one.Status = checker.HazardSuspected
		case one.Tested:
			one.Status = checker.HazardTested
		default:
			one.Status = checker.HazardUntested
		}
		if one.Tested {
			one.Needs, one.Switch, one.Keys = "", "", ""
		}
	}
	return list
}

// hazards returns a run's hazards with their status.
func (r Run) hazards(verdict checker.Verdict) Hazards {
	var failures HazardFailures
	for _, x := range r.Explanations {
		failures.Add(x.HazardFailures)
	}
	return failures.Decide(verdict.Hazards)
}

// failedHazards returns those of a run's hazards under which the violation occurred, or under
// which the others did the same harm. Of those only the blow counts, because an episode has several hazards.
func (f *brokerFailure) failedHazards(applicable []checker.Hazard, others []Suspect) (found HazardFailures) {
	var elsewhere []string
	for _, s := range others {
		if blow := f.fault(s.Fault); blow.hitsBroker() {
			elsewhere = append(elsewhere, f.hazardsOfFault(blow)...)
		}
	}
	met := make([][]string, len(f.suspects))
	for i, s := range f.suspects {
		met[i] = f.hazardsOf(s)
	}
	survived := f.survivedBefore(met)
	for _, h := range applicable {
		has := func(names []string) bool { return slices.Contains(names, h.Name) }
		lacks := func(names []string) bool { return !has(names) }
		isInEverySuspect := len(met) > 0 && !slices.ContainsFunc(met, lacks)
		isCertain := f.provesFailureOf(h) || has(elsewhere) || isInEverySuspect && lacks(survived)
		switch {
		case isCertain && !hazards.Find(h.Name).Blame.Uncertain:
			found.Failed = append(found.Failed, h.Name)
		case isCertain, slices.ContainsFunc(met[:min(len(met), few)], has):
			found.Suspected = append(found.Suspected, h.Name)
		}
	}
	return found
}

// survivedBefore returns the hazards of the settled episodes before the only suspect, if that has a
// hazard which they lack. The new hazard is then the likely cause. met has the hazards of each suspect.
func (f *brokerFailure) survivedBefore(met [][]string) (names []string) {
	if !f.settles || len(met) != 1 || f.suspects[0].Episode == 0 {
		return nil
	}
	for _, x := range f.faults {
		isEarlier := func(p faults.Fault) bool {
			return p.Ref == x.ref && p.Episode != 0 && p.Episode < f.suspects[0].Episode
		}
		if x.hitsBroker() && slices.ContainsFunc(f.plan.Faults, isEarlier) {
			names = append(names, f.hazardsOfFault(&x)...)
		}
	}
	if !slices.ContainsFunc(met[0], func(name string) bool { return !slices.Contains(names, name) }) {
		return nil
	}
	return names
}

// provesFailureOf reports whether the violation concerns a hazard that needs no fault.
func (f *brokerFailure) provesFailureOf(h checker.Hazard) bool {
	concerns := hazards.Find(h.Name).Blame.Violation
	return concerns != nil && concerns(hazards.Violation{Property: f.slug, Cause: f.first.Code, Suspects: len(f.suspects), Tested: h.Tested})
}

// hazardsOf returns the names of the hazards that the faults of a suspect bring about.
func (f *brokerFailure) hazardsOf(s Suspect) (names []string) {
	episode, _ := f.episode(s.Episode)
	suspect := hazards.Suspect{Spec: s.Kind.Spec(), Hits: faults.Broker, Queue: episode.Queue, MainFault: episode.Blow, Victim: episode.Victim}
	if episode.Repairs() {
		suspect.Impairment, suspect.Absence, suspect.LeadsAgain = episode.Impairment, episode.Details.Error, episode.Details.Again != ""
	}
	main := f.fault(s.Fault)
	if !main.hitsBroker() {
		suspect.Hits, _ = faults.RoleOf(main.links[0][0])
		return hazards.BlamedForSuspect(suspect)
	}
	for _, x := range f.faultsOf(s) {
		spec := faults.Kind(x.kind).Spec()
		isOutweighed := suspect.Spec.CutsPower && spec.Ends && !spec.CutsPower
		if x.hitsBroker() && !isOutweighed {
			names = append(names, f.hazardsOfFault(&x)...)
		}
	}
	return append(names, hazards.BlamedForSuspect(suspect)...)
}

func (f *brokerFailure) hazardsOfFault(x *effectiveFault) []string {
	recovery := f.plan.Phases.Recovery
	return hazards.BlamedFor(hazards.Struck{
		Spec:              faults.Kind(x.kind).Spec(),
		Brokers:           f.plan.Target.Size(),
		Hit:               f.brokersHitWith(x),
		HitsClient:        slices.ContainsFunc(x.processes(), func(name string) bool { return !isBroker(name) }),
		OutlastsRecovery:  recovery > 0 && x.to-x.from > recovery,
		UndoesDirectories: x.undoesDirectories,
	})
}

// brokersHitWith returns how many brokers had a fault of the same kind during a fault, including its own.
func (f *brokerFailure) brokersHitWith(x *effectiveFault) int {
	hit := map[string]bool{}
	end := cmp.Or(x.to, max(x.from, f.first.T))
	for _, other := range f.effective {
		overlaps := other.from <= end && (other.to == 0 || other.to >= x.from)
		if other.kind == x.kind && overlaps && other.hitsBroker() {
			hit[other.links[0][0]] = true
		}
	}
	return len(hit)
}
