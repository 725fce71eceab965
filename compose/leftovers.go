package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/api/types/network"
	"github.com/docker/docker/api/types/volume"
)

// State describes whether a run's harness process is still alive.
type State string

// The states of a run.
const (
	Alive     State = "running"                    // the harness is running
	Dead      State = "its harness is gone"        // the harness has exited, so the run's objects are leftovers
	Elsewhere State = "led from another machine"   // the harness is on another machine, so its state is unknown
	Unsigned  State = "by whom cannot be read off" // the owner label is missing or malformed; another tool uses our run label
)

// Run lists the Docker objects that belong to one run. Each list is sorted by name.
type Run struct {
	ID         string   `json:"run"`
	State      State    `json:"state"`
	Owner      string   `json:"owner"` // the harness process, as <pid>:<start time>
	Containers []string `json:"containers,omitempty"`
	Networks   []string `json:"networks,omitempty"`
	Volumes    []string `json:"volumes,omitempty"`
	Images     []string `json:"images,omitempty"`
}

// Runs returns the runs that have objects on the engine, sorted by id.
func (e *Engine) Runs(ctx context.Context) ([]Run, error) {
	runs := map[string]*Run{}
	ours := filters.NewArgs(filters.Arg("label", labelRun))
	containers, err := e.api.ContainerList(ctx, container.ListOptions{All: true, Filters: ours})
	if err != nil {
		return nil, fmt.Errorf("list containers: %w", err)
	}
	for _, c := range containers {
		r := runFor(runs, c.Labels)
		name := c.ID
		if len(c.Names) > 0 {
			name = strings.TrimPrefix(c.Names[0], "/")
		}
		r.Containers = append(r.Containers, name)
	}
	networks, err := e.api.NetworkList(ctx, network.ListOptions{Filters: ours})
	if err != nil {
		return nil, fmt.Errorf("list networks: %w", err)
	}
	for _, n := range networks {
		r := runFor(runs, n.Labels)
		r.Networks = append(r.Networks, n.Name)
	}
	volumes, err := e.api.VolumeList(ctx, volume.ListOptions{Filters: ours})
	if err != nil {
		return nil, fmt.Errorf("list volumes: %w", err)
	}
	for _, v := range volumes.Volumes {
		r := runFor(runs, v.Labels)
		r.Volumes = append(r.Volumes, v.Name)
	}
	images, err := e.api.ImageList(ctx, image.ListOptions{Filters: ours})
	if err != nil {
		return nil, fmt.Errorf("list images: %w", err)
	}
	for _, i := range images {
		r := runFor(runs, i.Labels)
		if len(i.RepoTags) > 0 && i.RepoTags[0] != "<none>:<none>" { // older engines list an untagged image as <none>:<none>
			r.Images = append(r.Images, i.RepoTags...)
		} else {
			r.Images = append(r.Images, i.ID)
		}
	}
	var list []Run
	for _, r := range runs {
		for _, names := range [][]string{r.Containers, r.Networks, r.Volumes, r.Images} {
			slices.Sort(names)
		}
		list = append(list, *r)
	}
	slices.SortFunc(list, func(a, b Run) int {
		return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Owner, b.Owner))
	})
	return list, nil
}

// runFor returns the entry of runs for an object with these labels, adding one if needed.
// Two harnesses that use the same run id get separate entries.
func runFor(runs map[string]*Run, labels map[string]string) *Run {
	key := strings.Join([]string{labels[labelRun], labels[labelOwner], labels[labelMachine]}, "\x00")
	r := runs[key]
	if r == nil {
		r = &Run{ID: labels[labelRun], Owner: labels[labelOwner], State: stateOf(labels)}
		runs[key] = r
	}
	return r
}

func stateOf(labels map[string]string) State {
	o, ok := ownerOf(labels)
	switch {
	case !ok:
		return Unsigned
	case o.machine != machine():
		return Elsewhere
	case o.dead():
		return Dead
	}
	return Alive
}

// Sweep removes the Docker objects of runs whose harness has exited, and returns those
// runs. It touches nothing else. Concurrent sweeps are safe.
func (e *Engine) Sweep(ctx context.Context) ([]Run, error) {
	return e.Clear(ctx, func(r Run) bool { return r.State == Dead })
}

// The engine still completes the requests of a killed harness, so objects can appear after
// a removal and Clear must check again.
const (
	settle = 300 * time.Millisecond // pause before checking again
	rounds = 5                      // maximum number of removal attempts
)

// Clear removes the objects of every run for which wanted returns true, and repeats until
// none remain. It returns the removed runs, and an error if objects keep appearing.
func (e *Engine) Clear(ctx context.Context, wanted func(Run) bool) ([]Run, error) {
	var cleared []Run
	for round := 0; ; round++ {
		runs, err := e.Runs(ctx)
		if err != nil {
			return cleared, fmt.Errorf("list the Docker objects that Pestle runs created: %w", err)
		}
		runs = slices.DeleteFunc(runs, func(r Run) bool { return !wanted(r) })
		if len(runs) == 0 {
			return cleared, nil
		}
		if round == rounds {
			return cleared, errRemaining(runs)
		}
		// A campaign has an image but no container. It comes last, because the containers of its runs use that image.
		slices.SortStableFunc(runs, func(a, b Run) int { return cmp.Compare(len(b.Containers), len(a.Containers)) })
		for _, r := range runs {
			if err := e.Remove(ctx, r); err != nil {
				return cleared, err
			}
			cleared = addTo(cleared, r)
		}
		// Only another process can have left requests in the engine that still create objects.
		if round == 0 && !slices.ContainsFunc(runs, isOfAnotherProcess) {
			continue
		}
		select {
		case <-ctx.Done():
			return cleared, ctx.Err()
		case <-time.After(settle):
		}
	}
}

func isOfAnotherProcess(r Run) bool {
	me, err := self()
	return err != nil || r.State != Alive || r.Owner != me.labels(r.ID)[labelOwner]
}

// errRemaining describes the objects that Clear could not remove.
func errRemaining(runs []Run) error {
	var lines []string
	for _, r := range runs {
		lines = append(lines, r.Words())
	}
	return fmt.Errorf("some Docker objects remain after %d attempts to remove them (%s); stop any pestle process that is still creating them, then run `pestle down` again",
		rounds, strings.Join(lines, "; "))
}

// addTo merges r's objects into the same run's entry in list, or appends r.
func addTo(list []Run, r Run) []Run {
	i := slices.IndexFunc(list, func(other Run) bool { return other.ID == r.ID && other.Owner == r.Owner })
	if i < 0 {
		return append(list, r)
	}
	was := &list[i]
	union := func(a, b []string) []string { return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b)))) }
	was.Containers = union(was.Containers, r.Containers)
	was.Networks = union(was.Networks, r.Networks)
	was.Volumes = union(was.Volumes, r.Volumes)
	was.Images = union(was.Images, r.Images)
	return list
}

// removeWithin is the timeout for removing one object. The engine can be slow to stop
// processes and release their resources.
const removeWithin = 2 * time.Minute

// Remove removes all objects listed in r. It continues after errors and returns them
// joined.
func (e *Engine) Remove(ctx context.Context, r Run) error {
	// An engine can keep counting an endpoint of a removed container, and then refuses to remove the
	// network. The containers leave one at a time, so that these updates do not race.
	var leaving sync.Mutex
	removeContainers := func(disks bool) error {
		return briefly(parallel(r.Containers, func(name string) error {
			if strings.HasSuffix(name, disksName) != disks {
				return nil
			}
			return removeWithRetry(ctx, "container "+name, func(ctx context.Context) error {
				leaving.Lock()
				defer leaving.Unlock()
				return e.api.ContainerRemove(ctx, name, container.RemoveOptions{Force: true, RemoveVolumes: true})
			})
		}))
	}
	for _, name := range r.Containers {
		if strings.HasSuffix(name, disksName) {
			e.releaseDisks(ctx, name)
		}
	}
	errs := []error{removeContainers(false)}
	// A container that has appeared since the listing would keep an object in use for good.
	removeUsed := func(what string, remove func(context.Context) error) error {
		return removeWithRetry(ctx, what, func(ctx context.Context) error {
			err := remove(ctx)
			if err != nil && isInUse(err) {
				e.removeLatecomers(ctx, r)
			}
			return err
		})
	}
	var removals []func() error
	for _, name := range r.Networks {
		removals = append(removals, func() error {
			return removeUsed("network "+name, func(ctx context.Context) error { return e.api.NetworkRemove(ctx, name) })
		})
	}
	for _, name := range r.Volumes {
		removals = append(removals, func() error {
			return removeUsed("volume "+name, func(ctx context.Context) error { return e.api.VolumeRemove(ctx, name, false) })
		})
	}
	errs = append(errs, parallel(removals, func(remove func() error) error { return remove() }))
	if errors.Join(errs...) == nil { // no volume names a loop device any more
		errs = append(errs, removeContainers(true))
	}
	for _, name := range r.Images {
		errs = append(errs, removeUsed("image "+name, func(ctx context.Context) error { return e.removeImage(ctx, name) }))
	}
	return errors.Join(errs...)
}

// removeLatecomers tries once to remove the containers of a run that r does not list. The caller's next
// try shows whether that has helped.
func (e *Engine) removeLatecomers(ctx context.Context, r Run) {
	runs, _ := e.Runs(ctx)
	for _, now := range runs {
		isSameRun := now.ID == r.ID && now.Owner == r.Owner && now.State == r.State
		for _, name := range now.Containers {
			if isSameRun && !slices.Contains(r.Containers, name) {
				_ = e.api.ContainerRemove(ctx, name, container.RemoveOptions{Force: true, RemoveVolumes: true})
			}
		}
	}
}

// removeImage removes an image, and the steps of its build that added a run's labels. The earlier
// steps stay, because they are the build cache.
func (e *Engine) removeImage(ctx context.Context, name string) error {
	steps, err := e.api.ImageHistory(ctx, name)
	if err == nil {
		_, err = e.api.ImageRemove(ctx, name, image.RemoveOptions{Force: true})
	}
	for i := 1; err == nil && i < len(steps) && len(steps[i].Tags) == 0 && strings.Contains(steps[i].CreatedBy, "LABEL "+labelOwner); i++ {
		_, _ = e.api.ImageRemove(ctx, steps[i].ID, image.RemoveOptions{}) // another run of the same process may use it
	}
	return err
}

// briefly shortens a joined error to its first error and a count, because an unresponsive
// engine gives the same error for every container.
func briefly(err error) error {
	all, several := err.(interface{ Unwrap() []error })
	if !several || len(all.Unwrap()) < 2 {
		return err
	}
	return fmt.Errorf("%w (and %d more; run `pestle down` when the Docker engine responds again)", all.Unwrap()[0], len(all.Unwrap())-1)
}

// removeWithRetry removes one object, retrying while the engine reports that it is in use
// or already being removed.
func removeWithRetry(ctx context.Context, what string, remove func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, removeWithin)
	defer cancel()
	for {
		err := remove(ctx)
		switch {
		case err == nil || errdefs.IsNotFound(err):
			return nil
		case !isInUse(err):
			return fmt.Errorf("remove %s: %w", what, err)
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("remove %s: %w", what, err)
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// isInUse reports whether an object cannot be removed until another one is. Podman keeps a container
// while another has one of its namespaces.
func isInUse(err error) bool {
	return errdefs.IsConflict(err) || strings.Contains(err.Error(), "has active endpoints") || strings.Contains(err.Error(), "has dependent containers")
}

// Words returns a one-line summary of the run's objects, such as "id: 2 containers, 1
// network".
func (r Run) Words() string {
	var parts []string
	for _, kind := range []struct {
		name string
		list []string
	}{{"container", r.Containers}, {"network", r.Networks}, {"volume", r.Volumes}, {"image", r.Images}} {
		switch n := len(kind.list); n {
		case 0:
		case 1:
			parts = append(parts, "1 "+kind.name)
		default:
			parts = append(parts, fmt.Sprintf("%d %ss", n, kind.name))
		}
	}
	return fmt.Sprintf("%s: %s", r.ID, strings.Join(parts, ", "))
}
