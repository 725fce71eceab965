package compose

import (
	"context"
	"errors"

	"pestle/scenarios"
)

// Identity says what the copy of a Compose project is made of. Each map has digests by name.
type Identity struct {
	Services map[string]string // their definitions, without secrets
	Paths    map[string]string // the bound paths and the build contexts
	Images   map[string]string // the ids of the images that the engine has; nil without an engine

	// Shared lists the bound directories and build contexts that hold the scenario. They are not in
	// Paths, because logs and reports change them too.
	Shared []string
}

// Identify reads a plan's Compose project. It starts, builds and pulls nothing.
func Identify(ctx context.Context, plan scenarios.Plan) (Identity, error) {
	c, err := copyOf(ctx, plan)
	if err != nil {
		return Identity{}, err
	}
	contents := c.Contents(ctx, plan.Target.Auth.Files())
	id := Identity{Services: contents.Services, Paths: contents.Paths, Shared: contents.Shared}
	engine, err := Connect(ctx)
	if err != nil {
		return id, err
	}
	id.Images = map[string]string{}
	if client := plan.Workload.ClientImage(); client != "" {
		contents.Images = append(contents.Images, client)
	}
	for _, name := range contents.Images {
		if image, err := engine.describeImage(ctx, name); err == nil { // a FROM line may also name a stage
			id.Images[name] = image.ID
		}
	}
	return id, engine.Close()
}

// PullImages pulls the images of a plan's Compose project that the engine lacks, so that Identify
// finds them. It does nothing for a plan without a project. progress may be nil.
func PullImages(ctx context.Context, plan scenarios.Plan, progress func(string)) error {
	if plan.Compose == nil {
		return nil
	}
	c, err := copyOf(ctx, plan)
	if err != nil {
		return projectError(plan, err)
	}
	c.ApplyDefaultPlatform(ctx)
	engine, err := Connect(ctx)
	if err != nil {
		return projectError(plan, err)
	}
	if progress == nil {
		progress = func(string) {}
	}
	return projectError(plan, errors.Join(engine.pullImages(ctx, plan, c, progress), engine.Close()))
}
