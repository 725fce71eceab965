package compose

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/pkg/stdcopy"

	"pestle/compose/internal/stack"
	"pestle/internal/setup"
	"pestle/scenarios"
	"pestle/systems/catalog"
)

// This file handles what only the brokers of target.image need.

const (
	probeWithin    = 30 * time.Second // for an image to print its release
	mostProbeLines = "200"
)

func imageError(err error) error {
	if errors.Is(err, ErrNoEngine) || errors.Is(err, stack.ErrNoCompose) { // these say what to do, and the image is not the cause
		return setup.Error(setup.Target, err, "")
	}
	return setup.Error(setup.Target, err, "Check target.image. docs/reference/systems.md says what Pestle needs of an image.")
}

// ImageRelease runs the target's image for a moment, and returns the release of the broker in it. The
// release is "" if the target has no image, or if the image does not tell. An image that the engine
// lacks is pulled if progress is not nil, and is an error otherwise.
func ImageRelease(ctx context.Context, t scenarios.Target, progress func(string)) (release string, err error) {
	if t.Image == "" || len(catalog.ImageProbes(t)) == 0 {
		return "", nil
	}
	engine, err := Connect(ctx)
	if err != nil {
		return "", imageError(err)
	}
	defer func() { err = errors.Join(err, engine.Close()) }()
	image, err := engine.describeImage(ctx, t.Image)
	if errdefs.IsNotFound(err) && progress != nil {
		progress("pulling " + t.Image)
		if err = stack.PullImage(ctx, t.Image); err == nil {
			image, err = engine.describeImage(ctx, t.Image)
		}
	}
	if err != nil {
		return "", imageError(err)
	}
	key := [2]string{t.Kind, image.ID}
	if known, asked := releases.Load(key); asked {
		return known.(string), nil
	}
	if release, err = engine.releaseOf(ctx, t); err != nil {
		return "", err
	}
	releases.Store(key, release)
	if release == "" && progress != nil {
		progress("note: " + t.Image + " does not tell its release, so a general scenario draws only the settings of every release")
	}
	return release, nil
}

// releases holds the answers of ImageRelease, by the system and the id of the image.
var releases sync.Map

// releaseOf is ImageRelease for an image that the engine has.
func (e *Engine) releaseOf(ctx context.Context, t scenarios.Target) (string, error) {
	for _, probe := range catalog.ImageProbes(t) {
		output, err := e.outputOf(ctx, &container.Config{Image: t.Image, Entrypoint: probe.Entrypoint, Cmd: probe.Command})
		if err != nil {
			return "", imageError(fmt.Errorf("ask the image %s for its release: %w", t.Image, err))
		}
		if release := probe.ReleaseIn(output); release != "" {
			return release, nil
		}
	}
	return "", nil
}

// outputOf runs a container without a network to its end, removes it, and returns what it printed. A
// program that the image lacks, or that does not end in time, is no error.
func (e *Engine) outputOf(ctx context.Context, config *container.Config) (output string, err error) {
	me, err := self()
	if err != nil {
		return "", err
	}
	config.Labels = me.labels(runID(fmt.Sprint(me, time.Now().UnixNano())))
	lasting, cancel := uncancelable(ctx)
	defer cancel()
	made, err := e.api.ContainerCreate(lasting, config, &container.HostConfig{NetworkMode: "none", LogConfig: container.LogConfig{Type: "json-file"}}, nil, nil, "")
	if err != nil {
		return "", err
	}
	defer func() {
		err = errors.Join(err, e.api.ContainerRemove(lasting, made.ID, container.RemoveOptions{Force: true, RemoveVolumes: true}))
	}()
	if refusal := e.start(lasting, made.ID); refusal != nil {
		return "", ctx.Err()
	}
	waiting, stop := context.WithTimeout(ctx, probeWithin)
	defer stop()
	ended, failed := e.api.ContainerWait(waiting, made.ID, container.WaitConditionNotRunning)
	select {
	case <-ended:
	case <-failed:
	}
	logs, err := e.api.ContainerLogs(ctx, made.ID, container.LogsOptions{ShowStdout: true, ShowStderr: true, Tail: mostProbeLines})
	if err != nil {
		return "", err
	}
	defer logs.Close()
	var text bytes.Buffer
	_, err = stdcopy.StdCopy(&text, &text, logs)
	return text.String(), err
}

// useImageRelease gives the plan the release that its image holds now. A stored plan may name another
// one, because a tag can move.
func (r *launcher) useImageRelease(ctx context.Context) error {
	release, err := ImageRelease(ctx, r.Plan.Target, r.Progress)
	if err != nil || release == r.Plan.Target.Version {
		return err
	}
	if planned := r.Plan.Target.Version; planned != "" {
		r.Progress(fmt.Sprintf("note: the plan was drawn for release %s, but %s has changed since", planned, r.Plan.Target.Image))
	}
	r.Plan.Target.Version = release
	if key, why := r.Plan.Target.Contradiction(); key != "" {
		return imageError(errors.New(key + " " + why))
	}
	r.task.Plan = r.Plan.Canonical()
	return nil
}

// openDataDirs lets every user write to the brokers' data volumes, so that an image can keep its own
// user. A new volume belongs to root wherever the image has no directory.
func (r *launcher) openDataDirs(ctx context.Context) error {
	dirs, err := r.dataDirs()
	if err != nil {
		return err
	}
	for i, dir := range dirs {
		if dir == "" {
			continue
		}
		broker := scenarios.BrokerName(i + 1)
		err := r.engine.openDir(ctx, r.objects.name(broker), dir)
		// The engine copies nothing into a project's read-only container, whose volume stays as Docker makes it.
		isReadOnly := err != nil && r.Plan.Target.Image == "" && strings.Contains(err.Error(), "read-only")
		if err != nil && !isReadOnly {
			return fmt.Errorf("prepare %s of %s: %w", dir, broker, err)
		}
	}
	return nil
}

// openDir lets every user write to a directory of a container. The directory may be a symbolic link, as
// /var/lib/rabbitmq is in Bitnami's image.
func (e *Engine) openDir(ctx context.Context, id, dir string) error {
	found, err := e.api.ContainerStatPath(ctx, id, dir)
	if err == nil && found.LinkTarget != "" { // after an error, the copy reports the cause
		dir = found.LinkTarget
	}
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	header := &tar.Header{Typeflag: tar.TypeDir, Name: path.Base(dir) + "/", Mode: 0o777, ModTime: time.Now()}
	if err := errors.Join(w.WriteHeader(header), w.Close()); err != nil {
		return err
	}
	return e.api.CopyToContainer(ctx, id, path.Dir(dir), &archive, container.CopyToContainerOptions{})
}

// dataDirs returns, for each broker, the directory to which Pestle gives a volume, or "".
func (r *launcher) dataDirs() (dirs []string, err error) {
	if r.Plan.Target.Image == "" {
		for _, n := range r.Plan.Target.Running {
			dirs = append(dirs, strings.TrimSuffix(r.Plan.Compose.Data[n.Service], "/"))
		}
		return dirs, nil
	}
	recipes, err := catalog.ImageRecipes(r.Plan.Target)
	for _, recipe := range recipes {
		dirs = append(dirs, recipe.Data)
	}
	return dirs, err
}
