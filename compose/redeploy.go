package compose

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/volume"

	"pestle/compose/internal/holder"
	"pestle/compose/internal/stack"
	"pestle/faults"
	"pestle/run/inject"
)

// This file gives a broker of a project a new container, as "docker compose down" and "up" do. Compose itself
// is not at hand, because the harness has only the engine's API. redeploy_network.go changes the host name, and
// redeploy_hints.go explains a loss.

// containerReplacer replaces the containers of a project's brokers.
type containerReplacer struct {
	*projectHost

	replacingPod sync.Mutex // one pod at a time, so that each gets its own addresses back

	mu     sync.Mutex
	stores map[string]store // by service, for those that have been redeployed
}

// newContainerInjector injects redeploy faults. Its replacer is nil without a project.
type newContainerInjector struct{ r *containerReplacer }

func (i newContainerInjector) unavailable(faults.Fault) string {
	if i.r == nil {
		return "only a Compose project can be redeployed"
	}
	return ""
}

// Inject stops a broker.
func (i newContainerInjector) Inject(ctx context.Context, f faults.Fault, _ uint64) (inject.Effect, error) {
	i.r.findStore(ctx, i.r.serviceOf(f.Target))
	return inject.Effect{}, i.r.Signal(f.Target, syscall.SIGTERM)
}

// Sample fails, because the effect is the broker's exit.
func (newContainerInjector) Sample(ctx context.Context, f faults.Fault) (inject.Effect, error) {
	return inject.OneShot{}.Sample(ctx, f)
}

// Heal replaces the container of a broker that has exited.
func (i newContainerInjector) Heal(ctx context.Context, f faults.Fault) (inject.Effect, error) {
	ctx, cancel := uncancelable(ctx)
	defer cancel()
	evidence, err := i.r.replace(ctx, i.r.serviceOf(f.Target))
	return inject.Effect{Evidence: evidence}, err
}

// replace removes a service's container with all that Compose would not keep, and creates the next one. It
// describes what was lost.
func (r *containerReplacer) replace(ctx context.Context, s *service) (evidence string, err error) {
	api, name := r.engine.api, s.pod.process.id
	old, err := api.ContainerInspect(ctx, name)
	if err != nil {
		return "", fmt.Errorf("inspect the old container: %w", err)
	}
	files, err := r.engine.saveFiles(ctx, name, s.Storage.Files)
	if err != nil {
		return "", fmt.Errorf("read the bound files: %w", err)
	}
	lost := slices.DeleteFunc(slices.Clone(s.Storage.Volumes), func(v stack.Volume) bool { return r.lasts(ctx, s, v) })
	if err := api.ContainerRemove(ctx, name, container.RemoveOptions{Force: true}); err != nil {
		return "", fmt.Errorf("remove the old container: %w", err)
	}
	evidence = "new container"
	for _, v := range lost {
		if err := r.emptyVolume(ctx, s, v, old.HostConfig); err != nil {
			return "", fmt.Errorf("replace the volume at %s: %w", v.Target, err)
		}
		evidence += "; new volume at " + v.Target
	}
	if losesHostName(s.Storage) && s.Pod == s.Process {
		hostName, err := r.replacePod(ctx, s)
		if err != nil {
			return "", fmt.Errorf("change the host name: %w", err)
		}
		evidence += "; new host name " + hostName
	}
	if err := r.createSuccessor(ctx, s, old); err != nil {
		return "", fmt.Errorf("create the new container: %w", err)
	}
	return evidence, r.fill(ctx, s, lost, files)
}

// lasts reports whether the original would keep the files of a volume. One that only compose.data asks for may
// lie inside a named volume, also through a symbolic link.
func (r *containerReplacer) lasts(ctx context.Context, s *service, v stack.Volume) bool {
	if !v.StandsIn {
		return v.Lasts
	}
	if found, err := r.engine.api.ContainerStatPath(ctx, s.pod.process.id, v.Target); err == nil && found.LinkTarget != "" {
		v.Target = found.LinkTarget
	}
	return s.Storage.Holder(v.Target).Lasts
}

// emptyVolume wipes a volume's disk, or else makes host mount a new volume in its place. Another container may
// still use the old one, which then goes with the run.
func (r *containerReplacer) emptyVolume(ctx context.Context, s *service, v stack.Volume, host *container.HostConfig) error {
	if called, err := r.disks.applyAt(ctx, s.pod, v.Target, (*holder.Client).Wipe); called {
		return err
	}
	next := fmt.Sprintf("%s.%s.%d", v.Name, s.Process, s.pod.process.life())
	if _, err := r.engine.api.VolumeCreate(ctx, volume.CreateOptions{Name: next, Labels: r.objects.labels}); err != nil {
		return err
	}
	old := remount(host, v.Name, next)
	if old == "" {
		return errors.New("the engine does not list it among the container's mounts")
	}
	_ = r.engine.api.VolumeRemove(ctx, old, false)
	return nil
}

// remount makes a container mount another volume in place of the one whose name starts with first. It returns the
// name of that one, or "".
func remount(host *container.HostConfig, first, next string) (old string) {
	for i, m := range host.Mounts {
		if strings.HasPrefix(m.Source, first) {
			old, host.Mounts[i].Source = m.Source, next
		}
	}
	for i, bind := range host.Binds {
		if source, rest, _ := strings.Cut(bind, ":"); strings.HasPrefix(source, first) {
			old, host.Binds[i] = source, next+":"+rest
		}
	}
	return old
}

// createSuccessor creates a container like the old one, in the service's present network namespace.
func (r *containerReplacer) createSuccessor(ctx context.Context, s *service, old container.InspectResponse) error {
	config, host := old.Config, old.HostConfig
	config.Image = old.Image
	if s.Pod != "" { // the engine has filled these in, but refuses them in another container's network
		config.Hostname, config.Domainname, config.ExposedPorts = "", "", nil
		host.NetworkMode = container.NetworkMode("container:" + r.objects.name(s.Pod) + stack.PodSuffix)
	}
	_, err := r.engine.api.ContainerCreate(ctx, config, host, nil, nil, s.pod.process.id)
	return err
}

// fill prepares a new container and its emptied volumes as the launcher has prepared the first.
func (r *containerReplacer) fill(ctx context.Context, s *service, emptied []stack.Volume, files *bytes.Buffer) error {
	name := s.pod.process.id
	for _, v := range emptied {
		if !v.StandsIn {
			continue
		}
		if err := r.engine.openDir(ctx, name, v.Target); err != nil && !strings.Contains(err.Error(), "read-only") {
			return fmt.Errorf("prepare %s: %w", v.Target, err)
		}
	}
	if len(s.Storage.Files) > 0 {
		if err := r.engine.api.CopyToContainer(ctx, name, "/", files, container.CopyToContainerOptions{}); err != nil {
			return fmt.Errorf("copy the bound files: %w", err)
		}
	}
	for _, v := range emptied { // or a power loss could take the files that it has from the image
		if _, err := r.disks.applyAt(ctx, s.pod, v.Target, (*holder.Client).EndSetup); err != nil {
			return fmt.Errorf("sync %s: %w", v.Target, err)
		}
	}
	return nil
}

// saveFiles returns regular files of a container as a tar archive, to be extracted at /.
func (e *Engine) saveFiles(ctx context.Context, id string, paths []string) (*bytes.Buffer, error) {
	saved := new(bytes.Buffer)
	archive := tar.NewWriter(saved)
	for _, path := range paths {
		if err := e.saveFile(ctx, id, path, archive); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	return saved, archive.Close()
}

func (e *Engine) saveFile(ctx context.Context, id, path string, archive *tar.Writer) error {
	content, _, err := e.api.CopyFromContainer(ctx, id, path)
	if err != nil {
		return err
	}
	defer content.Close()
	file := tar.NewReader(content)
	header, err := file.Next()
	if err != nil {
		return err
	}
	header.Name, header.Format = strings.TrimPrefix(path, "/"), tar.FormatUnknown
	if err := archive.WriteHeader(header); err != nil {
		return err
	}
	_, err = io.CopyN(archive, file, header.Size)
	return err
}
