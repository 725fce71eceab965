package scenarios

import (
	"fmt"
	"slices"

	"pestle/faults"
	"pestle/internal/form"
)

// brokenRules returns the ways in which a plan violates its scenario. It checks the
// documented meaning of the keys, independently of the expansion code.
func brokenRules(s Scenario, p Plan) []string {
	var wrong []string
	bad := func(format string, args ...any) { wrong = append(wrong, fmt.Sprintf(format, args...)) }

	s = s.withNodes(int64(p.Target.Size()))
	// The steps of episodes have no lines, and are timed by the run.
	p.Faults = slices.DeleteFunc(slices.Clone(p.Faults), func(f faults.Fault) bool { return f.Episode != 0 })
	type stretch struct {
		faults.Fault
		from, to int64
	}
	var known []stretch
	for _, f := range p.Faults {
		from := f.Anchor.At
		if e := f.Anchor.After; e != nil {
			if e.Fault == 0 || p.Faults[e.Fault-1].Anchor.After != nil {
				continue // the plan has no start time for this fault
			}
			from = p.Faults[e.Fault-1].Anchor.At + e.Delay
		}
		if !faults.IsOperation(f.Kind) { // a procedure such as an upgrade is timed at run time, not in the plan
			known = append(known, stretch{f, from, from + f.For + faults.Settle})
		}
	}
	most := faults.Expendable(p.Target.Size())
	related := func(a, b faults.Fault) bool {
		waits := func(f, of faults.Fault) bool { return f.Anchor.After != nil && f.Anchor.After.Fault == of.Ref }
		return waits(a, b) || waits(b, a) || min(a.Away, b.Away) > most && faults.Apart(a.Target, b.Target) // several brokers may be down on purpose
	}
	for i, a := range known {
		if a.to > p.Phases.Chaos {
			bad("fault %d reaches %s, beyond the chaos", a.Ref, form.FormatDuration(a.to))
		}
		for _, q := range p.Phases.Quiet {
			if a.from < q.To+faults.Clearance && q.From < a.to {
				bad("fault %d (%s to %s) reaches into the quiet window at %s", a.Ref, form.FormatDuration(a.from), form.FormatDuration(a.to), form.FormatDuration(q.From))
			}
		}
		away := []string{a.Target}
		for j, b := range known {
			if i == j || a.from >= b.to || b.from >= a.to {
				continue
			}
			meet := a.Target == b.Target || faults.MayMeet(a.Target, b.Target) && !related(a.Fault, b.Fault)
			lasts := func(k faults.Kind) bool { return k == faults.BitRot || k == faults.ClockJump }
			if meet && !lasts(a.Kind) && !lasts(b.Kind) && !a.Overlap && !b.Overlap {
				bad("faults %d and %d are both on %s", a.Ref, b.Ref, a.Target)
			}
			if b.Away > 0 && !b.Overlap && b.from <= a.from && !slices.Contains(away, b.Target) {
				away = append(away, b.Target)
			}
		}
		if a.Away > 0 && len(away) > max(most, a.Away) {
			bad("when fault %d begins %d brokers are away", a.Ref, len(away))
		}
	}
	lost := map[string]bool{}
	for _, f := range p.Faults {
		if spec, _ := faults.Find(f.Kind); spec.Loses() {
			who := f.Target
			if faults.IsSelector(who) { // a role such as "leader" may resolve to a different broker each time
				who = fmt.Sprint(who, f.Ref)
			}
			lost[who] = true
		}
		role, _ := faults.TargetRole(f.Target)
		if spec, _ := faults.Find(f.Kind); (f.Away > 0) != (most > 0 && spec.TakesAway && role == faults.Broker) {
			bad("fault %d, a %s of %s, lets %d be away", f.Ref, f.Kind, f.Target, f.Away)
		}
		if f.Away > most && !f.Overlap && !slices.ContainsFunc(s.faults, func(l faultLine) bool { return l.kind == string(f.Kind) && s.takesMany(l) }) {
			bad("fault %d lets %d brokers be away", f.Ref, f.Away)
		}
	}
	if len(lost) > most && !slices.Equal(p.Properties, []string{"no-data-corruption"}) {
		bad("%d brokers lose what they held: %v", len(lost), lost)
	}
	sure := len(s.faults) > 0
	for _, line := range s.faults {
		sure = sure && !s.isOptional(line) && line.group == ""
		least, limit, each := expectedFaults(s, p, line)
		for _, other := range s.faults { // in a long scenario, a fault may fit two lines
			alike := len(p.Groups) > 0 && other.path != line.path && other.kind == line.kind && other.group == line.group
			if alike && slices.ContainsFunc(p.Faults, func(f faults.Fault) bool { return fits(s, f, line) && fits(s, f, other) }) {
				_, more, _ := expectedFaults(s, p, other)
				limit, each = limit+more, 1
			}
		}
		if n := int64(countLine(s, p, line)); n < least || n > limit || n%each != 0 {
			bad("%s happens %d times, not %d..%d", line.path, n, least, limit)
		}
	}
	for _, f := range p.Faults {
		ofRunbook := faults.IsOperation(f.Kind) && slices.Contains(p.Features, runbooks)
		ofBursts := p.Workload.Bursts > 0 && f.Kind == faults.Partition && f.For == burstOutage
		if !ofRunbook && !ofBursts && !slices.ContainsFunc(s.faults, func(l faultLine) bool { return fits(s, f, l) }) {
			bad("fault %d is of no line", f.Ref)
		}
	}
	if sure && len(known) > 0 && len(p.Phases.Quiet) > 0 && known[0].from >= p.Phases.Quiet[0].From {
		bad("no fault before the first quiet window")
	}
	return wrong
}

// countLine counts the planned faults that the given fault entry of the scenario could have
// produced. It skips ambiguous faults, which match both an entry with "point: any" and an
// entry that names their trigger.
func countLine(s Scenario, p Plan, line faultLine) int {
	n := 0
	for _, f := range p.Faults {
		other := func(l faultLine) bool { return l.after != nil && fits(s, f, l) && l.after.point != line.after.point }
		if fits(s, f, line) && (line.after == nil || !slices.ContainsFunc(s.faults, other)) {
			n++
		}
	}
	return n
}

// takesMany reports whether a scenario's fault entry may leave a majority of the brokers
// down, alone or together with the fault that triggers it.
func (s Scenario) takesMany(l faultLine) bool {
	return several(l.target) || l.after != nil && l.after.fault != "" && slices.ContainsFunc(s.faults, func(cause faultLine) bool {
		return cause.name == l.after.fault && cause.target == "followers"
	})
}

// fits reports whether the scenario's fault entry l could have produced the planned fault
// f.
func fits(s Scenario, f faults.Fault, l faultLine) bool {
	in := func(v int64, of form.Span) bool { return v >= of.Lo && v <= of.Hi }
	targets := s.candidates(l.target)
	if s.hitsCaller(l) {
		targets = []string{faults.Caller}
	}
	if string(f.Kind) != l.kind || f.Group != l.group || l.admin.action != "" && f.Action != l.admin.action || string(f.Shape) != l.shape || !in(f.For, l.length) ||
		l.relative == "" && !slices.Contains(targets, f.Target) || (l.peer == "") != (f.Peer == "") || f.Peer != "" && !slices.Contains(s.candidates(l.peer), f.Peer) {
		return false
	}
	if f.Away > 0 && !f.Overlap && s.takesMany(l) != (f.Away > faults.Expendable(s.Target.Size())) || l.target == "brokers" && f.Away != s.Target.Size() {
		return false
	}
	asked := map[string]form.Span{} // a parameter that the scenario omits must be 0
	for _, p := range l.params {
		asked[p.name] = p.span
	}
	for _, name := range faults.Numbers() {
		if !in(f.Value(name), asked[name]) {
			return false
		}
	}
	after := f.Anchor.After
	if after == nil || l.after == nil {
		return after == nil && l.after == nil
	}
	return (after.Fault > 0) == (l.after.fault != "") && (in(after.Delay, l.after.delay) || l.after.repeat.Hi > 1 && after.Delay > l.after.delay.Lo) &&
		(after.Point == l.after.point || (l.after.point == anyPoint || l.after.point == anyStep) && after.Point != "") && (after.Point == "" || in(after.Count, l.after.count))
}

// expectedFaults returns how many faults of a plan may come from a line, and how many come
// from one occurrence of it.
func expectedFaults(s Scenario, p Plan, line faultLine) (least, most, each int64) {
	size := int64(p.Target.Size())
	s.Target.Settings = p.Target.Settings
	switch each = 1; {
	case line.group != "" && !slices.Contains(p.Groups, line.group), !s.meetsCondition(line):
		return 0, 0, 1
	case line.relative == otherBrokers, line.relative == "" && line.target == "followers":
		each = size - 1
	case line.target == "brokers":
		each = size
	case line.target == "majority":
		each = size/2 + 1
	}
	least, most = each*line.times.Lo, each*line.times.Hi
	if line.after != nil {
		least, most = least*max(1, line.after.repeat.Lo), most*max(1, line.after.repeat.Hi)
	}
	if s.isOptional(line) {
		least = 0
	}
	return least, most, each
}
