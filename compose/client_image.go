package compose

import (
	"context"
	"errors"
	"fmt"

	"github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"

	"pestle/compose/internal/stack"
	"pestle/systems"
)

// This file runs the producers and consumers in the image of workload.client.image. Each has a container in which
// Pestle's program, from a volume, starts the user's.

// errClientImage marks an error about that image.
var errClientImage = errors.New("workload.client.image")

// pullClientImage pulls the image of a client program if the engine lacks it. name may be "".
func (e *Engine) pullClientImage(ctx context.Context, name string, progress func(string)) error {
	if name == "" {
		return nil
	}
	_, err := e.describeImage(ctx, name)
	if errdefs.IsNotFound(err) {
		progress("pulling " + name)
		err = stack.PullImage(ctx, name)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errClientImage, err)
	}
	return nil
}

// createInClientImage is createContainer for a client in the user's image. The container keeps the image's variables
// and working directory. Its user is root, who owns the run directory, and it may read and write the image's files.
func (o *runObjects) createInClientImage(ctx context.Context, pod *pod, image string, command systems.Command) error {
	program := o.programVolume()
	program.ReadOnly = true
	host := o.hardened(container.HostConfig{
		NetworkMode: container.NetworkMode("container:" + pod.owner), Mounts: []mount.Mount{o.runVolume(), program}, CapAdd: []string{"DAC_OVERRIDE"},
	})
	host.ReadonlyRootfs = false
	_, err := o.engine.api.ContainerCreate(ctx, &container.Config{
		Image: image, Entrypoint: command.Args[:1], Cmd: command.Args[1:], Env: command.Env, User: "0:0", Labels: o.labels,
		Healthcheck: &container.HealthConfig{Test: []string{"NONE"}},
		OpenStdin:   true, StdinOnce: true, AttachStdin: true, AttachStdout: true, AttachStderr: true,
	}, host, nil, nil, o.name(pod.Name))
	if err != nil {
		return fmt.Errorf("create the container of %s from %s: %w", pod.Name, image, err)
	}
	return nil
}
