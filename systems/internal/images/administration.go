package images

import (
	"path"
	"slices"
	"strings"
)

// This file recognises the containers that set a broker up.

const (
	adminCommand = `^(kafka-(topics|configs|acls)(\.sh)?|rabbitmq(admin|ctl)) |^rpk .*\b(topic|acl|cluster config)\b|^nats .*\b(stream|str|s|consumer|con|c) (add|create|edit|update)\b|(?i:^(redis|valkey)-cli .*\bxgroup create\b)`
	adminRequest = `^(curl|wget) .*(/api/(definitions|queues|policies|exchanges|bindings)|/(topic|channel)/create)\b`
	// followUp matches the other short calls of those tools with which a job may end.
	followUp = `^(nats|rpk) .*\b(ls|list|info|report|describe|(kv|obj|object) add)\b|(?i:^(redis|valkey)-cli .*\bxinfo\b)|^(curl|wget) .*:15672/api/`
	// plumbing matches the programs with which a script waits, reports and ends.
	plumbing = `^(echo|printf|sleep|tail|wait|set|export|local|return|shift|exit|true|false|break|continue|test|\[|:|\{|cat|grep|sed|sort|head|jq|touch)$`
)

// Script returns the container's commands, one on each line, with those of its scripts in place of their calls.
func (c Container) Script() string { return c.script() }

// Administers reports whether the last thing that a container does is to call a broker's administrative tool or
// API. One that goes on to another program, or that starts a server, is no such job.
func (c Container) Administers() bool {
	administers, runsOthers := false, false
	for _, one := range c.calls() {
		words := one.words
		if len(words) == 0 { // the image's own command
			return false
		}
		if matches(`^-|://`, words[0]) { // the image's entry point gets them
			words = slices.Concat([]string{c.Repository()}, words)
		}
		program := path.Base(words[0])
		if matches(`-server(-start)?(\.sh)?$`, program) {
			return false
		}
		line := program + " " + strings.Join(words[1:], " ")
		switch {
		case one.isFunction: // its commands came earlier, in no particular order
			administers = administers && !runsOthers
		case matches(adminCommand, line) || matches(adminRequest, line):
			administers = true
		case !matches(plumbing, program) && !matches(followUp, line):
			administers, runsOthers = false, true
		}
	}
	return administers
}
