package testfile

import (
	"cmp"
	"fmt"
	"slices"

	"pestle/faults"
	"pestle/internal/form"
	"pestle/scenarios"
)

func episodesOf(p scenarios.Plan) *node {
	var items []*node
	for i, e := range p.Episodes {
		if !slices.ContainsFunc(p.Faults, func(f faults.Fault) bool { return f.Episode == i+1 }) {
			continue // pestle replay --only has removed its faults
		}
		d := e.Details
		var broker *node
		if d.Broker > 0 {
			broker = number("broker", int64(d.Broker))
		}
		var messages *node
		if d.Messages > 0 {
			messages = number("messages", int64(d.Messages))
		}
		items = append(items, mapping("",
			text("queue", string(e.Queue)).always(), messages, text("impairment", e.Impairment), text("error", d.Error), on("all_files", d.AllFiles),
			text("blow", string(e.Blow)), text("model", d.Model), text("moment", e.Moment).always(), text("again", d.Again),
			text("victim", e.Victim).always(), broker, on("long", d.Long), on("idle", d.Idle), text("channel", e.Channel), on("chained", d.Chained),
			on("new_coordinator", d.NewCoordinator),
		))
	}
	return list("episodes", items...).onLines()
}

// sequence names the group of the fault lines. The lines of a group run in the order of the file, without idle time.
const sequence = "steps"

// burst is a fault, and the faults that it triggers or that begin while it is active.
type burst struct {
	first  faults.Fault
	others []faults.Fault // each is triggered by the first
}

func (b burst) length() int64 {
	length := b.first.For
	for _, f := range b.others {
		length = max(length, f.Anchor.After.Delay+f.For)
	}
	return length
}

// faultsOf returns the lines of the faults outside episodes, and the value of phases.chaos that they need.
func faultsOf(p scenarios.Plan) (lines *node, chaos int64) {
	firstStep := int64(0) // a group would run after the episodes, so an earlier fault stays outside it
	if at := slices.IndexFunc(p.Faults, faults.Fault.IsStep); at >= 0 {
		firstStep = p.Faults[at].Anchor.At
	}
	chaos = second
	var items []*node
	for i, b := range burstsOf(p.Faults) {
		var group, name *node
		switch {
		case b.first.Anchor.After != nil:
			chaos = max(chaos, p.Phases.Chaos)
		case b.first.Anchor.At < firstStep:
			chaos += b.length() + 2*faults.Settle
		default:
			group = text("group", sequence)
		}
		if len(b.others) > 0 {
			name = text("name", fmt.Sprint("step-", i+1))
		}
		items = append(items, lineOf(b.first, group, name, triggerOf(b.first.Anchor.After)))
		for _, f := range b.others {
			after := mapping("after", literal("fault", name.scalar), duration("delay", f.Anchor.After.Delay))
			items = append(items, lineOf(f, nil, nil, on("overlap", f.Overlap), after))
		}
	}
	if len(items) == 0 {
		return &node{key: "faults", isList: true}, chaos
	}
	return list("faults", items...).onLines(), chaos
}

// burstsOf groups the faults outside episodes, in the order of their times.
func burstsOf(all []faults.Fault) (bursts []burst) {
	first := slices.DeleteFunc(slices.Clone(all), func(f faults.Fault) bool { return f.Episode != 0 || causeOf(f) != 0 })
	slices.SortStableFunc(first, func(a, b faults.Fault) int { return cmp.Compare(a.Anchor.At, b.Anchor.At) })
	for _, f := range first {
		last := len(bursts) - 1
		isTimed := last >= 0 && f.Anchor.After == nil && bursts[last].first.Anchor.After == nil
		if isTimed && f.Anchor.At <= bursts[last].first.Anchor.At+bursts[last].length() {
			f.Overlap = true
			bursts[last].add(f, f.Anchor.At-bursts[last].first.Anchor.At, all)
			continue
		}
		b := burst{first: f}
		b.addEffects(f, 0, all)
		bursts = append(bursts, b)
	}
	return bursts
}

func causeOf(f faults.Fault) int {
	if f.Anchor.After == nil {
		return 0
	}
	return f.Anchor.After.Fault
}

// add appends a fault that begins so long after the first one, and the faults that it triggers.
func (b *burst) add(f faults.Fault, delay int64, all []faults.Fault) {
	f.Anchor = faults.Anchor{After: &faults.Event{Fault: b.first.Ref, Delay: delay}}
	b.others = append(b.others, f)
	b.addEffects(f, delay, all)
}

func (b *burst) addEffects(cause faults.Fault, delay int64, all []faults.Fault) {
	for _, f := range all {
		if causeOf(f) == cause.Ref {
			b.add(f, delay+f.Anchor.After.Delay, all)
		}
	}
}

func triggerOf(e *faults.Event) *node {
	switch {
	case e == nil:
		return nil
	case e.Point != "":
		return mapping("after", text("point", e.Point), number("count", e.Count), text("process", e.Process), duration("delay", e.Delay))
	case e.Acks > 0:
		return mapping("after", number("acks", e.Acks), duration("delay", e.Delay))
	}
	return mapping("after", number("attempts", e.Attempts), duration("delay", e.Delay))
}

func lineOf(f faults.Fault, group, name *node, last ...*node) *node {
	spec, _ := faults.Find(f.Kind)
	keys := []*node{group, name, text("kind", string(f.Kind)), text("target", f.Target), text("peer", f.Peer), text("shape", string(f.Shape))}
	if spec.MaxFor > 0 {
		keys = append(keys, duration("for", f.For))
	}
	for _, param := range spec.Params {
		if param.Unit != faults.NoNumber && f.Value(param.Name) != 0 {
			keys = append(keys, span(param.Name, shapeOf(param.Unit), f.Value(param.Name)))
		}
	}
	for _, option := range f.Options() {
		keys = append(keys, text(option[0], option[1]))
	}
	if f.Aim > 0 {
		keys = append(keys, duration("aim", f.Aim))
	}
	keys = append(keys, words("run", f.Run), words("heal", f.Heal), on("down", f.Down))
	return mapping("", append(keys, last...)...)
}

func shapeOf(unit faults.Unit) form.Shape {
	shapes := map[faults.Unit]form.Shape{
		faults.InNanoseconds: form.Durations, faults.InPermille: form.Percents, faults.InPPM: form.Millionths, faults.InBytes: form.Sizes,
	}
	return cmp.Or(shapes[unit], form.Numbers)
}
