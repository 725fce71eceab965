package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"pestle/broker/server"
	"pestle/internal/buildinfo"
	"pestle/internal/cli"
)

// upgradePoll is the interval at which `pestle cluster upgrade` checks its progress.
const upgradePoll = 100 * time.Millisecond

// upgradeResult is the JSON output of `pestle cluster upgrade`.
type upgradeResult struct {
	Done          bool                  `json:"done"` // the cluster is at TargetLevel
	PreviousLevel int                   `json:"previous_level"`
	Level         int                   `json:"level"`
	TargetLevel   int                   `json:"target_level"`
	Members       []server.MemberStatus `json:"members"`
	Error         string                `json:"error,omitempty"`
}

func clusterUpgradeCommand(node *clusterNode) *cobra.Command {
	var (
		asJSON  bool
		timeout time.Duration
	)
	cmd := &cobra.Command{
		Use:   "upgrade",
		Short: "Raise the cluster's feature level after all nodes run a new release",
		Long: `Upgrade raises the cluster's feature level to the highest that its nodes
support, which enables the features that need new data formats.

Run it after every node has been restarted with the new release. Until then the
nodes write only what the previous release reads, so you can roll back. After
it, the previous release refuses the data directories; this cannot be undone.

If a member is unreachable or runs an older release, upgrade names it and
changes nothing. Once started, the upgrade completes by itself, even if nodes
crash or this command is interrupted. It is safe to run again.

Exit codes: 0 the cluster is at the highest level; 1 refused, or not complete
within --timeout; 2 the node cannot be reached; 64 usage error.`,
		Example: `  pestle cluster status --http 127.0.0.1:4151   # shows each node's version
  pestle cluster upgrade --http 127.0.0.1:4151
  pestle cluster upgrade --json | jq .level`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if timeout <= 0 {
				return fmt.Errorf("--timeout is %v; it must be positive", timeout)
			}
			result := upgradeResult{Members: []server.MemberStatus{}}
			err := result.run(cmd.Context(), node, timeout, cmd.ErrOrStderr())
			if err != nil {
				result.Error = err.Error()
			}
			switch out := cmd.OutOrStdout(); {
			case asJSON:
				err = errors.Join(err, json.NewEncoder(out).Encode(result))
			case err != nil:
			case result.PreviousLevel == result.Level:
				fmt.Fprintf(out, "The cluster is already at feature level %d.\n", result.Level)
			default:
				fmt.Fprintf(out, "The cluster is now at feature level %d (was %d). Older releases can no longer open its data.\n", result.Level, result.PreviousLevel)
			}
			return err
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the result as one JSON object")
	cmd.Flags().DurationVar(&timeout, "timeout", 30*time.Second, "how long to wait for the upgrade to complete")
	return cmd
}

// run starts the upgrade and waits until the node reports the cluster's new feature level.
func (r *upgradeResult) run(ctx context.Context, node *clusterNode, timeout time.Duration, progress io.Writer) error {
	if err := r.refresh(ctx, node); err != nil {
		return err
	}
	r.PreviousLevel = r.Level
	if r.TargetLevel == 0 {
		return &cli.ExitError{Code: cli.ExitViolation, Err: fmt.Errorf("the node at %s is not a member; ask a member", node.http)}
	}
	if i := slices.IndexFunc(r.Members, func(m server.MemberStatus) bool { return m.SupportedLevel > r.TargetLevel }); r.Done && i >= 0 {
		r.Done, r.TargetLevel = false, r.Members[i].SupportedLevel
		return &cli.ExitError{Code: cli.ExitViolation, Err: fmt.Errorf("the node at %s supports only feature level %d, but node %d supports level %d; restart every node with the new release, then run this command again",
			node.http, r.Level, r.Members[i].ID, r.TargetLevel)}
	}
	deadline := time.Now().Add(timeout)
	for reported := ""; !r.Done; {
		// Repeating the request is harmless, and restarts the upgrade if the node has
		// crashed and forgotten it.
		if err := node.post(ctx, "upgrade", nil); err != nil {
			return err
		}
		select {
		case <-time.After(upgradePoll):
		case <-ctx.Done():
			return cli.Failure(fmt.Errorf("interrupted; the upgrade continues in the cluster: %w", ctx.Err()))
		}
		if err := r.refresh(ctx, node); err != nil || r.Done {
			return err
		}
		waiting := r.waitingFor()
		if time.Now().After(deadline) {
			return &cli.ExitError{Code: cli.ExitViolation, Err: fmt.Errorf("the upgrade is still waiting for %s after %v; it continues in the cluster, so check it with: %s", waiting, timeout, node.status())}
		}
		if waiting != reported {
			reported = waiting
			fmt.Fprintln(progress, "Waiting for", waiting)
		}
	}
	return nil
}

// refresh updates r from the node's GET /cluster.
func (r *upgradeResult) refresh(ctx context.Context, node *clusterNode) error {
	st, _, err := node.fetchStatus(ctx)
	if err != nil {
		return err
	}
	r.Level, r.TargetLevel, r.Members = max(st.Level, 1), highestLevel(st), st.Members
	r.Done = r.TargetLevel != 0 && r.Level >= r.TargetLevel
	return nil
}

// waitingFor names what an upgrade in progress is waiting for.
func (r *upgradeResult) waitingFor() string {
	var nodes []string
	for _, m := range r.Members {
		if m.PreparedLevel < r.TargetLevel {
			nodes = append(nodes, fmt.Sprint("node ", m.ID))
		}
	}
	if len(nodes) == 0 {
		return "the metadata group to commit the new level"
	}
	return strings.Join(nodes, ", ") + " to record the new level on disk"
}

// highestLevel returns the highest feature level that the queried node supports, or 0 if it
// does not report one.
func highestLevel(st *server.ClusterStatus) int {
	for _, m := range st.Members {
		if m.ID == st.Node {
			return m.SupportedLevel
		}
	}
	return 0
}

// memberVersion returns the VERSION and MAX LEVEL cells of a member in `pestle cluster status`.
func memberVersion(m server.MemberStatus) string {
	switch {
	case m.SupportedLevel == 0:
		return "?\t?"
	case m.Version != "":
		return fmt.Sprintf("%s\t%d", m.Version, m.SupportedLevel)
	}
	return fmt.Sprintf("?\t%d", m.SupportedLevel)
}

// levelSummary returns the line of `pestle cluster status` about the feature level.
func levelSummary(st *server.ClusterStatus) string {
	level, highest := max(st.Level, 1), highestLevel(st)
	started, supported := false, true
	for _, m := range st.Members {
		if m.SupportedLevel != 0 && m.SupportedLevel < level {
			return fmt.Sprintf("feature level %d; node %d is ignored until it is restarted with a release that supports this level", level, m.ID)
		}
		started = started || m.PreparedLevel > level
		supported = supported && m.SupportedLevel >= highest
	}
	switch {
	case slices.Contains(st.Removed, st.Node) || slices.Contains(st.Leaving, st.Node) && highest == 0:
		return fmt.Sprintf("feature level %d; this node was removed from the cluster", level)
	case highest == 0:
		return "feature level unknown, because this node is not a member yet"
	case level >= highest:
		return fmt.Sprintf("feature level %d", level)
	case started:
		return fmt.Sprintf("feature level %d; the upgrade to level %d is in progress (pestle cluster upgrade shows what it waits for)", level, highest)
	case supported:
		return fmt.Sprintf("feature level %d; every node supports level %d, which pestle cluster upgrade enables", level, highest)
	}
	return fmt.Sprintf("feature level %d; level %d needs the new release on every node", level, highest)
}

// brokerRelease returns the version that a broker announces to its peers, such as
// "0.5.0+1a2b3c4".
func brokerRelease() string {
	b := buildinfo.This()
	if b.Commit == "" {
		return b.Version
	}
	return b.Version + "+" + b.Commit[:min(len(b.Commit), 7)]
}
