package stack

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"

	"pestle/scenarios"
	"pestle/systems/catalog"
)

// ProjectOf returns the project of a plan: that of its Compose files, or one that runs target.image.
func ProjectOf(ctx context.Context, plan scenarios.Plan) (*Project, error) {
	if plan.Target.Image == "" {
		return Load(ctx, *plan.Compose)
	}
	recipes, err := catalog.ImageRecipes(plan.Target)
	if err != nil {
		return nil, err
	}
	services, configs := object{}, object{}
	for i, r := range recipes {
		name := plan.Target.Running[i].Service
		var files []object
		for _, path := range slices.Sorted(maps.Keys(r.Files)) {
			// Kafka's image copies a file with its mode, and then appends to the copy.
			files = append(files, object{"source": name + path, "target": path, "mode": "0644"})
			configs[name+path] = object{"content": r.Files[path]}
		}
		services[name] = object{
			"image": plan.Target.Image, "hostname": name, "entrypoint": r.Entrypoint, "command": r.Command, "environment": r.Env, "user": r.User,
			"stop_signal": r.StopSignal, "stop_grace_period": "1m", "configs": files, "volumes": []object{{"type": volumeMount, "target": r.Data}},
		}
	}
	model, err := json.Marshal(object{"name": "image", "services": services, "configs": configs})
	if err != nil {
		return nil, err
	}
	return Parse(*plan.Compose, bytes.ReplaceAll(model, []byte("$"), []byte("$$")))
}
