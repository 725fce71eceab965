package compose

import (
	"context"
	"fmt"
	"hash/fnv"
	"strings"

	"github.com/docker/docker/api/types/network"

	"pestle/faults"
	"pestle/faults/agent"
	"pestle/run/inject"
)

// makeNetwork creates the run's bridge network on the first free subnet.
func (e *Engine) makeNetwork(ctx context.Context, name, run string, labels map[string]string) (agent.Subnet, error) {
	hash := fnv.New32a()
	hash.Write([]byte(run))
	for subnet := range agent.Subnets(byte(hash.Sum32())) {
		ipv6 := false
		_, err := e.api.NetworkCreate(ctx, name, network.CreateOptions{
			Driver: "bridge", EnableIPv6: &ipv6, Labels: labels,
			IPAM: &network.IPAM{Config: []network.IPAMConfig{{Subnet: subnet.String(), Gateway: subnet.Gateway().String()}}},
		})
		if err == nil {
			return subnet, nil
		}
		if !strings.Contains(err.Error(), "overlaps") { // the engine has no error type for an overlapping subnet
			return agent.Subnet{}, fmt.Errorf("create network %s: %w", name, err)
		}
	}
	return agent.Subnet{}, fmt.Errorf("create network %s: no subnet of %s is free; run `pestle down` to remove the leftovers of earlier runs", name, agent.Range)
}

// networkInjector injects network faults through the sidecar agent of each process.
type networkInjector struct {
	inject.Network
	guests []string // the processes that have no agent
}

// network returns the injector for the run's network faults.
func (g *podGroup) network() (n networkInjector) {
	for _, p := range g.pods {
		if len(p.addresses) > 0 {
			n.Agents = append(n.Agents, &agent.Pod{Name: p.Name, Address: p.addresses[0], Further: p.addresses[1:], Agent: p.agent, Abilities: p.report.Abilities})
		} else {
			n.guests = append(n.guests, p.Name)
		}
	}
	return n
}

func (n networkInjector) unavailable(f faults.Fault) string {
	for _, name := range n.guests {
		if name == f.Target || name == f.Peer {
			return name + " has no network of its own (network_mode); name the service whose network it shares"
		}
	}
	return n.Agents.Can(f)
}
