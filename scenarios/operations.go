//det:ring0

package scenarios

import (
	"fmt"
	"slices"

	"pestle/faults"
	"pestle/history/random"
	"pestle/systems/target"
)

// This file handles operator procedures, such as upgrades and rolling restarts, which a
// scenario lists among its faults (faults.OfOperation). It validates them and generates
// random sequences of them.

// maxSpares is the largest number of brokers that a run may start in addition to the
// initial ones.
const maxSpares = 16

// runbooks is the name of the scenario feature that adds a random sequence of operator
// procedures, such as restarting, adding or removing brokers.
const runbooks = "runbooks"

// largest returns this scenario entry's fault with every numeric parameter at its maximum.
// The target is left empty.
func (f faultLine) largest() faults.Fault {
	one := faults.Fault{Kind: faults.Kind(f.kind), Program: f.program, First: f.first, Then: f.then}
	f.admin.set(&one)
	for _, p := range f.params {
		one.Set(p.name, p.span.Hi)
	}
	return one
}

// checkOperation validates the keys and rules that are specific to operator procedures,
// such as upgrades, in an entry of the scenario's faults list.
func (s Scenario) checkOperation(f faultLine, spec faults.Spec) error {
	if key, why := spec.OptionProblem(f.largest()); key != "" {
		return s.contradiction(f.path+"."+key, "%s", why)
	}
	spares, grows := 0, false
	for _, line := range s.faults {
		spares += line.largest().Spares() * int(line.times.Hi)
		grows = grows || faults.Kind(line.kind) == faults.Add
	}
	if key, why := adminProblem(s.Target, s.most.channels(), f.largest(), grows); key != "" && f.chance > 0 {
		return s.contradiction(f.path+"."+key, "%s", why)
	}
	switch {
	case spec.Class != faults.OfOperation:
	case several(f.target):
		return s.contradiction(f.path+".target", "is %s, but the fault %s takes one broker at a time; name the first one, such as broker or leader, and set count", f.target, f.kind)
	case f.last:
		return s.contradiction(f.path+".when", "does not apply to the fault %s, which continues after the chaos phase if necessary", f.kind)
	case spec.Kind == faults.Remove && f.then == "" && !clustered(s.Target) && !grows:
		return s.contradiction(f.path+".kind", "is remove, but the last broker cannot be removed: %s, or add brokers first", s.moreBrokers())
	case spares > maxSpares && f.largest().Spares() > 0:
		return s.contradiction(f.path, "and the other faults together start as many as %d new brokers; a run can start at most %d", spares, maxSpares)
	}
	return nil
}

// namesAddedBroker reports whether f is an operation whose target is a broker that another
// fault may add.
func (s Scenario) namesAddedBroker(f faultLine) bool {
	if !faults.IsOperation(faults.Kind(f.kind)) {
		return false
	}
	spares := 0
	for _, line := range s.faults {
		spares += line.largest().Spares() * int(line.times.Hi)
	}
	return isSpare(s.Target, f.target, min(spares, maxSpares))
}

// isSpare reports whether name is that of one of the first brokers after the initial ones.
func isSpare(t Target, name string, spares int) bool {
	for n := range spares {
		if name == BrokerName(t.Size()+n+1) {
			return true
		}
	}
	return false
}

// checkSpares returns an error if the plan starts too many new brokers.
func (p Plan) checkSpares() error {
	if n := p.spares(); n > maxSpares && faults.Resizes(p.Faults) {
		return fmt.Errorf("faults: together they start %d new brokers; a run can start at most %d", n, maxSpares)
	}
	return nil
}

// spares returns the number of brokers that the plan may start after the initial ones.
func (p Plan) spares() (n int) {
	for _, f := range p.Faults {
		n += f.Spares()
	}
	return n
}

// operationNeeds lists the capabilities that an operator procedure, such as an upgrade,
// requires of the system under test.
func operationNeeds(f faults.Fault) (needs []faultNeed) {
	needs = adminNeeds(f)
	switch f.Kind {
	case faults.Upgrade:
		needs = append(needs, faultNeed{"kind", string(f.Kind), target.Upgrade})
	case faults.Add, faults.Remove:
		needs = append(needs, faultNeed{"kind", string(f.Kind), target.Resize})
	}
	if f.First == faults.FirstDrain {
		needs = append(needs, faultNeed{"first", f.First, target.Maintenance})
	}
	switch f.Then {
	case faults.ThenFinalize:
		needs = append(needs, faultNeed{"then", f.Then, target.FinishUpgrade})
	case faults.ThenReplace:
		needs = append(needs, faultNeed{"then", f.Then, target.Replace})
	}
	return needs
}

// upgradesToItself reports whether f is an upgrade and no upgrade in the scenario changes
// the binary of Pestle's own broker.
func (s Scenario) upgradesToItself(f faultLine) bool {
	return Own(s.Target) && faults.Kind(f.kind) == faults.Upgrade && !slices.ContainsFunc(s.faults, func(o faultLine) bool {
		return faults.Kind(o.kind) == faults.Upgrade && o.program != s.Target.Program
	})
}

// drawRunbook adds a random sequence of operator procedures (restarting, replacing, adding
// or removing brokers) to the plan. They are all due at the same time, so each starts when
// the previous one has ended.
func drawRunbook(r *random.Stream, p *Plan) {
	const oldestLevel, mostBrokers = 1, 5
	size := int64(p.Target.Size())
	at := r.Below(p.Phases.Chaos/4/millisecond+1) * millisecond
	steps, finalizeAt := r.Between(2, 4), int64(-1)
	if r.Permille(400) && p.Target.Program == "" { // start at the oldest data format version; a custom binary may not support that
		p.Target.Level, finalizeAt = oldestLevel, r.Below(2)
	}
	for n := range steps {
		f := faults.Fault{Target: BrokerName(1), Anchor: faults.Anchor{At: at}, Maybe: true}
		if clustered(p.Target) {
			f.Target = pick(r, append(brokersOf(p.Target), faults.Leader, faults.Leader, faults.MetadataLeader))
		}
		if r.Permille(500) {
			f.First = faults.FirstDrain
		}
		switch choice := r.Below(6); {
		case n == finalizeAt || choice == 0:
			f.Kind, f.For, f.Count = faults.RollingRestart, r.Between(0, 300)*millisecond, r.Between(1, size)
			if n == finalizeAt {
				f.Then = faults.ThenFinalize
			}
		case choice == 1:
			f.Kind, f.Then = faults.Remove, faults.ThenReplace
		case size == 1 || size < mostBrokers && choice < 4:
			f.Kind, f.First, f.Count = faults.Add, "", min(2, mostBrokers-size)
			size += f.Count
		default:
			f.Kind, f.Count = faults.Remove, min(2, size-1)
			size -= f.Count
		}
		p.Faults = append(p.Faults, f)
	}
}

// appendFaults appends faults that have no trigger to a list, and numbers them.
func appendFaults(list, more []faults.Fault) []faults.Fault {
	for _, f := range more {
		f.Ref = len(list) + 1
		list = append(list, f)
	}
	return list
}
