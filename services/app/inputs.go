package app

import (
	"path/filepath"
	"slices"

	"pestle/internal/rundir"
	"pestle/scenarios"
	"pestle/services/sender"
	"pestle/systems"
)

// SenderVariable returns the environment variable, as NAME=value, that tells a producer how to send
// the inputs of application.send.
func SenderVariable(plan scenarios.Plan, site systems.Site, placer Placer) string {
	return scopeOf(plan, site, placer, scenarios.Process{}).sender().Environment()
}

// sender returns what a producer needs to send the application's own inputs.
func (s scope) sender() (c sender.Config) {
	a := s.plan.Workload.Application
	if a.Send.HTTP == nil {
		c.Command = s.command(a.Send.Command)
		c.Answered = filepath.Join(s.site.Dir, rundir.DataDir, "sender-answered")
		c.Command.Env = append([]string{unbuffered}, c.Command.Env...)
		return c
	}
	for _, command := range a.Send.HTTP.Before {
		c.Before = append(c.Before, s.expand(command))
	}
	for _, service := range a.Services() {
		for s.number = 1; s.number <= service.Instances; s.number++ {
			r := sender.Request{URL: s.expand(a.Send.HTTP.URL), Headers: map[string]string{}}
			for name, value := range a.Send.HTTP.Headers {
				r.Headers[name] = s.expand(value)
			}
			if !slices.ContainsFunc(c.Requests, func(o sender.Request) bool { return o.URL == r.URL }) {
				c.Requests = append(c.Requests, r)
			}
		}
	}
	return c
}
