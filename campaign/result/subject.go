package result

import (
	"fmt"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/internal/format"
	"pestle/reports"
	"pestle/reports/subject"
	"pestle/services/report"
)

// AddTo adds to a scenario's subject what the run learned about it.
func (r *Record) AddTo(s *subject.Subject) {
	s.AddReportedVersion(r.Version)
	s.AddGaps(r.Gaps...)
	s.AddParts(r.Used...)
	s.AddUnverified(r.Unverified...)
	s.AddRewritten(r.Rewritten...)
}

// FaultOnRole returns a key of Record.FaultsByRole, such as "kill on broker".
func FaultOnRole(kind, role string) string { return kind + " on " + role }

// SetFaultRoles counts the faults that took effect by the role of their target.
func (r *Record) SetFaultRoles(journal []faults.Entry, s *reports.FaultSummary) {
	for _, e := range journal {
		role, ok := faults.TargetRole(e.Target)
		if ok && e.WhyMissed() == "" && !slices.ContainsFunc(s.Missed, func(m reports.MissedFault) bool { return m.Ref == e.Ref }) {
			r.FaultsByRole = addCount(r.FaultsByRole, FaultOnRole(string(e.Kind), string(role)), 1)
		}
	}
	for _, k := range s.Kinds {
		if _, actsOnProcess := faults.Find(faults.Kind(k.Kind)); !actsOnProcess && k.TookEffect > 0 {
			r.FaultsByRole = addCount(r.FaultsByRole, FaultOnRole(k.Kind, string(faults.Application)), k.TookEffect)
		}
	}
}

func addCount(counts map[string]int64, key string, n int64) map[string]int64 {
	if counts == nil {
		counts = map[string]int64{}
	}
	counts[key] += n
	return counts
}

// ReuseNote returns sentences about the results that the campaign did not run again, or "".
func (c Campaign) ReuseNote() string {
	if c.Reused == 0 {
		return ""
	}
	var all subject.Subject
	for _, s := range c.Scenarios {
		if s.Subject != nil {
			all.AddUnverified(s.Subject.Unverified...)
			all.AddRewritten(s.Subject.Rewritten...)
		}
	}
	note := fmt.Sprintf("The campaign reused %s from its directory, and added %s.", format.Counted(c.Reused, "result"), format.Counted(c.Runs.Done-c.Reused, "new run"))
	if caveat := all.Caveat(); caveat != "" {
		note += " " + caveat + " If they have, use another --out."
	}
	return note
}

// printHazards prints a line with the tested hazards, and one with the others. It adds the reason
// for those that the campaign could not test.
func printHazards(b *strings.Builder, results reports.Hazards) {
	if len(results) > 0 {
		printLine(b, "hazards tested: "+results.Tested())
	}
	list := results.Untested()
	if untested := list.Names(); untested != "" {
		printLine(b, "hazards not tested: "+untested)
	}
	var limits []string
	limited := map[string][]string{}
	for _, h := range list {
		limit := reports.Obstacle(h)
		if limit == "" {
			continue
		}
		if limited[limit] == nil {
			limits = append(limits, limit)
		}
		limited[limit] = append(limited[limit], h.Name)
	}
	for _, limit := range limits {
		fmt.Fprintf(b, "    %s\n", reports.Wrap(format.Printable(strings.Join(limited[limit], ", ")+": "+limit), 6))
	}
}

func printLine(b *strings.Builder, text string) {
	fmt.Fprintf(b, "  %s\n", reports.Wrap(format.Printable(text), 4))
}

// printSubject prints what a scenario tested, and what it did not. s may be nil.
func printSubject(b *strings.Builder, s *subject.Subject) {
	if s == nil {
		return
	}
	printLine(b, "tested: "+s.String()+shippedImage(s))
	for _, g := range s.Gaps {
		if g.Replaced || g.Unproven || g.Name == report.StepFaults {
			printLine(b, "not tested: "+g.String())
		} else {
			printLine(b, "not tested: "+describeGap(g))
		}
	}
}

// describeGap returns the reason of a gap that does not affect the result. Its name is a code, so it
// comes last. The report has the ways to test it.
func describeGap(g subject.Gap) string {
	return strings.TrimSuffix(g.Sentence(), ".") + " (" + g.Name + ")"
}

// shippedImage returns a phrase that names target.image, or "". The image may hold another product
// that speaks the system's protocol, as Valkey does for Redis.
func shippedImage(s *subject.Subject) string {
	for _, p := range s.Parts {
		if name, isImage := strings.CutPrefix(p.Name, "image "); isImage && !p.Installed {
			return ", in the image " + name
		}
	}
	return ""
}
