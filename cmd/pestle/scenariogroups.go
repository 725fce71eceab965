package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"
)

// This file lays out the list of scenarios for people.

// scenarioGroup is one section of the list. A scenario belongs to the first group that has it.
type scenarioGroup struct {
	title   string
	starter bool // whether the group is listed without --all
	has     func(scenarioEntry) bool
}

var scenarioGroups = []scenarioGroup{
	{"Pestle's own broker, simulated, with nothing to install:", true, func(s scenarioEntry) bool {
		return slices.Contains([]string{"everything", "first-light", "hazards", "swarm"}, s.Name)
	}},
	{"Other brokers with safe settings, after pestle systems install NAME:", true, func(s scenarioEntry) bool {
		return strings.HasSuffix(s.Name, "-safe")
	}},
	{"Other brokers with settings that lose messages:", false, func(s scenarioEntry) bool {
		return strings.HasSuffix(s.Name, "-unsafe")
	}},
	{"A fault at every file operation, with pestle campaign NAME:", false, func(s scenarioEntry) bool {
		return strings.HasPrefix(s.Name, "targets/") && strings.HasSuffix(s.Name, "-files")
	}},
	{"Known bugs of other brokers:", false, func(s scenarioEntry) bool { return strings.HasPrefix(s.Name, knownBugs) }},
	{"Longer tests of other brokers:", false, func(s scenarioEntry) bool { return s.System != "pestle" }},
	{"Further tests of Pestle's own broker:", false, func(scenarioEntry) bool { return true }},
}

// writeScenarioGroups prints list in groups, within width columns. Unless all is set, it prints
// only the starter groups, with one line for each scenario.
func writeScenarioGroups(out io.Writer, list []scenarioEntry, all bool, width int) {
	members := make([][]scenarioEntry, len(scenarioGroups))
	for _, s := range list {
		i := slices.IndexFunc(scenarioGroups, func(g scenarioGroup) bool { return g.has(s) })
		members[i] = append(members[i], s)
	}
	paragraph := func(text string) { fmt.Fprintln(out, strings.Join(wrapWords(text, width), "\n")) }
	omitted := 0
	for i, group := range scenarioGroups {
		switch {
		case !all && !group.starter:
			omitted += len(members[i])
		case len(members[i]) > 0:
			paragraph(group.title)
			writeScenarioRows(out, members[i], all, width)
			fmt.Fprintln(out)
		}
	}
	paragraph("Run one with pestle run NAME. For your own broker or service, run pestle init.")
	if omitted > 0 {
		paragraph(fmt.Sprintf("pestle scenarios --all lists %d more, with full descriptions.", omitted))
	}
}

// writeScenarioRows prints names and descriptions. A long description is wrapped if whole is
// set, and cut otherwise. A narrow terminal gets only the names.
func writeScenarioRows(out io.Writer, list []scenarioEntry, whole bool, width int) {
	const margins, minRoom, ellipsis = 5, 20, "…" // the margins include the ellipsis
	nameWidth := 0
	for _, s := range list {
		nameWidth = max(nameWidth, len(s.Name))
	}
	room := width - nameWidth - margins
	for _, s := range list {
		if room < minRoom {
			fmt.Fprintf(out, "  %s\n", s.Name)
			continue
		}
		lines := wrapWords(s.About, room)
		if !whole && len(lines) > 1 {
			lines = []string{lines[0] + ellipsis}
		}
		indent := "\n" + strings.Repeat(" ", nameWidth+4)
		fmt.Fprintf(out, "  %-*s  %s\n", nameWidth, s.Name, strings.Join(lines, indent))
	}
}

// wrapWords breaks text into lines of at most width columns. A longer word gets its own line.
func wrapWords(text string, width int) []string {
	var lines []string
	for word := range strings.FieldsSeq(text) {
		last := len(lines) - 1
		if last >= 0 && utf8.RuneCountInString(lines[last]+" "+word) <= width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}
