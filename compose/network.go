package compose

import (
	"context"
	"fmt"
	"hash/fnv"
	"strings"

	"github.com/docker/docker/api/types/network"

	"pestle/faults"
	"pestle/faults/agent"
	"pestle/run/driver"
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
			return agent.Subnet{}, fmt.Errorf("make network %s: %w", name, err)
		}
	}
	return agent.Subnet{}, fmt.Errorf("make network %s: all of %s is taken; remove what dead runs left with pestle down", name, agent.Range)
}

// network returns the run's pods in the form that package agent uses.
func (h *Host) network() (all agent.Network) {
	for _, p := range h.pods {
		all = append(all, &agent.Pod{Name: p.Name, Address: p.address, Agent: p.agent, Abilities: p.report.Abilities})
	}
	return all
}

func (h *Host) canInjectNetwork(f faults.Fault) string { return h.network().Can(f) }

func (h *Host) injectNetwork(ctx context.Context, f faults.Fault) (outcome, error) {
	return outcomeOf(h.network().Impose(ctx, f, h.layout.Plan.SeedOf(f)))
}

func (h *Host) sampleNetwork(ctx context.Context, f faults.Fault) (outcome, error) {
	return outcomeOf(h.network().Look(ctx, f))
}

func (h *Host) healNetwork(ctx context.Context, f faults.Fault) (outcome, error) {
	return outcomeOf(h.network().Lift(ctx, f))
}

func outcomeOf(e agent.Effect, err error) (outcome, error) {
	return outcome{driver.Links(e.Links), e.Evidence}, err
}
