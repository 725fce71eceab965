package shrink

import (
	"slices"
	"strconv"

	"pestle/faults"
	"pestle/scenarios"
	"pestle/workload"
)

// The functions in this file return a modified copy of a plan. The copy may be invalid; the
// search validates it before running it.

// clonePlan returns a deep copy of p.
func clonePlan(p scenarios.Plan) scenarios.Plan {
	if p.Network != nil {
		n := *p.Network
		p.Network = &n
	}
	if p.Target.Knobs != nil {
		k := *p.Target.Knobs
		p.Target.Knobs = &k
	}
	p.Target.Flags = slices.Clone(p.Target.Flags)
	p.Workload.Producers = slices.Clone(p.Workload.Producers)
	for i := range p.Workload.Producers {
		p.Workload.Producers[i].Only = slices.Clone(p.Workload.Producers[i].Only)
	}
	p.Workload.Consumers = slices.Clone(p.Workload.Consumers)
	p.Phases.Quiet = slices.Clone(p.Phases.Quiet)
	p.Faults = slices.Clone(p.Faults)
	for i := range p.Faults {
		f := &p.Faults[i]
		f.Side = slices.Clone(f.Side)
		if f.Anchor.After != nil {
			after := *f.Anchor.After
			f.Anchor.After = &after
		}
	}
	p.Properties = slices.Clone(p.Properties)
	p.Claims = slices.Clone(p.Claims)
	p.Episodes = slices.Clone(p.Episodes)
	return p
}

// keepFaults removes the faults for which keep returns false. A fault that was triggered by
// a removed one gets a fixed start time instead: the time at which it took effect in run t.
// If it never took effect, it is removed too.
func keepFaults(p scenarios.Plan, t Trial, keep func(faults.Fault) bool) scenarios.Plan {
	p = clonePlan(p)
	number := map[int]int{} // maps each fault's old number to its new one
	var kept []faults.Fault
	for _, f := range p.Faults {
		if keep(f) {
			number[f.Ref] = 0
		}
	}
	for _, f := range p.Faults {
		if _, wanted := number[f.Ref]; !wanted {
			continue
		}
		if after := f.Anchor.After; after != nil && after.Fault != 0 {
			if _, there := number[after.Fault]; !there && !anchorToTime(&f, t) {
				delete(number, f.Ref)
				continue
			}
		}
		kept = append(kept, f)
		number[f.Ref] = len(kept)
	}
	for i := range kept {
		kept[i].Ref = i + 1
		if after := kept[i].Anchor.After; after != nil && after.Fault != 0 {
			after.Fault = number[after.Fault]
		}
	}
	p.Faults = kept
	return p
}

// anchorToTime gives a fault a fixed start time: the time at which it took effect in run t.
// It returns false if the fault never took effect.
func anchorToTime(f *faults.Fault, t Trial) bool {
	at, ok := t.effective(f.Ref)
	if ok {
		f.Anchor = faults.Anchor{At: at}
	}
	return ok
}

// withoutProcess removes the faults that depend on the named process, and removes the
// process from the sides of partitions.
func withoutProcess(p scenarios.Plan, t Trial, name string) scenarios.Plan {
	p = keepFaults(p, t, func(f faults.Fault) bool {
		return f.Target != name && f.Peer != name && !slices.Equal(f.Side, []string{name})
	})
	for i := range p.Faults {
		f := &p.Faults[i]
		f.Side = slices.DeleteFunc(f.Side, func(s string) bool { return s == name })
	}
	return p
}

// withoutConsumer removes the named consumer and its faults.
func withoutConsumer(p scenarios.Plan, t Trial, name string) scenarios.Plan {
	p = withoutProcess(p, t, name)
	p.Workload.Consumers = slices.DeleteFunc(p.Workload.Consumers, func(c scenarios.Consumer) bool { return c.Name == name })
	return p
}

// withoutProducer removes the named producer. Producers are numbered without gaps, so later
// producers are renumbered and their faults updated.
func withoutProducer(p scenarios.Plan, t Trial, name string) scenarios.Plan {
	p = withoutProcess(p, t, name)
	list := p.Workload.Producers
	at := slices.IndexFunc(list, func(x scenarios.Producer) bool { return x.Name == name })
	list = slices.Delete(list, at, at+1)
	for i := at; i < len(list); i++ {
		to := "producer-" + strconv.Itoa(i+1)
		rename(&p, list[i].Name, to)
		list[i].Name = to
	}
	p.Workload.Producers = list
	return p
}

// rename replaces a process name in all faults of the plan.
func rename(p *scenarios.Plan, from, to string) {
	for i := range p.Faults {
		f := &p.Faults[i]
		for _, name := range []*string{&f.Target, &f.Peer} {
			if *name == from {
				*name = to
			}
		}
		for j := range f.Side {
			if f.Side[j] == from {
				f.Side[j] = to
			}
		}
	}
}

// keepMessages restricts the producers to sending the given messages.
func keepMessages(p scenarios.Plan, ids []workload.ID) scenarios.Plan {
	p = clonePlan(p)
	for i := range p.Workload.Producers {
		sent := workload.Ranges{} // empty means no messages; nil would mean all
		for _, id := range ids {
			if id.Producer == i+1 {
				sent.Add(id.Counter)
			}
		}
		p.Workload.Producers[i].Only = sent
	}
	return p
}

// cut ends fault injection at the given time. It removes the faults that had not taken
// effect by then in run t, and the planned fault-free periods that had not ended.
func cut(p scenarios.Plan, t Trial, at int64) scenarios.Plan {
	p = keepFaults(p, t, func(f faults.Fault) bool {
		began, ok := t.effective(f.Ref)
		return ok && began < at
	})
	p.Phases.Chaos = at
	p.Phases.Quiet = slices.DeleteFunc(p.Phases.Quiet, func(q scenarios.Quiet) bool { return q.To > at })
	return p
}

// shiftEarlier moves the plan's schedule earlier by the given number of ns: the faults, the
// fault-free periods and the end of the chaos phase. Messages move too, rounded down to
// whole send intervals. A fault that would start before the chaos phase is shortened. A
// negative value moves everything except the messages later.
func shiftEarlier(p scenarios.Plan, by int64) scenarios.Plan {
	p = clonePlan(p)
	p.Phases.Chaos -= by
	for i := range p.Faults {
		f := &p.Faults[i]
		if f.Anchor.After != nil {
			continue
		}
		if f.Anchor.At -= by; f.Anchor.At < 0 {
			f.For += f.Anchor.At
			f.Anchor.At = 0
		}
	}
	for i := range p.Phases.Quiet {
		p.Phases.Quiet[i].From -= by
		p.Phases.Quiet[i].To -= by
	}
	for i := range p.Workload.Producers {
		x := &p.Workload.Producers[i]
		turns := uint64(max(0, by/x.Interval))
		for j := range x.Only {
			if x.Only[j][0] <= turns {
				turns = x.Only[j][0] - 1
			}
			x.Only[j][0] -= turns
			x.Only[j][1] -= turns
		}
	}
	return p
}
