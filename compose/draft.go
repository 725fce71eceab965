package compose

import (
	"context"

	"pestle/compose/internal/draft"
	"pestle/scenarios"
)

// Draft returns a first scenario for a Compose project. broker is the service or the system to test,
// or "" for the likeliest. It needs Compose, but no engine.
func Draft(ctx context.Context, project scenarios.Compose, broker string) (*draft.Draft, error) {
	return draft.New(ctx, project, broker)
}
