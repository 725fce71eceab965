package antithesis

import (
	"context"
	"errors"
	"fmt"

	"pestle/reports/sdk"
	"pestle/sim/invariant"
)

// statsAssertion returns the Antithesis assertion for a rule about /stats.
func statsAssertion(rule invariant.StatisticsRule) sdk.Assertion {
	return sdk.Assertion{Message: "stats: " + rule.ID, Kind: sdk.Always, File: "antithesis/health.go"}
}

// creditIn returns each client's limit of in-flight messages. That is maxReady, the highest
// RDY of this workload's consumers, unless s shows a higher RDY for the client.
func creditIn(s *invariant.Snapshot) invariant.Credit {
	ready := map[string]int64{}
	for _, t := range s.Topics {
		for _, ch := range t.Channels {
			for _, c := range ch.Clients {
				ready[c.ClientID] = max(ready[c.ClientID], c.Ready)
			}
		}
	}
	return func(client string) int64 { return max(ready[client], maxReady) }
}

// monitor makes the checks that can run beside the drivers.
func (g *commandEnv) monitor(ctx context.Context) error {
	return errors.Join(g.health(ctx), g.checkProgressIfDue(ctx))
}

// health asserts the /stats rules on every broker that responds.
func (g *commandEnv) health(ctx context.Context) error {
	var violations error
	for _, broker := range g.HTTP {
		s, err := g.stats(ctx, broker)
		if err != nil {
			continue // an unreachable broker is expected under faults
		}
		credit := creditIn(s)
		for _, rule := range invariant.StatisticsRules() {
			problem := rule.Check(s, credit)
			if err := g.assertions.Hit(statsAssertion(rule), problem == "", map[string]any{"broker": broker, "node": s.Node, "wrong": problem}); err != nil {
				return err
			}
			if problem != "" {
				violations = errors.Join(violations, fmt.Errorf("%w: /stats of %s is inconsistent: %s", ErrViolation, broker, problem))
			}
		}
	}
	return violations
}
