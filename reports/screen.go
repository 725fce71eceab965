package reports

import (
	"fmt"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/internal/format"
)

// This file fits a summary on one screen. It leaves out details in a fixed order, and never the
// result, a violated property, the cause, a hint or the next command.

// screenLines is the length of a summary that fits on a screen below its command and progress.
const screenLines = 39

// cut is a detail that a summary leaves out. A summary with one cut also has all earlier ones.
type cut int

const (
	cutNothing         cut = iota
	cutOmissionReasons     // only name what the plan omits
	cutBrokerView          // drop the brokers' own view, apart from its warnings
	cutCoverage            // shorten missed faults, claims and untested classes
	cutLogs                // reduce the logs to what the timeline lacks
	cutOtherViolations     // show only the main violation
	cutTimeline            // show at most shortTimeline steps
	cutPassedFaults        // list only the faults that failed at an application's steps
	cutWarnings            // shorten each warning to two lines
	cutBlankLines
	cutProperties  // name the properties without a violation in a list
	cutPassedSteps // show only the steps around one at which a fault failed
	cutAll         // show the shortest timeline, and only the first warnings and findings
)

// Lengths of a timeline that was cut, in steps.
const (
	shortTimeline    = 7
	shortestTimeline = 5
)

func (s *summary) has(c cut) bool { return s.cut >= c }

// fitScreen returns the fullest layout that fits on a screen, or else the shortest one.
func (s *summary) fitScreen(text string) string {
	for strings.Count(text, "\n") > screenLines && s.cut < cutAll {
		s.cut++
		s.shortMissed = s.shortMissed || s.has(cutCoverage)
		s.shortLogs = s.shortLogs || s.has(cutLogs)
		s.dense = s.dense || s.has(cutBlankLines)
		text = s.render()
	}
	return text
}

// firstOf returns the entries of a list that the summary has room for. If it leaves some out, a last
// entry counts them.
func (s *summary) firstOf(list []string, noun string) []string {
	const room = 2
	if !s.has(cutAll) || len(list) <= room {
		return list
	}
	rest := format.Counted(int64(len(list)-room), "more "+noun)
	return append(slices.Clone(list[:room]), "The report has "+rest+".")
}

// splitProperties returns the properties that get a row each, and those that are only named.
func (s *summary) splitProperties(shown []checker.Property) (rows, named []checker.Property) {
	hasOtherTable := s.service.State().IsUsers && len(s.verdict.Classes) > 0
	isReproduction := s.run.Shrunk && s.run.Outcome(s.verdict) == Failed && !s.Verbose // it is too short to check the rest
	onlyViolated := isReproduction || s.has(cutProperties) || hasOtherTable && s.has(cutCoverage)
	for i, p := range shown {
		trailing := i >= len(shown)-s.grouped
		if trailing || onlyViolated && p.Status != checker.Fail {
			named = append(named, p)
		} else {
			rows = append(rows, p)
		}
	}
	return rows, named
}

// nameProperties returns a line with the properties that have a status, or "" if none has it.
func nameProperties(label string, properties []checker.Property, status checker.Status) string {
	var slugs []string
	for _, p := range properties {
		if p.Status == status {
			slugs = append(slugs, p.Slug)
		}
	}
	if slugs == nil {
		return ""
	}
	label = "  " + label + ": "
	return label + Wrap(strings.Join(slugs, ", "), len(label)) + "\n"
}

// titledTimeline returns as many of a timeline's steps as the summary has room for. culprits are
// the processes that the violation is about, if it names any.
func (s *summary) titledTimeline(title string, story Story, culprits ...string) string {
	room := shortTimeline
	if s.has(cutAll) {
		room = shortestTimeline
	}
	if s.has(cutTimeline) && len(story.Steps) > room {
		title += fmt.Sprintf(" (%d of %d steps)", room, story.Left+len(story.Steps))
		story = Story{Steps: keySteps(story.Steps, room, culprits...)}
	}
	return title + ":\n" + story.wrappedLines()
}

// firstWords shortens prose to at most width characters, and ends it after a whole word.
func firstWords(text string, width int) string {
	runes := []rune(text)
	if len(runes) <= width {
		return text
	}
	start := string(runes[:width-1])
	if end := strings.LastIndex(start, " "); end > 0 {
		start = start[:end+1]
	}
	return start + "…"
}

// keySteps returns the steps that explain the most, in their order. Among equals, it prefers those
// that are closest to the first send, or else to the violation. If there are culprits, their steps
// come before those of other processes.
func keySteps(steps []Step, room int, culprits ...string) []Step {
	start := slices.IndexFunc(steps, func(s Step) bool { return s.Code == StepSent })
	if start < 0 {
		start = len(steps) - 1
	}
	distance := func(i int) int {
		if i < start { // what came before the send matters less than anything after it
			return len(steps) + start - i
		}
		return i - start
	}
	order := make([]int, len(steps))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int { return distance(a) - distance(b) })
	// Each further step of one kind ranks lower, so that many faults cannot displace the ack.
	ranks, seen := make([]int, len(steps)), map[StepCode]int{}
	for _, i := range order {
		code := steps[i].Code
		ranks[i] = code.rank() + seen[code]
		if isBystander(steps[i], culprits) {
			ranks[i] = bystanderRank + code.rank()
			continue
		}
		isRepeat := seen[code] == 1 && (code == StepSent || code == StepEffect) || isSecondNote(steps, i)
		activeAtStart := code == StepFaultBegan && i < start && !endsAmong(steps[i], steps[i:start])
		switch {
		case isRepeat, activeAtStart:
			ranks[i] = 0
		case i < start && steps[start].Code == StepSent && seen[code] > 0: // one of its kind came after the send
			ranks[i] += len(steps)
		}
		seen[code]++
	}
	slices.SortStableFunc(order, func(a, b int) int { return ranks[a] - ranks[b] })
	var kept []Step
	for _, i := range slices.Sorted(slices.Values(order[:room])) {
		kept = append(kept, steps[i])
	}
	return kept
}

// bystanderRank puts the steps of other brokers behind the first steps of each kind of a culprit.
const bystanderRank = 5

// isBystander reports whether a step happened only in brokers that are not among the culprits.
func isBystander(step Step, culprits []string) bool {
	takesPart := func(process string) bool { return !isBroker(process) || slices.Contains(culprits, process) }
	return len(culprits) > 0 && len(step.At) > 0 && !slices.ContainsFunc(step.At, takesPart)
}

// isSecondNote reports whether a step is a note that one earlier step has too, as when an input is handled again.
func isSecondNote(steps []Step, i int) bool {
	earlier := 0
	for _, s := range steps[:i] {
		if s.Code == StepNote && s.Text == steps[i].Text {
			earlier++
		}
	}
	return earlier == 1
}

// endsAmong reports whether a fault ends in one of the steps.
func endsAmong(fault Step, steps []Step) bool {
	return slices.ContainsFunc(steps, func(s Step) bool { return s.Code == StepFaultEnded && slices.Equal(s.At, fault.At) })
}

// rank returns 0 for the kinds of step that explain the most, and higher numbers for the others.
func (c StepCode) rank() int {
	switch c {
	case StepViolation, StepLostInMemory, StepLostUnsynced, StepLostChannel, StepStoredTwice, StepFaultBegan, StepEffect:
		return 0
	case StepAcked, StepSendUnknown, StepCrashed, StepExited, StepNotReady, StepNote, StepAppLogged:
		return 1
	case StepFaultEnded, StepLeaderElected, StepStored:
		return 4
	}
	return 2
}
