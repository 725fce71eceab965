package faults

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/internal/worlds"
)

// MaxArguments is the maximum number of words in Fault.Run and in Fault.Heal.
const MaxArguments = 64

// defaultCommandTimeout is the time limit of a command whose fault sets none.
const defaultCommandTimeout = 30 * second

// command describes the fault that runs a program of the user's. Pestle cannot know what the
// program does, so the fault takes effect when the program starts, and the target counts as
// unavailable until the fault ends.
func command() Spec {
	return Spec{
		Kind:      Command,
		Class:     OfProcess,
		Does:      "your own program is run, and optionally a second one that undoes its effect",
		Imitates:  "a runbook, or any failure that Pestle has no fault for",
		Survives:  "no acknowledged message is lost, and the system recovers after the fault",
		ForIs:     "the time between the end of the program and the start of the heal command; the default is 0s",
		MaxFor:    10 * minute,
		Worlds:    worlds.With(worlds.UserPrograms),
		Roles:     servers(),
		TakesAway: true,
		BySignal:  true,
		InProject: true,
		Params: []Param{
			{Name: "run", Unit: NoNumber, Is: "the program and its arguments, which are not passed to a shell"},
			{Name: "heal", Unit: NoNumber, Is: "the program and arguments that end the fault", Optional: true},
			{Name: "timeout", Unit: InNanoseconds, Is: "the time limit of each of the two programs; the default is 30s", Min: 100 * millisecond, Max: 10 * minute, Optional: true},
			{Name: "down", Unit: NoNumber, Is: "on declares that the program ends the target's process, which Pestle then restarts when the fault ends", Optional: true},
		},
	}
}

// CommandTimeout returns the time limit, in ns, of each program of a Command fault.
func (f Fault) CommandTimeout() int64 { return cmp.Or(f.Timeout, defaultCommandTimeout) }

// commandProblem validates the parameters "run", "heal" and "down". It returns the name of an
// invalid one and the reason as a clause, or two empty strings.
func (s Spec) commandProblem(f Fault) (param, why string) {
	notHere := fmt.Sprintf("does not apply to the fault %s", s.Kind)
	for _, c := range []struct {
		name  string
		words []string
	}{{"run", f.Run}, {"heal", f.Heal}} {
		switch p, takes := s.Param(c.name); {
		case len(c.words) == 0 && takes && !p.Optional:
			return c.name, "is missing; set it to a list of the program and its arguments, such as [./break.sh, \"{node}\"]"
		case len(c.words) == 0:
		case !takes:
			return c.name, notHere
		case len(c.words) > MaxArguments || c.words[0] == "" || slices.ContainsFunc(c.words, func(w string) bool { return strings.Contains(w, "\x00") }):
			return c.name, fmt.Sprintf("must be a program and its arguments: at most %d words, without NUL characters", MaxArguments)
		}
		if why := mistakenPlaceholder(c.words); why != "" {
			return c.name, why
		}
	}
	if _, takes := s.Param("down"); f.Down && !takes {
		return "down", notHere
	}
	return "", ""
}

// mistakenPlaceholder returns a clause about a word that seems to mean a placeholder but is none,
// or "". The program would get the braces, and might succeed without having any effect. Other
// names in braces are allowed, because awk and jq use them.
func mistakenPlaceholder(words []string) string {
	for _, meant := range [][]string{
		{"{data_dir}", "{data}", "{datadir}", "{data-dir}", "{dir}"},
		{"{run_dir}", "{rundir}", "{run-dir}"},
		{"{address}", "{addr}", "{host}", "{port}"},
		{"{addresses}", "{brokers}", "{peers}"},
		{"{node}", "{broker}", "{target}"},
		{"{pid}", "{PID}"},
	} {
		for _, wrong := range meant[1:] {
			for _, word := range words {
				if strings.Count(word, wrong) > strings.Count(word, "$"+wrong) {
					return fmt.Sprintf("has %s, which is not a placeholder of a command; did you mean %s? If the program needs this text, put it in a script", wrong, meant[0])
				}
			}
		}
	}
	return ""
}
