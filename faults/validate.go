package faults

import "fmt"

// MaxFaults is the maximum number of faults in one plan. Plan generation and scheduling
// compare faults pairwise, and this limit keeps them fast.
const MaxFaults = 1000

// Validate checks a plan's faults and its fault-free windows. The last argument is the
// length of the phase in which faults are injected, in ns. A plan that passes can be
// scheduled. Validate does not check that the faults fit between the windows; plan
// generation ensures that.
func Validate(faults []Fault, quiet []Window, chaos int64) error {
	if len(faults) > MaxFaults {
		return fmt.Errorf("there are %d faults; a plan can have at most %d", len(faults), MaxFaults)
	}
	end := int64(0)
	for i, w := range quiet {
		if w.From < end || w.To <= w.From || w.To > chaos {
			return fmt.Errorf("quiet window %d (a period without faults, %d..%d ns) must come after the previous window and within the chaos phase of %d ns", i+1, w.From, w.To, chaos)
		}
		end = w.To
	}
	for i, f := range faults {
		if f.Ref != i+1 {
			return fmt.Errorf("fault %d of the plan has the number (key \"ref\") %d; refs must count up from 1", i+1, f.Ref)
		}
		spec, ok := Find(f.Kind)
		if !ok {
			return fmt.Errorf("fault %d: unknown kind %q", f.Ref, f.Kind)
		}
		if err := spec.check(f); err != nil {
			return fmt.Errorf("fault %d: %w", f.Ref, err)
		}
		if err := f.checkEpisode(); err != nil {
			return fmt.Errorf("fault %d: %w", f.Ref, err)
		}
		if err := f.Anchor.check(f.Ref, faults, chaos); err != nil {
			return fmt.Errorf("fault %d: %w", f.Ref, err)
		}
	}
	return nil
}

func (a Anchor) check(ref int, faults []Fault, chaos int64) error {
	if a.After == nil {
		if a.At < 0 || a.At >= chaos {
			return fmt.Errorf("the start time (key \"at\") is %d ns, outside the chaos phase of %d ns", a.At, chaos)
		}
		return nil
	}
	e := a.After
	_, isPoint := FindPoint(e.Point)
	set := 0
	for _, on := range []bool{e.Acks != 0, e.Attempts != 0, e.Fault != 0, e.Point != ""} {
		if on {
			set++
		}
	}
	switch {
	case set != 1 || e.Acks < 0 || e.Attempts < 0:
		return fmt.Errorf("the trigger (key \"after\") needs exactly one of the keys acks, attempts, fault and point, with a value greater than 0")
	case e.Point == "" && (e.Count != 0 || e.Process != ""):
		return fmt.Errorf("the keys after.count and after.process apply only to a trigger that sets after.point")
	case e.Point != "" && !isPoint && !faults[ref-1].AtFilePoint():
		return fmt.Errorf("after.point is %q, which is not a known point in the broker's code", e.Point)
	case e.Point != "" && e.Count < 1:
		return fmt.Errorf("after.count is %d; it must be at least 1", e.Count)
	case e.Delay < 0 || e.Delay > chaos:
		return fmt.Errorf("after.delay is %d ns, outside the chaos phase of %d ns", e.Delay, chaos)
	case a.At != 0:
		return fmt.Errorf("the fault has both a start time (key \"at\") and a trigger (key \"after\"); set only one")
	case e.Point != "" && e.Process != AnyProcess && roleOf(e.Process) != Broker:
		return fmt.Errorf("after.process is %q; it must be a broker", e.Process)
	case e.Fault == 0 && e.SameRoles:
		return fmt.Errorf("the key after.same_roles applies only to a trigger that sets after.fault")
	case e.Fault == 0:
		return nil
	case e.Fault < 1 || e.Fault > len(faults) || e.Fault == ref:
		return fmt.Errorf("the trigger (key \"after.fault\") names fault %d, but it must refer to another fault of the plan", e.Fault)
	}
	if on := faults[e.Fault-1].Anchor.After; on != nil && on.Fault != 0 {
		return fmt.Errorf("this fault is triggered by fault %d, which is itself triggered by another fault; triggers cannot be chained", e.Fault)
	}
	return nil
}
