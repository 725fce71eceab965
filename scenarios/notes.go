//det:ring0

package scenarios

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
	"pestle/internal/gap"
	"pestle/services"
)

// Notes returns warnings to show before the scenario runs: that it uses the default faults,
// or that some of its faults and features will not work as written. A warning may have
// several lines.
func (s Scenario) Notes() (notes []string) {
	if s.mix != nil {
		return s.mixNotes()
	}
	if s.isDefault("faults") {
		notes = s.defaultFaultsNote()
	} else if !s.hasHazardFaults() {
		for _, f := range s.faults {
			notes = append(notes, s.lineNotes(f)...)
		}
	}
	if s.isDefault("faults") || s.hasHazardFaults() { // lineNotes would name lines that the user has not written
		for _, g := range s.Gaps() {
			notes = append(notes, "every plan leaves a fault out: "+g.Reason)
		}
	}
	for _, f := range features() {
		path := "features." + f.name
		if why := s.withoutEffect(f); why != "" && !s.switchedOff(path) {
			notes = append(notes, s.contradiction(path, "has no effect: %s", why).Error())
		}
	}
	return slices.Concat(notes, s.oneChannelNotes(), s.unsyncedNotes(), s.omissionNotes(), s.unsupportedNotes(), s.clientNotes(), s.emulationNotes())
}

// Gaps returns the faults that every plan leaves out, although the scenario or its defaults have
// them. A plan does not record these.
func (s Scenario) Gaps() (gaps []gap.Gap) {
	lines := s.faults
	if s.hasEpisodes() && !s.listsEpisodes() {
		lines = append(slices.Clone(lines), s.crashLine())
	}
	for _, f := range lines {
		if g, leftOut := s.lineGap(f); leftOut {
			gaps = gap.Add(gaps, g)
		}
	}
	return gaps
}

// lineGap returns the gap of a fault line that an existing cluster cannot get.
func (s Scenario) lineGap(f faultLine) (g gap.Gap, leftOut bool) {
	o := s.withNodes(s.nodes[0]).externalObstacle(f)
	if f.chance == 0 || o == nil {
		return g, false
	}
	return gap.New(gap.Unsupported, "broker-"+f.kind, o.String()), true
}

// defaultFaultsNote returns a note that lists the default faults that apply to the target.
func (s Scenario) defaultFaultsNote() []string {
	if s.hasHazardFaults() {
		return []string{fmt.Sprintf("scenario %s has no faults key, so it uses \"faults: hazards\". For no faults, write \"faults: []\".", s.Name)}
	}
	var lines []string
	for _, f := range s.faults {
		if !s.possible(f) {
			continue
		}
		one := cmp.Or(services.DescribeTarget(f.target), "a "+f.target)
		line := fmt.Sprintf("  %s %s, up to %s", f.kind, one, counted(f.times.Hi, "time"))
		if f.length.Hi > 0 {
			line += ", for " + form.FormatSpan(f.length, form.FormatDuration)
		}
		lines = append(lines, line)
	}
	if len(lines) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("scenario %s has no faults key, so it uses the default faults:\n%s\nFor no faults, write \"faults: []\".",
		s.Name, strings.Join(lines, "\n"))}
}

// possible reports whether the scenario's fault entry can appear in the plan of any seed.
func (s Scenario) possible(f faultLine) bool {
	return f.chance > 0 && s.withNodes(s.nodes[0]).externalObstacle(f) == nil
}

// lineNotes returns warnings about an entry of the scenario's faults list that will not
// work as written.
func (s Scenario) lineNotes(f faultLine) (notes []string) {
	note := func(key, format string, args ...any) {
		notes = append(notes, s.contradiction(f.path+key, format, args...).Error())
	}
	if f.chance == 0 || s.mayOmit(f) && s.leavesOutIn(s.selectedWorld(), f) { // one note names all such lines
		return nil
	}
	if g, leftOut := s.lineGap(f); leftOut {
		note("", "is left out of every plan: %s", g.Reason)
		return notes
	}
	if world := s.selectedWorld(); s.leavesOutFilePoint(world, f) {
		note("", "is left out of every plan: %v", filePointsRunIn(world, s.Target))
	}
	if s.upgradesToItself(f) {
		note(".kind", "is upgrade, but the brokers already start with the new binary, so the run will be inconclusive; start them with an older release: --set target.program=/path/to/older/pestle")
	}
	for _, need := range f.needs(s.Target) {
		// A scenario that draws a setting expects some of its faults in some seeds only.
		possible := slices.ContainsFunc(s.variants(), func(t Target) bool { _, refused := t.Refuses(s.most.Client, need.capability); return !refused })
		if r, refused := s.refuses(need.capability); refused && !possible {
			note("."+need.key, "is %s, so this fault has no effect in runs with %s: %s", need.value, r.With, r.Why)
		}
	}
	if f.after != nil && f.after.point != "" && !f.atFilePoint() && !Own(s.Target) {
		note(".after.point", "is a place in the code of Pestle's own broker; with %s the %s fault starts at a random time instead", s.Target.Kind, faults.Kind(f.kind))
	}
	return notes
}

// withoutEffect returns why a supported feature has no effect on this workload, or "" if it
// has one.
func (s Scenario) withoutEffect(f feature) string {
	switch {
	case f.name == operators && s.most.ConsumeAfterChaos:
		return "with workload.consume: after-chaos there is no channel during the chaos phase"
	case f.needsInFlight && !slices.ContainsFunc(s.most.Consumers, func(c Consumer) bool { return c.InFlight > 1 }):
		return "the feature applies only to consumers whose in_flight is above 1, and there are none"
	}
	return ""
}
