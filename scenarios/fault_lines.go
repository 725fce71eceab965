//det:ring0

package scenarios

import (
	"slices"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
)

// checkFaultsForAllSizes checks the scenario's faults against every cluster size that a
// seed can draw.
func (s Scenario) checkFaultsForAllSizes() error {
	for _, n := range s.nodes {
		if err := s.withNodes(n).checkFaultLines(); err != nil {
			return err
		}
	}
	return nil
}

func (s Scenario) checkFaultLines() error {
	total := int64(0)
	for _, f := range s.faults {
		each := int64(1)
		if several(f.target) || f.relative == otherBrokers {
			each = int64(s.Target.Size())
		}
		if f.after != nil {
			each *= f.after.repeat.Hi
		}
		total += each * f.times.Hi
	}
	if total > faults.MaxFaults {
		return s.contradiction("faults", "produce up to %d faults in total; a plan can have at most %d", total, faults.MaxFaults)
	}
	for i, f := range s.faults {
		if err := s.checkFaultLine(i, f); err != nil {
			return err
		}
	}
	return nil
}

func (s Scenario) checkFaultLine(i int, f faultLine) error {
	spec, _ := faults.Find(faults.Kind(f.kind)) // cannot fail: the kind was validated when the file was loaded
	if f.target == "" {
		return s.contradiction(f.path+".target", "is missing; set it to the process that the %s fault hits, such as broker, leader or consumer", f.kind)
	}
	// First report the errors that no change to the fault's parameters could fix.
	err := firstError(
		s.checkRelative(f),
		s.checkGroupLine(f),
		s.checkFilePoint(f),
		s.checkFallback(f),
		s.checkCondition(f),
		s.checkExternal(f),
		s.lineSupported(f),
		s.checkDuration(f, spec),
		s.checkParameters(f, spec),
		s.checkOperation(f, spec),
		s.checkFaultTargets(f, spec),
		s.checkShape(f),
		s.checkDataLoss(f, spec),
	)
	if err != nil {
		return err
	}
	if f.name != "" {
		for _, o := range s.faults[:i] {
			if o.name == f.name {
				return s.contradiction(f.path+".name", "is %s, which is already the name of %s", f.name, o.path)
			}
		}
	}
	if f.after == nil {
		return nil
	}
	return s.checkTrigger(f)
}

func (s Scenario) checkDuration(f faultLine, spec faults.Spec) error {
	path := f.path + ".for"
	given := s.hasKey(path)
	switch {
	case spec.MaxFor == 0 && given:
		return s.contradiction(path, "does not apply to a %s fault, which has no duration", f.kind)
	case spec.MaxFor == 0, targetIsOptional(spec.Kind) && !given:
		return nil
	case !given:
		return s.contradiction(path, "is missing; set it to %s; allowed for a %s fault: %s", spec.ForIs, f.kind, forBounds(spec))
	case f.length.Lo < spec.MinFor || f.length.Hi > spec.MaxFor:
		return s.contradiction(path, "is %s; allowed for a %s fault: %s", form.FormatSpan(f.length, form.FormatDuration), f.kind, forBounds(spec))
	}
	return nil
}

// forBounds formats the range of durations that a fault kind allows.
func forBounds(spec faults.Spec) string {
	return form.FormatSpan(form.Span{Lo: spec.MinFor, Hi: spec.MaxFor}, form.FormatDuration)
}

// checkParameters checks a scenario fault's parameters against those that its kind accepts.
func (s Scenario) checkParameters(f faultLine, spec faults.Spec) error {
	given := map[string]form.Span{}
	for _, p := range f.params {
		given[p.name] = p.span
	}
	for _, name := range faults.Numbers() {
		p, takes := spec.Param(name)
		got, has := given[name]
		path := f.path + "." + name
		switch {
		case has && !takes:
			return s.contradiction(path, "does not apply to a %s fault", f.kind)
		case takes && !has && !p.Optional && !f.sample().FailsCall():
			return s.contradiction(path, "is missing; set it to %s; allowed for a %s fault: %s", p.Is, f.kind, paramBounds(p))
		case has && (got.Lo < p.Min || got.Hi > p.Max):
			return s.contradiction(path, "is %s; allowed for a %s fault: %s", form.FormatSpan(got, shapeOf(p).Format()), f.kind, paramBounds(p))
		}
	}
	for _, word := range []struct{ name, value string }{{"shape", f.shape}, {"peer", f.peer}} {
		p, takes := spec.Param(word.name)
		path := f.path + "." + word.name
		switch {
		case word.value != "" && !takes:
			return s.contradiction(path, "does not apply to a %s fault", f.kind)
		case word.value == "" && takes && !p.Optional:
			return s.contradiction(path, "is required for a %s fault; set it to %s", f.kind, p.Is)
		}
	}
	return nil
}

// paramBounds formats the allowed range of a numeric parameter.
func paramBounds(p faults.Param) string {
	return form.FormatSpan(form.Span{Lo: p.Min, Hi: p.Max}, shapeOf(p).Format())
}

func (s Scenario) checkTrigger(f faultLine) error {
	at, a := f.path+".after", f.after
	set := 0
	for _, on := range []bool{a.acks.Hi > 0, a.attempts.Hi > 0, a.fault != "", a.point != ""} {
		if on {
			set++
		}
	}
	if f.last {
		return s.contradiction(f.path+".when", "is set to last, but the fault also has a trigger; remove either the \"when\" key or the \"after\" key")
	}
	if set != 1 {
		return s.contradiction(at, "has %d of the keys acks, attempts, fault and point; write exactly one", set)
	}
	if s.hasKey(at+".count") && a.point == "" {
		return s.contradiction(at+".count", "applies only to after.point; write the number as the value of acks or attempts")
	}
	if err := s.checkTriggerProcess(at+".process", a); err != nil {
		return err
	}
	if a.fault != "" {
		return s.checkCause(f)
	}
	can := s.acksWithin(s.phases.Chaos, s.file.Span("workload.producers.rate").Hi)
	if a.acks.Hi > can {
		return s.contradiction(at+".acks", "is up to %d, but a chaos phase of %s has at most %d acks", a.acks.Hi, form.FormatDuration(s.phases.Chaos), can)
	}
	// Retries count as publish attempts too.
	if can *= int64(s.most.plannedTries()); a.attempts.Hi > can {
		return s.contradiction(at+".attempts", "is up to %d, but a chaos phase of %s has at most %d attempts", a.attempts.Hi, form.FormatDuration(s.phases.Chaos), can)
	}
	return nil
}

// checkCause validates the trigger of f: the other entry of the scenario's faults list that
// f names in after.fault.
func (s Scenario) checkCause(f faultLine) error {
	at := f.path + ".after.fault"
	var names []string
	for _, cause := range s.faults {
		if cause.name != "" {
			names = append(names, cause.name)
		}
		if cause.name != f.after.fault {
			continue
		}
		switch {
		case cause.path == f.path:
			return s.contradiction(at, "refers to its own fault, which cannot trigger itself; name another entry of faults")
		case cause.after != nil && cause.after.fault != "":
			return s.contradiction(at, "is %s, which itself waits for %s; triggers cannot be chained, so make this fault wait for the same fault with a longer delay", cause.name, cause.after.fault)
		case f.times.Hi > cause.times.Lo:
			return s.contradiction(f.path+".times", "is up to %d, but each of these faults needs its own trigger from the fault named %s, whose \"times\" key can be as low as %d", f.times.Hi, cause.name, cause.times.Lo)
		}
		if faults.IsOperation(faults.Kind(f.kind)) || faults.IsOperation(faults.Kind(cause.kind)) {
			return nil // a procedure such as an upgrade may overlap other faults on its target
		}
		return s.checkOverlap(f, cause)
	}
	return s.contradiction(at, "is %q, but no entry of faults has that name%s", f.after.fault, form.DidYouMean(f.after.fault, names))
}

// checkTriggerProcess validates the key after.process, which names the broker that triggers
// the fault by reaching a named point in its code.
func (s Scenario) checkTriggerProcess(path string, a *afterLine) error {
	words := append(brokersOf(s.Target), faults.AnyProcess)
	switch {
	case a.process == "":
	case a.point == "":
		return s.contradiction(path, "applies only to after.point")
	case !slices.Contains(words, a.process):
		return s.contradiction(path, "is %q%s allowed: %s", a.process, form.OrSemicolon(form.DidYouMean(a.process, words)), strings.Join(words, ", "))
	}
	return nil
}

// without returns a copy of list without the given members.
func without[T comparable](list []T, members ...T) []T {
	var out []T
	for _, s := range list {
		if !slices.Contains(members, s) {
			out = append(out, s)
		}
	}
	return out
}
