//det:ring0

package scenarios

import (
	"fmt"
	"slices"
	"strconv"

	"pestle/faults"
	"pestle/history/random"
	"pestle/internal/form"
)

// occurrence is one fault, drawn from an item of the scenario's faults list, while the plan
// is being built.
type occurrence struct {
	line    int      // index in Scenario.faults
	nth     int      // Index, from 0, among the faults drawn from the same scenario entry.
	of      int      // Number of faults drawn from the same scenario entry.
	key     []string // Key from which this fault's PRNG streams are derived.
	fault   faults.Fault
	also    []faults.Fault // Copies of the fault that target other brokers at the same time.
	cause   *occurrence    // Fault that triggers this one, or nil.
	effect  []*occurrence  // Faults that this one triggers.
	follows *occurrence    // Fault that this one repeats (after.repeat), or nil.
	dropped bool           // Whether the fault was dropped because no time slot was free.
}

// faults returns the fault and its simultaneous copies on other brokers.
func (o *occurrence) faults() []faults.Fault {
	return append([]faults.Fault{o.fault}, o.also...)
}

// allowAway sets how many brokers may be unavailable during this fault.
func (o *occurrence) allowAway(brokers int) {
	o.fault.Away = brokers
	for i := range o.also {
		o.also[i].Away = brokers
	}
}

// draw makes every random choice about the faults except their start times. It skips the
// scenario's fault entries that this seed does not use.
func (s Scenario) draw(seed uint64) []*occurrence {
	var all []*occurrence
	for _, i := range s.selectLines(seed) {
		line, key := s.faults[i], s.drawKey(i)
		times := between(stream(seed, key, "times"), line.times)
		for nth := range int(times) {
			o := &occurrence{line: i, nth: nth, of: int(times), key: slices.Concat(key, []string{strconv.Itoa(nth)})}
			all = append(append(all, o), s.repeats(seed, o)...)
		}
	}
	for _, o := range all {
		line := s.faults[o.line]
		o.fault.Kind, o.fault.Maybe, o.fault.Group = faults.Kind(line.kind), s.isOptional(line), line.group
		o.fault.For = duration(stream(seed, o.key, "for"), line.length)
		line.drawParameters(seed, o)
	}
	// Targets and triggers need a second pass, because a fault may be triggered by one that
	// comes later in the scenario.
	for _, o := range all {
		if after := s.faults[o.line].after; after != nil {
			o.fault.Anchor.After = after.draw(seed, o.key)
			if after.fault != "" {
				o.cause = s.causeOf(o, all)
				o.cause.effect = append(o.cause.effect, o)
			}
		}
	}
	for _, o := range all {
		if o.cause == nil {
			s.drawTarget(seed, o, s.targets(seed, s.faults[o.line]))
		}
	}
	for _, o := range all {
		if o.cause == nil {
			continue
		}
		targets := s.targets(seed, s.faults[o.line])
		for _, held := range o.cause.faults() {
			switch {
			case faults.IsOperation(held.Kind) || faults.IsOperation(o.fault.Kind): // a procedure such as an upgrade may overlap other faults on its target
			case s.hitsAllItsTargets(s.faults[o.line], s.faults[o.cause.line]):
			case !faults.Together(held.Kind, o.fault.Kind):
				// Avoid the target of the triggering fault. If no other process is
				// possible, validation has ensured that the two can overlap or that
				// the triggering fault ends first.
				if others := without(targets, held.Target); len(others) > 0 {
					targets = others
				}
			case slices.Contains(targets, held.Target):
				targets = []string{held.Target}
			}
		}
		if word := s.faults[o.line].relative; word != "" {
			targets = s.relativeTargets(word, o.cause.fault.Target)
		}
		s.drawTarget(seed, o, targets)
		o.delayRepeat()
		s.markOverlap(o)
		if s.faults[o.cause.line].target == allFollowers && o.fault.Away > 0 { // this fault takes down the last remaining broker
			o.allowAway(s.Target.Size())
			o.cause.allowAway(s.Target.Size())
		}
	}
	return all
}

// selectLines returns the indexes of the scenario's fault entries that this seed uses. An
// entry with a chance is picked at random, and a triggered entry needs its trigger to be
// picked.
//
// The key few.faults limits the random picks, except for entries with "when: last" or a
// group. Faults that an external cluster cannot support are skipped.
func (s Scenario) selectLines(seed uint64) []int {
	var sure, maybe, waiting []int
	groups := s.drawGroups(seed)
	for i, line := range s.faults {
		switch {
		case !stream(seed, s.drawKey(i), "chance").Permille(line.chance), s.externalObstacle(line) != nil, s.omitsLine(line), !s.meetsCondition(line):
		case line.group != "" && !slices.Contains(groups, line.group):
		case line.after != nil && line.after.fault != "":
			waiting = append(waiting, i)
		case line.chance < 1000 && !line.last && line.group == "":
			maybe = append(maybe, i)
		default:
			sure = append(sure, i)
		}
	}
	on := append(sure, limitByFew(s, seed, "faults", maybe, s.drawKey)...)
	for _, i := range waiting {
		if slices.ContainsFunc(on, func(j int) bool { return s.faults[j].name == s.faults[i].after.fault }) {
			on = append(on, i) // one pass is enough: triggers cannot be chained
		}
	}
	slices.Sort(on)
	return on
}

// isOptional reports whether some seeds omit this entry of the scenario's faults list,
// because it or the entry that triggers it has a chance below 100%.
func (s Scenario) isOptional(line faultLine) bool {
	if line.chance < 1000 {
		return true
	}
	return line.after != nil && line.after.fault != "" && slices.ContainsFunc(s.faults, func(cause faultLine) bool {
		return cause.name == line.after.fault && cause.chance < 1000
	})
}

func (f faultLine) drawParameters(seed uint64, o *occurrence) {
	spec, _ := faults.Find(faults.Kind(f.kind))
	for _, p := range f.params {
		draw := between
		switch param, _ := spec.Param(p.name); shapeOf(param) {
		case form.Durations, form.Offsets:
			draw = duration
		case form.Sizes:
			draw = size
		}
		o.fault.Set(p.name, draw(stream(seed, o.key, p.name), p.span))
	}
	if f.aim.Hi > 0 {
		o.fault.Aim = microseconds(stream(seed, o.key, "aim"), f.aim)
	}
	o.fault.Shape = faults.Shape(f.shape)
	o.fault.Program, o.fault.First, o.fault.Then = f.program, f.first, f.then
	f.admin.set(&o.fault)
}

// drawTarget draws the fault's target and the fields that depend on it.
func (s Scenario) drawTarget(seed uint64, o *occurrence, candidates []string) {
	f, line := &o.fault, s.faults[o.line]
	if several(line.target) || line.relative == otherBrokers {
		s.drawSeveral(seed, o, candidates)
		return
	}
	if s.namesAddedBroker(line) {
		candidates = []string{line.target}
	}
	if s.hitsCaller(line) {
		candidates = []string{faults.Caller}
	}
	f.Target = pick(stream(seed, o.key, "target"), candidates)
	if line.peer != "" {
		f.Peer = pick(stream(seed, o.key, "peer"), distinctPeers(s.candidates(line.peer), f.Target))
	}
	s.setTriggerProcess(o)
	f.Among = s.among(f.Shape, f.Target)
	f.Side = s.drawSide(stream(seed, o.key, "side"), *f)
	f.Away = s.maxAway(*f, 1)
}

// drawSeveral picks the brokers for a fault that targets several at once, and a duration
// for each.
func (s Scenario) drawSeveral(seed uint64, o *occurrence, brokers []string) {
	line := s.faults[o.line]
	if line.target == mostBrokers {
		shuffle(stream(seed, o.key, "target"), brokers)
		brokers = brokers[:min(len(brokers), majority(s.Target.Size()))]
		slices.Sort(brokers)
	}
	o.fault.Target = brokers[0]
	s.setTriggerProcess(o)
	o.fault.Away = s.maxAway(o.fault, len(brokers))
	for _, name := range brokers[1:] {
		f := o.fault
		f.Target = name
		f.For = duration(stream(seed, o.key, "for "+name), line.length)
		o.also = append(o.also, f)
	}
}

// setTriggerProcess chooses which broker triggers the fault by reaching a named point in
// its code. The scenario may name one. Otherwise it is the fault's target if that is a
// single broker, or else any broker.
func (s Scenario) setTriggerProcess(o *occurrence) {
	after := o.fault.Anchor.After
	if after == nil || after.Point == "" {
		return
	}
	line := s.faults[o.line]
	role, _ := faults.RoleOf(o.fault.Target)
	switch {
	case line.after.process != "":
		after.Process = line.after.process
	case !clustered(s.Target):
		after.Process = brokersOf(s.Target)[0]
	case role == faults.Broker && !several(line.target):
		after.Process = o.fault.Target
	default:
		after.Process = faults.AnyProcess
	}
}

// among returns the role that a partition is limited to, or "" for all processes. A
// partition that targets a broker of a cluster splits only the brokers, and clients reach
// both sides. This does not apply to an external cluster, whose internal links Pestle
// cannot cut.
func (s Scenario) among(shape faults.Shape, target string) faults.Role {
	if role, _ := faults.TargetRole(target); shape != "" && clustered(s.Target) && !s.Target.Existing() && role == faults.Broker {
		return faults.Broker
	}
	return ""
}

// maxAway returns how many brokers may be unavailable during f. The last argument is the
// number of brokers that f targets at once. It returns 0 unless f takes down a broker of a
// cluster.
func (s Scenario) maxAway(f faults.Fault, together int) int {
	spec, _ := faults.Find(f.Kind)
	if role, _ := faults.TargetRole(f.Target); !clustered(s.Target) || !spec.TakesAway || role != faults.Broker {
		return 0
	}
	return max(together, faults.Expendable(s.Target.Size()))
}

// drawSide draws the processes on one side of a partition; see faults.Shape.
func (s Scenario) drawSide(r *random.Stream, f faults.Fault) []string {
	all := s.processes()
	if f.Among != "" {
		all = brokersNamedLike(s.Target, f.Target)
	}
	others := without(all, f.Target)
	brokers := s.Target.Size()
	switch f.Shape {
	case faults.Halves:
		return append([]string{f.Target}, drawProperSubset(r, others, 0)...)
	case faults.Majority:
		return append([]string{f.Target}, drawSubset(r, others, majority(brokers)-1)...)
	case faults.Minority:
		return append([]string{f.Target}, drawSubset(r, others, faults.Expendable(brokers)-1)...)
	case faults.Bridge:
		return drawProperSubset(r, others, 1)
	case faults.Ring:
		shuffle(r, others)
		return append([]string{f.Target}, others...)
	}
	return nil
}

// drawProperSubset returns a sorted random subset of list. The subset has the given minimum
// size and is never the whole list.
func drawProperSubset(r *random.Stream, list []string, least int64) []string {
	shuffle(r, list)
	side := list[:r.Between(least, int64(len(list))-1)]
	slices.Sort(side)
	return side
}

// drawSubset returns n random elements of list, sorted.
func drawSubset(r *random.Stream, list []string, n int) []string {
	shuffle(r, list)
	side := list[:n]
	slices.Sort(side)
	return side
}

func shuffle[T any](r *random.Stream, list []T) {
	for i := len(list) - 1; i > 0; i-- {
		j := r.Below(int64(i) + 1)
		list[i], list[j] = list[j], list[i]
	}
}

func pick[T any](r *random.Stream, list []T) T { return list[r.Below(int64(len(list)))] }

func (a afterLine) draw(seed uint64, key []string) *faults.Event {
	e := &faults.Event{Delay: duration(stream(seed, key, "delay"), a.delay)}
	switch r := stream(seed, key, "after"); {
	case a.acks.Hi > 0:
		e.Acks = between(r, a.acks)
	case a.attempts.Hi > 0:
		e.Attempts = between(r, a.attempts)
	case a.point != "":
		e.Point, e.Count = a.point, between(r, a.count)
	}
	if e.Point == anyPoint || e.Point == anyStep {
		all := slices.DeleteFunc(faults.Points(), func(p faults.Point) bool { return p.Step != (e.Point == anyStep) })
		e.Point = all[stream(seed, key, "point").Below(int64(len(all)))].Name
	}
	return e
}

// anyPoint, as the value of the key after.point, triggers each fault at a randomly chosen
// named point in the broker's code. This covers pairs of fault and point that a scenario's
// author would not think of. The steps of operations on queues have a value of their own, anyStep,
// because only side topics reach them.
const anyPoint, anyStep = "any", "any-step"

// causeOf returns the fault that triggers o. If one scenario entry triggers another, their
// faults are paired in order. Validation guarantees that the triggering fault exists.
func (s Scenario) causeOf(o *occurrence, all []*occurrence) *occurrence {
	name := s.faults[o.line].after.fault
	for _, cause := range all {
		if s.faults[cause.line].name == name && cause.nth == o.nth {
			return cause
		}
	}
	panic("scenarios: no fault is named " + name)
}

// drawKey returns the key that seeds the PRNGs of the scenario's i-th fault entry. Editing
// unrelated entries does not change the key. It is the entry's name or, without one, its
// kind, its target and its index among similar entries.
func (s Scenario) drawKey(i int) []string {
	f := s.faults[i]
	if f.name != "" {
		return []string{"fault", f.name}
	}
	nth := 0
	for _, o := range s.faults[:i] {
		if o.name == "" && o.kind == f.kind && o.target == f.target {
			nth++
		}
	}
	return []string{"fault", f.kind, f.target, strconv.Itoa(nth)}
}

// assignRefs numbers the faults and returns them in plan order: timed faults by start time,
// then event-triggered faults in file order. Each fault is followed by the faults that it
// triggers.
func assignRefs(all []*occurrence) []faults.Fault {
	var out []faults.Fault
	add := func(o *occurrence) {
		for _, f := range o.faults() {
			f.Ref = len(out) + 1
			out = append(out, f)
		}
	}
	withEffects := func(o *occurrence) {
		ref := len(out) + 1
		add(o)
		for _, e := range o.effect {
			e.fault.Anchor.After.Fault = ref // the fault's copies on other brokers share this pointer
			add(e)
		}
	}
	for _, o := range byTime(all) {
		withEffects(o)
	}
	for _, o := range all {
		if o.cause == nil && o.fault.Anchor.After != nil {
			withEffects(o)
		}
	}
	return out
}

// describe returns a fault's scenario path, kind and target, for an error message.
func (s Scenario) describe(o *occurrence) string {
	return fmt.Sprintf("%s (%s %s)", s.faults[o.line].path, o.fault.Kind, o.fault.Target)
}
