package testcluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
)

// Label is on every container, network and image that this package creates. Its value
// identifies the cluster.
const Label = "pestle.testcluster"

// roleLabel tells the two containers of a node apart.
const (
	roleLabel  = Label + ".role"
	agentRole  = "agent"
	brokerRole = "broker"
)

// The number of lines to show from the end of each broker's log.
const (
	startLogLines  = 10  // in the error of a failed start
	failedLogLines = 200 // after a failed test
)

func (c *Cluster) labels() map[string]string { return map[string]string{Label: c.id} }

// sessionLabels returns the cluster's labels, and those by which the reaper of Testcontainers
// finds an object.
func (c *Cluster) sessionLabels() map[string]string {
	labels := c.labels()
	maps.Copy(labels, testcontainers.GenericLabels())
	return labels
}

// Cleanup terminates the cluster when the test ends. If the test has failed, it first logs the
// last 200 lines of each broker. c may be nil, so call Cleanup before checking the error of Run.
func Cleanup(tb testing.TB, c *Cluster) {
	tb.Helper()
	if c == nil {
		return
	}
	tb.Cleanup(func() {
		tb.Helper()
		ctx := context.Background() // the test's context has ended
		if tb.Failed() {
			tb.Log(c.logTails(ctx, failedLogLines))
		}
		if err := c.Terminate(ctx); err != nil {
			tb.Error(err)
		}
	})
}

// logTails returns the last lines of each broker's log, under a heading. It leaves out the
// brokers that have logged nothing.
func (c *Cluster) logTails(ctx context.Context, lines int) string {
	ctx, cancel := uninterrupted(ctx)
	defer cancel()
	var parts []string
	for _, n := range c.nodes {
		if n.broker == nil {
			continue
		}
		text, err := n.Logs(ctx)
		if err != nil {
			parts = append(parts, err.Error())
		} else if text != "" {
			all := strings.Split(strings.TrimRight(text, "\n"), "\n")
			parts = append(parts, fmt.Sprintf("the log of %s ends with:\n  %s", n, strings.Join(all[max(0, len(all)-lines):], "\n  ")))
		}
	}
	return strings.Join(parts, "\n")
}

// Terminate removes the cluster's containers, volumes and network, and the image if RunBinary
// has built it. It does so also if ctx has ended, and may be called again.
func (c *Cluster) Terminate(ctx context.Context) error {
	if c == nil {
		return nil
	}
	c.terminating.Lock()
	defer c.terminating.Unlock()
	if c.terminated {
		return nil
	}
	ctx, cancel := uninterrupted(ctx)
	defer cancel()
	errs := each(c.nodes, func(n *Node) error {
		err := errors.Join(terminate(ctx, n.broker), terminate(ctx, n.pod))
		if n.stream != nil {
			n.stream.Close()
		}
		return err
	})
	if c.network.DockerNetwork != nil {
		errs = append(errs, unlessGone(c.network.Remove(ctx)))
	}
	// This also finds the image, and any object whose creation succeeded without a response.
	errs = append(errs, c.engine.removeLabelled(ctx, c.id), c.engine.provider.Close())
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("remove the Pestle cluster with the label %s=%s: %w", Label, c.id, err)
	}
	c.terminated = true
	return nil
}

// terminate removes a container with its volumes, without waiting for a graceful exit.
func terminate(ctx context.Context, ctr *testcontainers.DockerContainer) error {
	return unlessGone(ctr.Terminate(ctx, testcontainers.StopTimeout(0)))
}

// removeLabelled removes all objects of the cluster with the given ID.
func (e *engine) removeLabelled(ctx context.Context, id string) error {
	labelled := make(client.Filters).Add("label", Label+"="+id)
	containers, err := e.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: labelled})
	errs := []error{err}
	for _, ctr := range containers.Items {
		_, err := e.api.ContainerRemove(ctx, ctr.ID, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
		errs = append(errs, unlessGone(err))
	}
	networks, err := e.api.NetworkList(ctx, client.NetworkListOptions{Filters: labelled})
	errs = append(errs, err)
	for _, network := range networks.Items {
		_, err := e.api.NetworkRemove(ctx, network.ID, client.NetworkRemoveOptions{})
		errs = append(errs, unlessGone(err))
	}
	images, err := e.api.ImageList(ctx, client.ImageListOptions{Filters: labelled})
	errs = append(errs, err)
	for _, image := range images.Items {
		_, err := e.api.ImageRemove(ctx, image.ID, client.ImageRemoveOptions{Force: true})
		errs = append(errs, unlessGone(err))
	}
	return errors.Join(errs...)
}

// abandonedAfter is how long an agent must have been gone before its cluster counts as
// abandoned. Until then, another test may be about to remove that cluster itself.
const abandonedAfter = time.Minute

// removeAbandoned removes the clusters of test processes that were killed while no reaper was
// running. Errors are ignored, because those clusters do not affect the new one.
func (e *engine) removeAbandoned(ctx context.Context) {
	for _, id := range e.abandoned(ctx, abandonedAfter) {
		_ = e.removeLabelled(ctx, id)
	}
}

// abandoned returns the IDs of the clusters whose agents have all been gone for the given
// time. An agent exits with its test process.
func (e *engine) abandoned(ctx context.Context, after time.Duration) (ids []string) {
	agents, _ := e.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: make(client.Filters).Add("label", roleLabel+"="+agentRole)})
	inUse := map[string]bool{}
	for _, agent := range agents.Items {
		id := agent.Labels[Label]
		inUse[id] = inUse[id] || agent.State != container.StateExited || !e.exitedBefore(ctx, agent.ID, time.Now().Add(-after))
	}
	for id, used := range inUse {
		if !used {
			ids = append(ids, id)
		}
	}
	return ids
}

func (e *engine) exitedBefore(ctx context.Context, id string, limit time.Time) bool {
	seen, err := e.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return false
	}
	exited, err := time.Parse(time.RFC3339Nano, seen.Container.State.FinishedAt)
	return err == nil && exited.Before(limit)
}
