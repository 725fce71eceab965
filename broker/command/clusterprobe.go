package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"pestle/broker/internal/stopcheck"
	"pestle/internal/brokerapi"
	"pestle/internal/cli"
	"pestle/internal/secret"
)

// probeInterval is the pause before a question is asked again.
const probeInterval = 250 * time.Millisecond

func clusterReadyCommand(node *clusterNode) *cobra.Command {
	p := probe{node: node, yes: "the node is ready", no: "the node is not ready"}
	cmd := &cobra.Command{
		Use:   "ready",
		Short: "Check, or wait until, a node is ready for clients",
		Long: `Check whether the node at --http is ready for clients: it is a member, reaches a
majority, and has caught up with every group once since its start. A full disk
makes it unready only while a majority has room, because consumers must reach
some node to free the space. No token is needed.

With --wait, the command keeps asking, also while the node is unreachable.

Exit codes: 0 ready; 1 not ready; 2 the node is unreachable; 64 usage error.`,
		Example: `  pestle cluster ready --http 127.0.0.1:4151
  pestle cluster ready --wait 10m --json`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return p.run(cmd, func(ctx context.Context) error { return p.get(ctx, "/readyz", nil) })
		},
	}
	p.define(cmd)
	return cmd
}

func clusterCanStopCommand(node *clusterNode) *cobra.Command {
	p := probe{node: node, yes: "the node can be stopped", no: "the node cannot be stopped now"}
	cmd := &cobra.Command{
		Use:   "can-stop [NODE]",
		Short: "Check, or wait until, the cluster can do without a node",
		Long: `Check whether publishes continue if a node stops now: in every group, a majority of
the voters must respond and have caught up without it. The default is the node at
--http. The answer reserves nothing, so stop one node at a time.

With --wait, the command keeps asking, also after an error. It gives up at once
only if NODE is unknown, or if the cluster has fewer than three voters.

No token is needed.

Exit codes: 0 the node can be stopped; 1 it cannot; 2 the node at --http is
unreachable; 64 usage error.`,
		Example: `  pestle cluster can-stop --wait 10m && systemctl restart pestled
  pestle cluster can-stop 2 --http 10.0.0.1:4151 --json`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			id, query := uint64(0), url.Values{}
			if len(args) > 0 {
				if id, err = parseNode(args[0]); err != nil {
					return err
				}
				query.Set("node", strconv.FormatUint(id, 10))
				p.yes, p.no = fmt.Sprintf("node %d can be stopped", id), fmt.Sprintf("node %d cannot be stopped now", id)
			}
			return p.run(cmd, func(ctx context.Context) error { return p.get(ctx, "/can-stop", query) })
		},
	}
	p.define(cmd)
	return cmd
}

// probe asks a node a question until the answer is yes or the time is over.
type probe struct {
	node    *clusterNode
	wait    time.Duration
	yes, no string // the two answers, for people
}

// probeResult is the --json output of a probe.
type probeResult struct {
	Command string `json:"command"`
	OK      bool   `json:"ok"`
	Message string `json:"message"`
}

func (p *probe) define(cmd *cobra.Command) {
	cmd.Flags().DurationVar(&p.wait, "wait", 0, "keep asking for this long until the answer is yes")
	p.node.defineJSON(cmd)
}

// get returns nil only if the route responds with OK, so that no other server's page counts as a yes.
func (p *probe) get(ctx context.Context, path string, query url.Values) error {
	body, err := p.node.decode(ctx, brokerapi.Request{Method: http.MethodGet, Path: path, Query: query}, nil)
	if err == nil && string(body) != "OK\n" {
		return requestError(p.node.http, fmt.Errorf("GET %s: %w", path, brokerapi.ErrMalformed))
	}
	return err
}

func (p *probe) run(cmd *cobra.Command, ask func(context.Context) error) error {
	if p.wait < 0 {
		return fmt.Errorf("--wait is %v; it must not be negative", p.wait)
	}
	err := p.await(cmd, ask)
	result := probeResult{Command: cmd.Name(), OK: err == nil, Message: p.yes}
	exit, answered := errors.AsType[*cli.ExitError](err)
	if err != nil && !answered {
		return err // a usage error
	}
	if answered {
		result.Message = p.no + ": " + reasonOf(exit)
		err = &cli.ExitError{Code: exit.Code, Err: errors.New(result.Message)}
	}
	if p.node.json {
		return errors.Join(err, json.NewEncoder(cmd.OutOrStdout()).Encode(result))
	}
	if err == nil {
		fmt.Fprintln(cmd.OutOrStdout(), result.Message)
	}
	return err
}

// await returns the last answer, and reports the earlier ones on standard error.
func (p *probe) await(cmd *cobra.Command, ask func(context.Context) error) error {
	deadline := time.Now().Add(p.wait)
	var shown string
	var shownAt time.Time
	for {
		err := ask(cmd.Context())
		exit, answered := errors.AsType[*cli.ExitError](err)
		if code := brokerapi.CodeOf(err); !answered || code == stopcheck.CodeNoSpare || code == "UNKNOWN_NODE" || !time.Now().Before(deadline) {
			return err
		}
		if reason := reasonOf(exit); reason != shown && time.Since(shownAt) >= changeReportEvery {
			fmt.Fprintln(cmd.ErrOrStderr(), "waiting:", reason)
			shown, shownAt = reason, time.Now()
		}
		select {
		case <-cmd.Context().Done():
			return err
		case <-time.After(probeInterval):
		}
	}
}

// reasonOf returns a node's explanation of its refusal on one line, or else the whole error.
func reasonOf(err error) string {
	if refused, ok := errors.AsType[*brokerapi.Error](err); ok && refused.Detail != "" {
		return strings.Join(strings.Fields(refused.Detail), " ")
	}
	if unreachable, ok := errors.AsType[*unreachableError](err); ok { // the question is about this node, so no other will do
		return "cannot reach the node: " + secret.Hide(unreachable.cause.Error())
	}
	return secret.Hide(err.Error())
}
