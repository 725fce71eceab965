package stack

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// This file finds how a project's services reach each other through the ports that they publish on the
// engine's machine. A copy publishes nothing, so the stand-in plays that machine.

// usualMachineNames are the names that Docker Desktop and Podman give to their machine.
var usualMachineNames = []string{"host.docker.internal", "gateway.docker.internal", "host.containers.internal"}

// Published is where a published port leads.
type Published struct {
	Process string
	Address string // the host and the port in the copy
}

// machineName returns the name that an entry of extra_hosts gives to the engine's machine, or "". The
// stand-in is not asked for a name without a dot.
func machineName(entry any) string {
	name, address, _ := strings.Cut(strings.Replace(fmt.Sprint(entry), "=", ":", 1), ":")
	name = strings.ToLower(name)
	if slices.Contains(usualMachineNames, name) || address == "host-gateway" && strings.Contains(name, ".") {
		return name
	}
	return ""
}

// machineNames returns the host names by which the services know the engine's machine.
func (c *Copy) machineNames() []string {
	names := slices.Clone(usualMachineNames)
	for _, s := range c.Selected {
		for _, entry := range s.list("extra_hosts") {
			if name := machineName(entry); name != "" {
				names = append(names, name)
			}
		}
	}
	return sortedSet(names)
}

// publishedPorts returns the fixed TCP ports that the services would publish.
func (c *Copy) publishedPorts() map[uint16]Published {
	ports := map[uint16]Published{}
	for _, s := range c.Selected {
		process := c.first(s.Name).Name
		if process == "" { // the service has no replica
			continue
		}
		for _, p := range s.Ports {
			number, err := strconv.ParseUint(fmt.Sprint(p.Published), 10, 16)
			if err == nil && number != 0 && p.Protocol != "udp" && s.NetworkMode != "host" && s.NetworkMode != "none" {
				ports[uint16(number)] = Published{Process: process, Address: HostOf(process) + ":" + strconv.Itoa(p.Target)}
			}
		}
	}
	return ports
}

// dropMachineHosts makes a pod look up the engine's machine at the stand-in.
func (m *Model) dropMachineHosts(agent object) {
	if hosts, listed := agent["extra_hosts"].([]any); listed && m.Outside != nil {
		agent["extra_hosts"] = slices.DeleteFunc(slices.Clone(hosts), func(entry any) bool { return machineName(entry) != "" })
	}
}
