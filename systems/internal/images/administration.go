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
	// plumbing matches the programs with which a script waits, reports and ends.
	plumbing = `^(echo|printf|sleep|tail|wait|set|export|exit|true|false|break|continue|test|\[|:|\{|cat|grep|sed|sort|head|jq|touch)$`
)

// Script returns the container's commands, one on each line, with those of its scripts in place of their calls.
func (c Container) Script() string { return c.script() }

// Administers reports whether the last thing that a container does is to call a broker's administrative tool or
// API. One that goes on to another program, or that starts a server, is no such job.
func (c Container) Administers() bool {
	last := ""
	for _, words := range c.commands() {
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
		if !matches(plumbing, program) {
			last = program + " " + strings.Join(words[1:], " ")
		}
	}
	return matches(adminCommand, last) || matches(adminRequest, last)
}
