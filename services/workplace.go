package services

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// This file tells the record of a run which of the user's programs it has used.

// Workplace is the directory of a service's programs.
type Workplace struct {
	Dir      *string // the plan's own field, which a replay on another machine changes
	Commands [][]string
	Env      map[string]string // a variable with several values has them all, with colons between them
	Builds   bool              // a command may build the programs
}

// Workplace returns the directory and the commands of the user's service, or nil if the plan has none.
func (p Plan) Workplace() *Workplace {
	a := p.Application
	if a == nil || a.Builtin != "" {
		return nil
	}
	w := &Workplace{Dir: &a.Dir, Commands: [][]string{a.Prepare, a.List, a.DeadLetterCommand(), a.Invariant, a.Pending}, Env: map[string]string{}, Builds: a.Prepare != nil}
	for _, name := range slices.Sorted(maps.Keys(a.Env)) {
		w.Env[name] = a.Env[name]
	}
	for _, e := range a.Effects {
		w.Commands = append(w.Commands, e.List)
	}
	if a.Send != nil {
		w.Commands = append(w.Commands, a.Send.Command)
	}
	for _, service := range a.Services() {
		w.Commands = append(w.Commands, service.Command, service.Prepare)
		w.Builds = w.Builds || service.Prepare != nil
		for _, name := range slices.Sorted(maps.Keys(service.Env)) {
			w.Env[name] += ":" + service.Env[name]
		}
	}
	return w
}

// DescribeSender returns the command that sends the inputs, a phrase for requests, or "" for Pestle's own client.
func (p Plan) DescribeSender() string {
	if !p.Application.OwnInputs() {
		return ""
	}
	return cmp.Or(strings.Join(p.Application.Send.Command, " "), "HTTP requests to the application")
}
