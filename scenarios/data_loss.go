//det:ring0

package scenarios

import (
	"fmt"
	"slices"

	"pestle/checker"
	"pestle/faults"
)

// checkDataLoss rejects an entry of the scenario's faults list if, over the whole run, more
// brokers could lose their data than the cluster tolerates. A scenario that requires only
// no-data-corruption is exempt.
func (s Scenario) checkDataLoss(f faultLine, spec faults.Spec) error {
	if !spec.Loses() || onlyCorruption(s.properties) {
		return nil
	}
	lost, brokers := s.maxBrokersLosingData(), s.Target.Size()
	if lost <= faults.Expendable(brokers) {
		return nil
	}
	return s.contradiction(f.path+".kind", "is %s, and %s; set properties: [%s], which a broker satisfies by refusing damaged data, or remove this fault", f.kind, tooManyLost(lost, brokers), checker.NoDataCorruption)
}

// onlyCorruption reports whether no-data-corruption is the only required property.
func onlyCorruption(properties []string) bool {
	return !slices.ContainsFunc(properties, func(p string) bool { return p != checker.NoDataCorruption })
}

func tooManyLost(lost, brokers int) string {
	if brokers == 1 {
		return "a single broker has the only copy of each message, so it cannot recover data that its disk loses"
	}
	return fmt.Sprintf("%d of %d brokers may lose their data, but the cluster can survive that on at most %d", lost, brokers, faults.Expendable(brokers))
}

// maxBrokersLosingData returns how many brokers can lose their data in one run. Each named
// broker counts once, and so does each data-loss fault on a role such as "leader". Faults
// on a random broker count as one in total, or as none if a broker is named.
func (s Scenario) maxBrokersLosingData() int {
	named, selected, drawn := s.dataLossTargets()
	n := len(named) + selected
	if drawn && n == selected {
		n++
	}
	return n
}

// dataLossTargets examines the scenario's faults that destroy a broker's data. It returns
// the brokers that they name, the number of faults on a role such as "leader", and whether
// any picks a random broker.
func (s Scenario) dataLossTargets() (named []string, selected int, drawn bool) {
	for _, f := range s.faults {
		if spec, _ := faults.Find(faults.Kind(f.kind)); !spec.Loses() {
			continue
		}
		for _, target := range s.candidates(f.target) {
			switch {
			case f.target == anyBroker:
				drawn = true
			case faults.IsSelector(target):
				selected += int(f.times.Hi)
			case !slices.Contains(named, target):
				named = append(named, target)
			}
			if faults.IsSelector(target) {
				break // count once: each fault picks only one of its possible targets
			}
		}
	}
	return named, selected, drawn
}

// targets returns the processes that the scenario's fault entry f can target. All faults
// that destroy a random broker's data pick from the same minority of brokers, so that a
// majority keeps its data.
func (s Scenario) targets(seed uint64, f faultLine) []string {
	all := s.candidates(f.target)
	spec, _ := faults.Find(faults.Kind(f.kind))
	if f.target != anyBroker || !spec.Loses() || onlyCorruption(s.properties) {
		return all
	}
	named, selected, _ := s.dataLossTargets()
	others := without(all, named...)
	shuffle(stream(seed, []string{"target"}, "losing"), others)
	few := append(named, others...)[:faults.Expendable(len(all))-selected]
	slices.Sort(few)
	return few
}
