package app

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"pestle/faults"
	"pestle/internal/curl"
	"pestle/internal/rundir"
	"pestle/services"
	"pestle/services/internal/sender"
)

// SenderVariable returns the environment variable, as NAME=value, that tells a producer how to send
// the inputs of application.send.
func SenderVariable(plan services.Plan, site Site, placer Placer) string {
	return scopeOf(plan, site, placer, faults.Process{}).sender().Environment()
}

// sender returns what a producer needs to send the application's own inputs.
func (s scope) sender() (c sender.Config) {
	a := s.plan.Application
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

// CheckRequests returns an error if the requests that prepare the inputs cannot be parsed.
func CheckRequests(plan services.Plan) error {
	if _, err := curl.ParseAll(plan.Demands().Requests); err != nil {
		return fmt.Errorf("application.send.http.before: %w", err)
	}
	return nil
}

// Sender gives the inputs of application.send to the service, in a producer.
type Sender = sender.Sender

// OpenSender returns the Sender of a producer that was started with SenderVariable.
func OpenSender(plan services.Plan) (*Sender, error) {
	return sender.Open(plan.Application, os.Getenv(sender.Variable))
}
