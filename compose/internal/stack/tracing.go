package stack

import (
	"maps"
	"slices"
	"strings"

	"pestle/internal/preload"
	"pestle/scenarios"
)

// This file puts Pestle's program in front of a container's own, which must work as it does without it.

// tracerCapabilities let a tracer inspect, signal and patch a program that has changed to another user,
// as entry points often do.
var tracerCapabilities = []string{"DAC_OVERRIDE", "KILL", "SYS_PTRACE"}

// trace puts a container's command under a tracer if the run wants that, and reports whether it does.
func (m *Model) trace(service object, s *Service, p scenarios.Process, command []string) bool {
	if m.site.Trace == nil || len(command) == 0 {
		return false
	}
	var lent []string
	if !m.sharesHostProcesses(s) {
		lent = slices.DeleteFunc(slices.Clone(tracerCapabilities), s.hasCapability)
	}
	traced := m.site.Trace(Tracee{Process: p, Command: command, Borrowed: lent, HasInit: service["init"] == true})
	if traced == nil {
		return false
	}
	service["entrypoint"] = traced[:1]
	service["command"] = traced[1:]
	m.hidePreloads(service, s)
	if len(lent) > 0 {
		service["cap_add"] = sortedSet(slices.Concat(lent, s.CapAdd))
		service["cap_drop"] = slices.DeleteFunc(append([]string{}, s.CapDrop...), func(c string) bool { return slices.Contains(lent, capabilityName(c)) })
	}
	return true
}

// sharesHostProcesses reports whether a service is in the PID namespace of the engine's machine,
// also through another service.
func (c *Copy) sharesHostProcesses(s *Service) bool {
	for range c.Services {
		if name, shares := strings.CutPrefix(s.text("pid"), "service:"); shares && c.Services[name] != nil {
			s = c.Services[name]
		}
	}
	return s.text("pid") == "host"
}

func capabilityName(written string) string {
	return strings.TrimPrefix(strings.ToUpper(written), "CAP_")
}

// hasCapability reports whether the project itself gives a service one of the tracerCapabilities.
func (s *Service) hasCapability(name string) bool {
	lists := func(list []string, name string) bool {
		return slices.ContainsFunc(list, func(c string) bool { return capabilityName(c) == name })
	}
	switch {
	case s.has("privileged"):
		return true
	case lists(s.CapAdd, "ALL"):
		return !lists(s.CapDrop, name)
	case lists(s.CapAdd, name):
		return true
	}
	isDefault := name != "SYS_PTRACE"
	return isDefault && !lists(s.CapDrop, name) && !lists(s.CapDrop, "ALL")
}

// hidePreloads changes the variables of a container whose entry point is Pestle's program.
func (m *Model) hidePreloads(service object, s *Service) {
	var own []string
	for _, name := range preload.Variables() {
		value, _ := m.variableOf(s, name)
		own = append(own, name+"="+value)
	}
	environment := object{}
	written, _ := service["environment"].(object)
	maps.Copy(environment, written)
	for _, entry := range preload.Hide(own) {
		name, value, _ := strings.Cut(entry, "=")
		environment[name] = value
	}
	service["environment"] = environment
}
