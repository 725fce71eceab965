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

// makeNetwork makes the run's bridge network. Where others have taken a subnet it goes on
// to the next.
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
		if !strings.Contains(err.Error(), "overlaps") { // it has no kind of its own
			return agent.Subnet{}, fmt.Errorf("make network %s: %w", name, err)
		}
	}
	return agent.Subnet{}, fmt.Errorf("make network %s: all of %s is taken; remove what dead runs left with pestle down", name, agent.Range)
}

// network is the pods as their agents know them.
func (h *Host) network() (all agent.Network) {
	for _, p := range h.pods {
		all = append(all, &agent.Pod{Name: p.Name, Address: p.address, Agent: p.agent, Abilities: p.report.Abilities})
	}
	return all
}

func (h *Host) canDisturb(f faults.Fault) string { return h.network().Can(f) }

func (h *Host) disturb(ctx context.Context, f faults.Fault) (outcome, error) {
	return outcomeOf(h.network().Impose(ctx, f, h.layout.Plan.SeedOf(f)))
}

func (h *Host) count(ctx context.Context, f faults.Fault) (outcome, error) {
	return outcomeOf(h.network().Look(ctx, f))
}

func (h *Host) calm(ctx context.Context, f faults.Fault) (outcome, error) {
	return outcomeOf(h.network().Lift(ctx, f))
}

func outcomeOf(e agent.Effect, err error) (outcome, error) {
	return outcome{driver.Links(e.Links), e.Evidence}, err
}
