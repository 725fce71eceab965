package reports

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/internal/format"
	"pestle/reports/page"
)

// This file has the parts of a summary that only --verbose prints.

// listedViolations is how many violations of a property a verbose summary prints. The report has more.
const listedViolations = 3

func (s *summary) addDetails() {
	service := s.serviceSections()
	for _, section := range []string{
		s.header(), s.figures(), service.Table, service.FailingInputs, s.properties(), service.Steps, s.violations(),
		DescribeBrokerState(s.run, s.verdict, 0), s.logs(), service.Logs,
	} {
		if section != "" {
			s.Block(Wanted, "\n"+section)
		}
	}
	s.Block(Wanted, "\n")
	s.addTimeline(math.MaxInt)
	s.List(Wanted, "warning", 0, s.warnings())
	s.Prose(Wanted, "delay", s.remarks.LongestDelay)
	s.Block(Wanted, s.settingsInForce())
	s.Prose(Wanted, "topics", describeTwin(s.run.Setup))
	s.Prose(Wanted, "assumes", s.run.Assumes)
	s.Block(Wanted, s.episodes()+s.hazards())
	s.List(Wanted, "hint", 0, s.hintsOfUnaskedHazards())
	for _, o := range s.run.Omissions {
		s.Prose(Wanted, "omitted", o.Gap().String())
	}
	s.Verbatim(Wanted, "trace", s.run.TraceHash)
}

// header returns the identity of the run and the faults that took effect.
func (s *summary) header() string {
	text := paragraph(s.identity())
	if s.run.Client != nil {
		text += paragraph("client " + s.run.Client.describe())
	}
	if count := s.remarks.TrialCount; count != "" {
		text += paragraph(count)
	} else if s.run.Faults != nil {
		text += s.run.Faults.Text()
	}
	if caveat := s.run.caveat(s.verdict); caveat != "" {
		text += paragraph("Coverage gaps in this run: " + caveat + ".")
	}
	return text
}

// properties returns the table of properties, followed by the situations that the run was expected to reach.
func (s *summary) properties() string {
	var b strings.Builder
	slugWidth, statusWidth := 0, 0
	for _, p := range s.verdict.Properties {
		slugWidth = max(slugWidth, len(p.Slug))
		statusWidth = max(statusWidth, len(p.Status))
	}
	indent := 2 + slugWidth + 2 + statusWidth + 2
	for _, p := range causesFirst(s.verdict) {
		word := page.StatusWord(string(p.Status))
		row := fmt.Sprintf("  %-*s  %s%s  %s", slugWidth, p.Slug, paint(Outcome(p.Status), word, s.Color),
			strings.Repeat(" ", statusWidth-len(word)), Wrap(format.Printable(describeProperty(p)), indent))
		b.WriteString(strings.TrimRight(row, " ") + "\n")
		if text := describeObligations(p); text != "" {
			b.WriteString(strings.Repeat(" ", indent) + Wrap(format.Printable(text), indent) + "\n")
		}
	}
	if times := FailoverWords(s.run.Failovers); times != "" {
		fmt.Fprintf(&b, "  first ack after %s\n", times)
	}
	return b.String() + s.claims()
}

// claims names the required situations that did not occur, and counts the housekeeping that the faults met.
func (s *summary) claims() (text string) {
	var housekeeping []string
	for _, c := range s.verdict.Claims {
		if c.Required && !c.Reached {
			text += "  a required situation did not occur: " + format.Printable(c.Name) + "\n"
		} else if slices.Contains(checker.HousekeepingClaims(), c.Name) {
			housekeeping = append(housekeeping, c.Name+" "+format.Counted(c.Count, "time"))
		}
	}
	if len(housekeeping) > 0 && s.verdict.Status != checker.Fail && !s.service.State().IsUsers {
		text += "  seen among the faults: " + strings.Join(housekeeping, ", ") + "\n"
	}
	return text
}

// describeProperty returns the text after a property's status: its reason and its counters.
func describeProperty(p checker.Property) string {
	if p.Status == checker.NotApplicable {
		return p.Reason
	}
	var parts []string
	if p.Total > 0 {
		parts = append(parts, format.Counted(p.Total, "violation"))
	}
	for _, c := range p.Counts() {
		value, label := describeCount(c)
		parts = append(parts, value+" "+label)
	}
	counts := strings.Join(parts, " · ")
	if p.Reason != "" && counts != "" {
		return p.Reason + " (" + counts + ")"
	}
	return p.Reason + counts
}

// violations returns the first violations of each property.
func (s *summary) violations() string {
	var b strings.Builder
	for _, p := range causesFirst(s.verdict) {
		shown := p.Violations[:min(len(p.Violations), listedViolations)]
		if len(shown) == 0 {
			continue
		}
		fmt.Fprintf(&b, "%s: %s", p.Slug, format.Counted(p.Total, "violation"))
		if isConsequence(s.verdict, p) {
			b.WriteString(" (" + consequenceNote + ")")
		}
		if p.Total > int64(len(shown)) {
			b.WriteString(", for example:")
		}
		b.WriteByte('\n')
		for _, v := range shown {
			fmt.Fprintf(&b, "  - %s\n", Wrap(format.Printable(s.run.Diagnosis.withoutQuoted(v.Detail)), 4))
		}
	}
	return b.String()
}
