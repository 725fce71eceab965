package compose

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"pestle/compose/internal/holder"
	"pestle/compose/internal/stack"
	"pestle/faults"
	"pestle/faults/agent"
	"pestle/faults/control"
	"pestle/faults/disk"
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

	Remote    bool   `json:"remote"`               // the engine has another kernel, so it cannot run brokers that are installed here
	Compose   string `json:"compose,omitempty"`    // the version of the Compose command
	NoCompose string `json:"no_compose,omitempty"` // why there is none
	NoDisks   string `json:"no_disks,omitempty"`   // why the volumes of a Compose project cannot lose power

	NoDiskFaults string `json:"no_disk_faults,omitempty"` // why those volumes cannot get disk faults
}

// KindHere states whether a kind of fault can be injected on this engine.
type KindHere struct {
	Kind faults.Kind `json:"kind"`
	OK   bool        `json:"ok"`
	Why  string      `json:"why,omitempty"`  // the reason, if OK is false
	Only string      `json:"only,omitempty"` // the targets that can get the fault, if not all can
}

// Diagnose tests the prerequisites of a run in Docker: the engine, the binary, the image, a
// network, one sidecar container for network faults, and one disk that the engine mounts. It removes everything it created
// before returning. An error means that runs in Docker are not possible here; the Diagnosis
// then holds the results so far.
func Diagnose(ctx context.Context, o Options) (d Diagnosis, err error) {
	dir, err := os.MkdirTemp("", "pestle-doctor-")
	if err != nil {
		return d, fmt.Errorf("create a temporary directory for the Docker check: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := os.Mkdir(filepath.Join(dir, "logs"), 0o755); err != nil {
		return d, fmt.Errorf("create a temporary directory for the Docker check: %w", err)
	}
	if command, err := stack.FindCommand(ctx); err != nil {
		d.NoCompose = err.Error()
	} else {
		d.Compose = command.Version
	}
	h := New(o)
	defer func() { err = errors.Join(err, h.Close()) }()
	h.layout = driver.Layout{Dir: dir, Plan: scenarios.Plan{Target: scenarios.Target{Kind: target.Kinds()[0].Name}}} // Pestle's own broker
	err = h.connect(ctx)
	d.Program = h.connection.program
	if h.engine != nil {
		d.Engine = h.engine.Facts()
	}
	if err != nil {
		return d, err
	}
	return d, h.examine(ctx, &d)
}

// examine starts a single sidecar agent container and fills d with the kernel features that
// it reports.
func (h *Host) examine(ctx context.Context, d *Diagnosis) error {
	r := launcher{Launch: Launch{Dir: h.layout.Dir}, connection: h.connection}
	err := r.createShared(ctx)
	h.objects = r.objects // Close removes them, even after an error
	if err != nil {
		return err
	}
	h.objects.dir, h.objects.network = h.layout.Dir, h.objects.name("net")
	trial := &pod{Process: scenarios.Process{Name: "trial"}}
	trial.address, err = h.objects.subnet.Pod(0)
	if err != nil {
		return err
	}
	h.pods = append(h.pods, trial)
	ctx, cancel := uncancelable(ctx)
	defer cancel()
	err = h.objects.startAgent(ctx, trial, nil)
	if d.Remote = errors.Is(err, errOtherClock); err != nil && !d.Remote {
		if trial.log == nil { // no container was created, so there is no log
			return fmt.Errorf("start a network agent: %w", err)
		}
		words, _ := driver.LastWords(trial.log.Name())
		return fmt.Errorf("start a network agent: %w; its log ends: %s", err, words)
	}
	held, err := h.objects.startDisks(ctx, []holder.Layers{{Faults: true}}, "")
	if err == nil {
		err = h.objects.tryMount(ctx, held.options[0])
	}
	d.NoDiskFaults = held.noFaults
	if err != nil {
		d.NoDisks, d.NoDiskFaults = err.Error(), lacksLoopDevices(err)
	}
	h.disks.noFaults = d.NoDiskFaults
	d.Abilities = trial.report.Abilities
	for _, spec := range faults.Kinds() {
		if !spec.In(scenarios.WorldDocker) {
			continue
		}
		d.Kinds = append(d.Kinds, h.judgeKind(spec.Kind))
	}
	return nil
}

// judgeKind says whether the engine can inject a kind of fault.
func (h *Host) judgeKind(kind faults.Kind) KindHere {
	why := "" // other faults without an injector are signals, which always work
	spec := kind.Spec()
	if spec.Pauses {
		why = h.engine.cannotFreeze()
	} else if h.injectorOf(kind) != nil && !spec.NewContainer {
		why = h.Can(faults.Fault{Kind: kind})
	}
	if why != "" {
		return KindHere{Kind: kind, Why: why}
	}
	return KindHere{Kind: kind, OK: true, Only: h.targetsOf(kind)}
}

// targetsOf names the targets that can get a kind of fault, or returns "" if the engine limits none.
func (h *Host) targetsOf(kind faults.Kind) string {
	const own = "Pestle's broker"
	spec, _ := faults.Find(kind)
	switch {
	case spec.NewContainer:
		return "the brokers of a Compose project"
	case spec.CutsPower:
		return own + ", and volumes that can lose power"
	case spec.Class == faults.OfClock && (clockInjector{group: h.podGroup}).unavailable(faults.Fault{Kind: kind}) == "":
		return own + ", and brokers that are installed here"
	case disk.Does(kind) && h.disks.noFaults == "":
		return own + ", and brokers on volumes that can lose power"
	case control.Carries(kind):
		return own
	}
	return ""
}
