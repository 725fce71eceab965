package vm

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/run/vm/internal/hostfs"
	"pestle/run/vm/internal/message"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/kernel"
)

const qemuProgram = "qemu-system-x86_64"

// seedFormat makes a job's seed from the plan's seed and the noise.
const seedFormat = "%d/%d"

// ErrInputs means that a recorded input of a run has been altered.
var ErrInputs = errors.New("the inputs differ")

// Check returns an error if this machine cannot start a new guest. If something must be
// installed, the error matches systems.ErrMissing and names the command.
func Check() error {
	if err := CheckReplay(); err != nil {
		return err
	}
	if !kernel.Installed() {
		return missingError(kernel.ErrMissing.Error())
	}
	return nil
}

// CheckReplay is like Check, for a run that brings its own kernel.
func CheckReplay() error {
	if runtime.GOOS != "linux" || runtime.GOARCH != "amd64" {
		return fmt.Errorf("the vm world needs Linux on x86-64, and this is %s on %s; use --world process", runtime.GOOS, runtime.GOARCH)
	}
	if _, err := exec.LookPath(qemuProgram); err != nil {
		return missingError("the vm world needs " + qemuProgram + " on PATH; on Debian or Ubuntu, run: sudo apt-get install qemu-system-x86")
	}
	return nil
}

// inputs holds all that a guest can observe.
type inputs struct {
	image   Image // without Files
	machine machine
	tree    *hostfs.Tree
}

// prepare gathers a guest's inputs: the recorded ones where they are available, and otherwise the
// present ones.
func prepare(ctx context.Context, o Options, job message.Job, plan []byte) (*inputs, error) {
	if err := CheckReplay(); err != nil {
		return nil, err
	}
	store, err := storeOf(o.Replay)
	if err != nil {
		return nil, err
	}
	text, _ := json.Marshal(job) // cannot fail: it has only strings
	in := &inputs{image: Image{Schema: imageSchema, Job: string(text), Tuning: tuning}, tree: &hostfs.Tree{Store: store}}
	if o.Replay != "" {
		if in.image, _, err = ReadImage(o.Replay); err != nil {
			return nil, err
		}
		if in.image.Job, err = reseeded(in.image.Job, job.Seed); err != nil {
			return nil, fmt.Errorf("read the job in the image of %s: %w", o.Replay, err)
		}
		in.tree.Recorded = in.image.Files
		delete(in.tree.Recorded, message.PlanFile)
		delete(in.tree.Recorded, message.JobFile)
	}
	if in.tree.Source, err = newSource(o.Plan, map[string][]byte{message.JobFile: []byte(in.image.Job), message.PlanFile: plan}); err != nil {
		return nil, err
	}
	if err = in.tree.Load(); err == nil {
		err = in.findBootFiles(ctx, store, o.Program)
	}
	if errors.Is(err, hostfs.ErrDamaged) {
		return nil, fmt.Errorf("%w: %w; restore or remove that file", ErrInputs, err)
	}
	if err != nil {
		return nil, err
	}
	in.machine.tuning = in.image.Tuning
	in.machine.qemu, in.image.QEMU, err = findQEMU(ctx)
	return in, err
}

// reseeded returns a recorded job with a seed. With its own seed, it keeps every byte.
func reseeded(recorded, seed string) (string, error) {
	var job message.Job
	if err := json.Unmarshal([]byte(recorded), &job); err != nil || job.Seed == seed {
		return recorded, err
	}
	job.Seed = seed
	text, err := json.Marshal(job)
	return string(text), err
}

// findBootFiles finds the image's kernel and boot archive in the store. If it lacks one, both are
// built anew, because the archive has the kernel's modules.
func (in *inputs) findBootFiles(ctx context.Context, store hostfs.Store, program string) (err error) {
	if in.image.Boot != "" {
		name := kernelName
		if _, in.machine.kernel, err = store.Get(in.image.Kernel.Hash); err == nil {
			name = bootName
			_, in.machine.boot, err = store.Get(in.image.Boot)
		}
		if err == nil {
			return nil
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("the recorded copy of %s: %w", name, err)
		}
	}
	if err := Check(); err != nil {
		return err
	}
	k, err := kernel.Open()
	if err != nil {
		return err
	}
	archive, err := bootArchive(ctx, program, k.Modules)
	if err != nil {
		return fmt.Errorf("build the guest's boot archive: %w", err)
	}
	in.image.Kernel.Version = k.Version
	if in.image.Kernel.Hash, in.machine.kernel, err = store.Put(k.Image); err != nil {
		return err
	}
	in.image.Boot, in.machine.boot, err = store.Put(archive)
	return err
}

func findQEMU(ctx context.Context) (path string, c Component, err error) {
	if path, err = exec.LookPath(qemuProgram); err != nil {
		return "", c, err
	}
	binary, err := os.ReadFile(path)
	if err != nil {
		return "", c, err
	}
	out, err := exec.CommandContext(context.WithoutCancel(ctx), path, "--version").Output()
	if err != nil {
		return "", c, fmt.Errorf("run %s --version: %w", path, err)
	}
	return path, Component{Version: string(regexp.MustCompile(`\d+(\.\d+)+`).Find(out)), Hash: hostfs.Hash(binary)}, nil
}

// newJob returns the job that runs a plan. Unless the plan needs the user's own programs, the job
// is the same for every user and directory, and so is the run.
func newJob(plan scenarios.Plan, noise uint64) (message.Job, error) {
	job := message.Job{Seed: fmt.Sprintf(seedFormat, plan.Seed, noise), Dir: "/", Env: []string{"HOME=/tmp", "PATH=" + message.Commands}}
	if needsUserEnvironment(plan) {
		var err error
		if job.Dir, err = os.Getwd(); err != nil {
			return job, err
		}
		job.Env = slices.DeleteFunc(slices.Sorted(slices.Values(os.Environ())), func(v string) bool { return !locatesPrograms(v) })
	}
	job.Env = append(job.Env, "XDG_CACHE_HOME="+message.Cache)
	return job, nil
}

// needsUserEnvironment reports whether a plan runs a program that Pestle did not install, or may
// name a file by a relative path.
func needsUserEnvironment(plan scenarios.Plan) bool {
	t := plan.Target
	_, installed := systems.Installed(t.Kind, t.Version)
	return !installed && !scenarios.Own(t) || t.Program != "" || len(t.Flags) > 0 ||
		plan.Workload.Program != nil || plan.Demands().HasService ||
		slices.ContainsFunc(plan.Faults, func(f faults.Fault) bool { return f.Program != "" || len(f.Run) > 0 })
}

// locatesPrograms reports whether an environment variable (NAME=value) is one by which programs
// find their files. The others stay out of the guest: they may hold secrets, which the image
// would record, and many differ from one shell to the next.
func locatesPrograms(variable string) bool {
	name, _, _ := strings.Cut(variable, "=")
	return !strings.HasPrefix(name, "XDG_") && (name == "LANG" || name == "VIRTUAL_ENV" || name == "PYENV_VERSION" ||
		slices.ContainsFunc([]string{"PATH", "HOME", "ROOT"}, func(end string) bool { return strings.HasSuffix(name, end) }))
}
