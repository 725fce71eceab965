package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"

	"pestle/compose/internal/stack"
	"pestle/faults"
	"pestle/internal/secret"
	"pestle/internal/setup"
	"pestle/scenarios"
	"pestle/systems/target"
)

// This file creates the private copy of a Compose project.

// authDir holds the files of target.auth in the containers' run directory. It is not copied out.
const authDir = "auth"

// projectAgent is the command of an agent in a project, after Pestle's program. Every fault names its peers.
var projectAgent = []string{"agent", "--subnet=0.0.0.0/0", "--gateway=0.0.0.0"}

func projectError(plan scenarios.Plan, err error) error {
	if err != nil && strings.Contains(err.Error(), "failed to mount local volume") && plan.Compose.Allows(scenarios.AllowPowerLoss) {
		return setup.Error(setup.Target, err, "The engine cannot mount the disks that lose power. Check it with pestle doctor, or remove power-loss from compose.allow.")
	}
	if errors.Is(err, errClientImage) { // it says what to do
		return setup.Error(setup.Target, err, "")
	}
	if plan.Target.Image != "" {
		return imageError(err)
	}
	return setup.Error(setup.Target, err, "The original project is unchanged.")
}

func copyOf(ctx context.Context, plan scenarios.Plan) (*stack.Copy, error) {
	p, err := stack.ProjectOf(ctx, plan)
	if err != nil {
		return nil, err
	}
	return p.Isolate(plan)
}

// CheckProject returns an error if a plan does not fit its Compose project, or if a copy would not be
// safe. The notes are sentences for the user. It needs Compose, but no engine.
func CheckProject(ctx context.Context, plan scenarios.Plan) (notes []string, err error) {
	c, err := copyOf(ctx, plan)
	if err != nil {
		return nil, err
	}
	return c.Notes(), nil
}

// KeepsAddresses reports whether the copies of a plan's project need its fixed addresses, so that
// only one can run at a time. It reports false for a project that cannot be read.
func KeepsAddresses(ctx context.Context, plan scenarios.Plan) bool {
	c, err := copyOf(ctx, plan)
	return err == nil && c.NeedsFixedAddresses()
}

// readProject reads the project and the credentials of its brokers.
func (r *launcher) readProject(ctx context.Context) (err error) {
	if r.copy, err = copyOf(ctx, r.Plan); err != nil {
		return err
	}
	r.copy.ApplyDefaultPlatform(ctx)
	r.task.Routes = map[string]string{}
	for i, n := range r.Plan.Target.Running {
		for _, address := range []string{n.Address, n.HTTP} {
			r.task.Routes[scenarios.BrokerName(i+1)+" "+address] = r.copy.Route(n.Service, address)
		}
	}
	secrets, err := r.readCredentials(ctx)
	r.task.Secrets = slices.Concat(r.task.Secrets, secrets, r.copy.KnownSecrets(ctx))
	r.task.Public += r.copy.ServiceNames()
	return err
}

// readCredentials passes on the variables and files of target.auth and of the inputs' requests,
// and returns the secrets in the variables.
func (r *launcher) readCredentials(ctx context.Context) (secrets []secret.Known, err error) {
	plan := r.Plan
	auth := *cmp.Or(plan.Target.Auth, new(target.Auth))
	for _, name := range append(auth.Variables(), plan.RequestVariables()...) {
		value, err := r.copy.Credential(ctx, name)
		if err != nil {
			return nil, err
		}
		r.task.Env, secrets = append(r.task.Env, name+"="+value), append(secrets, secret.Known{Before: name, Value: value})
	}
	if plan.Target.Auth == nil {
		return secrets, nil
	}
	r.task.Files = map[string][]byte{}
	for i, file := range []*string{&auth.PasswordFile, &auth.TokenFile, &auth.CredentialsFile, &auth.Key, &auth.CA, &auth.Cert} {
		if *file == "" {
			continue
		}
		content, err := os.ReadFile(*file)
		if err != nil {
			return nil, fmt.Errorf("read a file of target.auth: %w", err)
		}
		*file = path.Join(runPath, authDir, strconv.Itoa(i)+"-"+path.Base(*file))
		r.task.Files[*file] = content
	}
	plan.Target.Auth = &auth
	r.task.Plan = plan.Canonical()
	return secrets, nil
}

// createProject creates the containers of the copy, with their files. It starts none of them.
func (r *launcher) createProject(ctx context.Context) error {
	o := &r.objects
	site := stack.Site{
		Name: "pestle-" + o.run, Labels: o.labels, OwnImage: o.image, Images: map[string]stack.Image{},
		Agent: projectAgent, Supervisor: supervisorCommand,
		Producer: []string{programPath, InsideCommand},
		Program:  stack.Mount{Source: o.programVolume().Source, Target: o.programVolume().Target},
		Run:      stack.Mount{Source: o.runVolume().Source, Target: runPath}, RunPath: r.runMountpoint,
		Trace: r.traced, ClientPorts: r.copy.ClientPorts(ctx), SharedData: r.copy.SharedData(ctx),
	}
	r.warnOfPauses()
	err := r.engine.pullImages(ctx, r.Plan, r.copy, r.Progress)
	if built := r.copy.Builders(); err == nil && len(built) > 0 {
		r.Progress("building " + strings.Join(built, ", "))
		err = r.copy.Build(ctx, site.Name, o.labels)
	}
	for _, s := range r.copy.Selected {
		if err == nil {
			site.Images[s.Name], err = r.engine.describeImage(ctx, r.copy.ImageName(site.Name, s))
		}
	}
	if err != nil {
		return err
	}
	if r.Plan.Target.Image == "" {
		r.Progress("creating a private copy of the project, " + site.Name)
	} else {
		r.Progress("creating the containers of " + site.Name)
	}
	model := r.copy.Rewrite(site)
	r.networks, r.task.Units = model.Networks, model.Units
	r.task.Prepare = model.Prepare
	r.task.Outside = model.Outside
	creating, cancel := uncancelable(ctx)
	defer cancel()
	if err := r.attachDisks(creating, model); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, cancel)()
	if err := model.Create(creating); err != nil {
		r.awaitAbandoned(*o)
		return err
	}
	if err := r.openDataDirs(ctx); err != nil {
		return err
	}
	return r.upload(ctx, model)
}

// warnOfPauses says before the run that the engine cannot inject its pauses.
func (r *launcher) warnOfPauses() {
	pauses := r.Plan.Demands().ChoosesFaults || slices.ContainsFunc(r.Plan.Faults, func(f faults.Fault) bool { return f.Kind.Spec().Pauses })
	if why := r.engine.cannotFreeze(); pauses && why != "" {
		r.Progress("note: " + why + "; a run that needs such a pause cannot pass")
	}
}

// pullImages pulls the images of a plan that the engine lacks. A tag that exists is never updated.
func (e *Engine) pullImages(ctx context.Context, plan scenarios.Plan, c *stack.Copy, progress func(string)) error {
	if err := e.pullClientImage(ctx, plan.Workload.ClientImage(), progress); err != nil {
		return err
	}
	var missing []*stack.Service
	for _, s := range c.Selected {
		if c.Builder(s) != nil {
			continue
		}
		if _, err := e.describeImage(ctx, s.Image); errdefs.IsNotFound(err) {
			missing = append(missing, s)
			progress("pulling " + s.Image)
		} else if err != nil {
			return err
		}
	}
	if missing == nil {
		return nil
	}
	return c.Pull(ctx, missing)
}

func (e *Engine) describeImage(ctx context.Context, name string) (stack.Image, error) {
	seen, err := e.api.ImageInspect(ctx, name)
	if err != nil {
		return stack.Image{}, fmt.Errorf("inspect the image %s: %w", name, err)
	}
	image := stack.Image{ID: seen.ID}
	if c := seen.Config; c != nil {
		image.Env = c.Env
		image.Entrypoint, image.Command, image.Volumes = c.Entrypoint, c.Cmd, slices.Sorted(maps.Keys(c.Volumes))
		if h := c.Healthcheck; h != nil {
			image.HealthCheck = stack.HealthCheck{Test: h.Test, Interval: h.Interval, StartPeriod: h.StartPeriod, StartInterval: h.StartInterval, Timeout: h.Timeout, Retries: h.Retries}
		}
		for _, exposed := range slices.Sorted(maps.Keys(c.ExposedPorts)) {
			if port, isTCP := strings.CutSuffix(exposed, "/tcp"); isTCP {
				image.Ports = append(image.Ports, port)
			}
		}
	}
	return image, nil
}

// upload copies the bound files into the copy.
func (r *launcher) upload(ctx context.Context, model *stack.Model) error {
	var copied int64
	view := r.engine.viewOfBinds(runtime.GOOS, func(container string) stack.Account { return r.engine.accountIn(ctx, r.objects.name(container)) })
	for _, u := range model.Uploads {
		archive, w := io.Pipe()
		written := make(chan error)
		go func() {
			err := model.WriteUpload(ctx, w, u, view, &copied)
			w.CloseWithError(err)
			written <- err
		}()
		err := r.engine.api.CopyToContainer(ctx, r.objects.name(u.Container), "/", archive, container.CopyToContainerOptions{})
		archive.CloseWithError(nil)
		unread := <-written
		if errors.Is(unread, io.ErrClosedPipe) {
			unread = nil
		}
		if err != nil || unread != nil {
			return cmp.Or(unread, fmt.Errorf("copy the bound files into %s: %w", u.Container, err))
		}
	}
	return nil
}
