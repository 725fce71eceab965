package pestle

import (
	"context"
	"encoding/json"

	"pestle/internal/brokerapi"
	"pestle/systems"
)

// LogPatterns implements systems.LogClassifier.
func (System) LogPatterns() systems.LogPatterns {
	return systems.LogPatterns{
		Ignore:   []string{`is not protected`, `was replaced or removed`, `group state changed.*state=(healthy|electing)\b.*previous`},
		Serious:  []string{`quarantin`, `damaged`},
		Expected: []string{`peer is unreachable`, `group state changed`, `lost contact with`, `disconnecting consumers`, `closing a client connection`, `not a member of this cluster`, `fault injection is enabled`},
	}
}

// Inspect implements systems.Inspector. It reports no replicas, because the drain already
// waits until every broker has applied the same entries.
func (s System) Inspect(ctx context.Context, n systems.Node, of systems.Inspection) (systems.View, error) {
	v, err := s.System.Inspect(ctx, n, of)
	if err != nil {
		return v, err
	}
	var stats brokerapi.Stats
	raw, _ := v.Raw["/stats"].(json.RawMessage)
	if err := json.Unmarshal(raw, &stats); err != nil {
		return v, err
	}
	if stats.Quarantine != "" {
		v.Summary = append([]string{"quarantined: " + stats.Quarantine}, v.Summary...)
	}
	for _, g := range stats.Groups {
		if g.Group == 0 || len(stats.Topics) > 0 && stats.Topics[0].Group == g.Group {
			v.Addf("group %d: %s in term %d, applied %d", g.Group, g.Role, g.Term, g.Applied)
		}
	}
	return v, nil
}
