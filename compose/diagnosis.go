package compose

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"pestle/compose/program"
	"pestle/faults"
	"pestle/faults/agent"
	"pestle/internal/platform"
	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/systems/target"
)

// Diagnosis describes whether a Docker engine can host Pestle's runs, and which faults it
// supports.
type Diagnosis struct {
	Engine    Facts           `json:"engine"`
	Program   string          `json:"program"`   // path of the binary used in the containers
	Abilities []agent.Ability `json:"abilities"` // kernel features available to containers
	Kinds     []KindHere      `json:"kinds"`     // whether each kind of fault can be injected
}

// KindHere states whether a kind of fault can be injected on this engine.
type KindHere struct {
	Kind faults.Kind `json:"kind"`
	OK   bool        `json:"ok"`
	Why  string      `json:"why,omitempty"` // the reason, if OK is false
}

// Diagnose tests the prerequisites of a run in Docker: the engine, the binary, the image, a
// network and one sidecar container for network faults. It removes everything it created
// before returning. An error means that runs in Docker are not possible here; the Diagnosis
// then holds the results so far.
func Diagnose(ctx context.Context, o Options) (d Diagnosis, err error) {
	if err := platform.RequireWorld(scenarios.WorldDocker); err != nil {
		return d, err
	}
	dir, err := os.MkdirTemp("", "pestle-doctor-")
	if err != nil {
		return d, fmt.Errorf("create a temporary directory for the Docker check: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	for _, sub := range []string{"history", "state", "logs"} {
		if err := os.Mkdir(filepath.Join(dir, sub), 0o755); err != nil {
			return d, fmt.Errorf("create a temporary directory for the Docker check: %w", err)
		}
	}
	h := New(o)
	defer func() { err = errors.Join(err, h.Close()) }()
	h.layout = driver.Layout{Dir: dir, Plan: scenarios.Plan{Target: scenarios.Target{Kind: target.Kinds()[0].Name}}} // Pestle's own broker
	if h.engine, err = Connect(ctx); err != nil {
		return d, err
	}
	d.Engine = h.engine.Facts()
	return d, h.examine(ctx, &d)
}

// examine starts a single sidecar agent container and fills d with the kernel features that
// it reports.
func (h *Host) examine(ctx context.Context, d *Diagnosis) error {
	var err error
	if h.owner, err = self(); err != nil {
		return err
	}
	d.Program = h.options.Program
	if d.Program == "" {
		if d.Program, err = program.Find(ctx, program.Wanted{Arch: d.Engine.Architecture, Progress: h.options.Progress}); err != nil {
			return err
		}
	}
	h.options.Program = d.Program
	if err := h.makeProject(ctx); err != nil {
		return err
	}
	trial := &pod{Process: scenarios.Process{Name: "trial", Number: 1}}
	if trial.address, err = h.project.subnet.Pod(0); err != nil {
		return err
	}
	h.pods = append(h.pods, trial)
	ctx, cancel := uncancelable(ctx)
	defer cancel()
	if err := h.project.startAgent(ctx, trial); err != nil {
		if trial.log == nil { // no container was created, so there is no log
			return fmt.Errorf("start a network agent: %w", err)
		}
		words, _ := driver.LastWords(trial.log.Name())
		return fmt.Errorf("start a network agent: %w; its log ends: %s", err, words)
	}
	d.Abilities = trial.report.Abilities
	for _, spec := range faults.Kinds() {
		if !spec.In(scenarios.WorldDocker) {
			continue
		}
		k := KindHere{Kind: spec.Kind, OK: true}
		if h.injectorOf(spec.Kind) != nil { // faults without an injector are signals, which always work
			k.Why = h.Can(faults.Fault{Kind: spec.Kind})
			k.OK = k.Why == ""
		}
		d.Kinds = append(d.Kinds, k)
	}
	return nil
}
