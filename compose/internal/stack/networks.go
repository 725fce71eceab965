package stack

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"pestle/compose/internal/placement"
	"pestle/faults"
	"pestle/scenarios"
)

// This file gives a copy its networks. Each container joins the network namespace of an agent, so
// its addresses and its network faults outlast a restart.

// PodSuffix ends the name of the agent's container of a process.
const PodSuffix = ".pod"

func (s *Service) endpoints() map[string]Endpoint {
	if len(s.Networks) == 0 { // it uses one of the engine's own networks
		return map[string]Endpoint{"default": {}}
	}
	return s.Networks
}

// networkOwner follows network_mode to the service that owns a network namespace.
func (c *Copy) networkOwner(s *Service) *Service {
	for range c.Services {
		if name, shares := strings.CutPrefix(s.NetworkMode, "service:"); shares {
			s = c.Services[name]
		}
	}
	return s
}

// connect puts a container into a network namespace, and returns the process that owns it.
func (m *Model) connect(service object, s *Service, p scenarios.Process) (pod string) {
	ofNetwork, others := object{}, object{}
	sysctls, _ := s.keys["sysctls"].(object)
	for name, value := range sysctls {
		if strings.HasPrefix(name, "net.") {
			ofNetwork[name] = value
		} else {
			others[name] = value
		}
	}
	service["sysctls"] = others
	switch owner := m.networkOwner(s); {
	case owner.NetworkMode == "host" || owner.NetworkMode == "none":
		service["network_mode"] = owner.NetworkMode
		return ""
	case owner != s:
		pod = m.first(owner.Name).Name
	default:
		pod = p.Name
		agent, networks := s.only("hostname", "domainname", "dns", "dns_opt", "dns_search", "extra_hosts"), map[string]Endpoint{}
		for name, e := range s.endpoints() {
			e.Aliases = sortedSet(slices.Concat(e.Aliases, m.Aliases(s), []string{HostOf(pod)}))
			if !m.keepsAddresses || p != m.first(s.Name) {
				e.Address = ""
			}
			networks[name] = e
		}
		agent["sysctls"] = ofNetwork
		if p.Role == faults.Broker { // a broker may advertise its host name, which would be a random id
			agent["hostname"] = cmp.Or(s.Hostname, s.Name)
		}
		m.addPod(pod, agent, networks)
	}
	service["network_mode"] = "service:" + pod + PodSuffix
	return pod
}

// HostOf returns the host name of one process, which no other replica shares.
func HostOf(process string) string { return "pestle-" + process }

func (m *Model) addPod(process string, agent object, networks map[string]Endpoint) {
	maps.Copy(agent, object{
		"image": m.site.OwnImage, "command": m.site.Agent, "networks": networks, "stdin_open": true, "init": false,
		"read_only": true, "cap_drop": []string{"ALL"}, "cap_add": []string{"NET_ADMIN", "NET_RAW"}, "security_opt": []string{"no-new-privileges"},
	})
	m.dropMachineDomains(agent)
	m.dropMachineHosts(agent)
	m.add(process+PodSuffix, agent)
}

func (m *Model) networkNames() (names []string) {
	for _, s := range m.Selected {
		names = slices.AppendSeq(names, maps.Keys(s.endpoints()))
	}
	return sortedSet(names)
}

// addClientPods puts Pestle's own clients into every network, except those that run beside the harness.
func (m *Model) addClientPods() {
	everywhere := map[string]Endpoint{}
	for _, name := range m.networkNames() {
		everywhere[name], m.Networks = Endpoint{}, append(m.Networks, m.site.Name+"-"+name)
	}
	for _, p := range scenarios.Cast(m.plan) {
		place := placement.Of(m.plan, p)
		if m.plan.ServiceOf(p) != "" || place == placement.Shared {
			continue
		}
		pod := object{}
		m.addPod(p.Name, pod, everywhere)
		if place == placement.WithAgent {
			run := ownMount(m.site.Run)
			run["read_only"] = false
			pod["command"], pod["volumes"] = m.site.Supervisor, []any{run}
		}
	}
}

func (m *Model) networks() object {
	all := object{}
	for _, name := range m.networkNames() {
		n := object{"name": m.site.Name + "-" + name, "labels": m.site.Labels, "enable_ipv6": false}
		if !m.Source.Allows(scenarios.AllowNetwork) {
			// An internal network alone still reaches the engine's machine, and so the ports that
			// the original project publishes.
			n["internal"], n["driver_opts"] = true, object{"com.docker.network.bridge.inhibit_ipv4": "true"}
		}
		if pools := m.Project.Networks[name].IPAM.Config; pools != nil && m.keepsAddresses {
			n["ipam"] = object{"config": m.reserveAddresses(name, pools)}
		}
		all[name] = n
	}
	return all
}

// Route returns where Pestle's clients reach an address that a broker's service advertises. A broker that is
// set up for clients on the engine's machine advertises a published port, often of localhost.
func (c *Copy) Route(broker, address string) string {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return address
	}
	if slices.ContainsFunc(c.Selected, func(s *Service) bool { return c.answersTo(s, host) }) {
		return address
	}
	owner, inside := c.networkOwner(c.Services[broker]), ""
	for _, p := range owner.Ports {
		if fmt.Sprint(p.Published) == port {
			inside = strconv.Itoa(p.Target)
		}
	}
	return net.JoinHostPort(owner.Name, cmp.Or(inside, port))
}

// answersTo reports whether a service has a host name or an address in one of its networks.
func (p *Project) answersTo(s *Service, host string) bool {
	for _, e := range s.endpoints() {
		if e.Address == host || slices.Contains(e.Aliases, host) || slices.Contains(p.Aliases(s), host) {
			return true
		}
	}
	return false
}
