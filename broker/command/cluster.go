package command

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"pestle/broker/server"
	"pestle/internal/brokerapi"
	"pestle/internal/cli"
	"pestle/internal/format"
)

// clusterTimeout is the timeout of an HTTP request to a node.
const clusterTimeout = 10 * time.Second

func clusterCommand() *cobra.Command {
	var node clusterNode
	cmd := &cobra.Command{
		Use:   "cluster",
		Short: "Inspect and change a cluster of brokers",
		Long: `Inspect and change a running cluster. Each command sends its request to the node
that --http names, which can be any member.

Exit codes: 0 done or healthy; 1 the request was refused, a group has no leader,
or the node is quarantined; 2 the node is unreachable; 3 an add or remove is
still in progress after --timeout; 64 usage error.`,
		Example: `  pestle cluster status --http 127.0.0.1:4151
  pestle cluster can-stop 2 --wait 10m                     # until the others can do without node 2
  pestle cluster drain 2                                   # before node 2 is stopped
  pestle cluster drain 2 --undo                            # after it has restarted
  pestle cluster transfer-leader 1                         # make node 1 lead every group
  pestle cluster add 4 --address 10.0.0.4:4160               # grow the cluster
  pestle cluster remove 4                                    # shrink it
  pestle cluster replace 3 --new 4 --address 10.0.0.4:4160 # node 3 lost its data`,
		Args: cobra.NoArgs,
	}
	cmd.PersistentFlags().StringVar(&node.http, "http", "127.0.0.1:4151", "`host:port` of a node's HTTP address")
	node.client.define(cmd.PersistentFlags())
	cmd.AddCommand(clusterStatusCommand(&node), clusterTransferCommand(&node), clusterDrainCommand(&node), clusterReplaceCommand(&node))
	cmd.AddCommand(clusterUpgradeCommand(&node))
	cmd.AddCommand(clusterAddCommand(&node), clusterRemoveCommand(&node))
	cmd.AddCommand(clusterReadyCommand(&node), clusterCanStopCommand(&node))
	return cmd
}

func clusterTransferCommand(node *clusterNode) *cobra.Command {
	var group string
	cmd := &cobra.Command{
		Use:     "transfer-leader NODE",
		Short:   "Transfer the leadership of one group, or of all groups, to a node",
		Example: `  pestle cluster transfer-leader 1 --group 3 --http 127.0.0.1:4151`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			to, err := parseNode(args[0])
			if err != nil {
				return err
			}
			if err := node.post(cmd.Context(), "transfer", url.Values{"node": {args[0]}, "group": {group}}); err != nil {
				return err
			}
			return node.accepted(cmd, to, fmt.Sprintf("requested a leadership transfer to node %d (group: %s)", to, group))
		},
	}
	cmd.Flags().StringVar(&group, "group", "all", "`group` to transfer: a number, metadata or all")
	node.defineJSON(cmd)
	return cmd
}

func clusterDrainCommand(node *clusterNode) *cobra.Command {
	var undo bool
	cmd := &cobra.Command{
		Use:   "drain NODE",
		Short: "Move all leadership off a node before it is stopped",
		Long: `Move the leadership of all groups off a node, and keep the node from leading
until --undo. The node still votes and replicates. A drained node can be stopped
without making any publish wait for an election. Whether the other nodes can do
without it is a separate question; see pestle cluster can-stop.`,
		Example: `  pestle cluster drain 2 --http 127.0.0.1:4151
  pestle cluster drain 2 --undo --http 127.0.0.1:4151`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			id, err := parseNode(args[0])
			if err != nil {
				return err
			}
			if err := node.post(cmd.Context(), "drain", url.Values{"node": {args[0]}, "undo": {strconv.FormatBool(undo)}}); err != nil {
				return err
			}
			if undo {
				return node.accepted(cmd, id, fmt.Sprintf("node %d may lead again", id))
			}
			return node.accepted(cmd, id, fmt.Sprintf("draining node %d; this is complete when it leads no group", id))
		},
	}
	cmd.Flags().BoolVar(&undo, "undo", false, "allow the node to become a leader again")
	node.defineJSON(cmd)
	return cmd
}

func clusterReplaceCommand(node *clusterNode) *cobra.Command {
	var r replacement
	cmd := &cobra.Command{
		Use:   "replace NODE",
		Short: "Replace a node that lost its data with a new node",
		Long: `Replace a node with a new one. The new node copies all data and becomes a voter,
and then the old node is removed. Start the new node with an ID that was never
used, an empty data directory and --join.

Until the new node votes in every group, the old one stays a member, and --cancel
keeps it and removes the new one. Below feature level 3, the old node's ID is spent
at once, and a replacement cannot be cancelled.

The request is refused unless a majority of the other voters is reachable.`,
		Example: `  pestle broker --node-id 4 --join --cluster 1=10.0.0.1:4160,2=10.0.0.2:4160 \
    --peer-address 10.0.0.4:4160 --tcp-address :4150 --http-address :4151 --data-path /var/lib/pestle &
  pestle cluster replace 3 --new 4 --address 10.0.0.4:4160 --http 10.0.0.1:4151
  pestle cluster replace 3 --cancel --http 10.0.0.1:4151      # keep node 3 after all
  pestle cluster replace 3 --remove --http 10.0.0.1:4151      # without a replacement`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			old, err := parseNode(args[0])
			if err != nil {
				return err
			}
			if r.cancel {
				return node.cancelReplacement(cmd, old)
			}
			values, err := r.values(old)
			if err != nil {
				return err
			}
			if err := node.post(cmd.Context(), "replace", values); err != nil {
				return err
			}
			if r.remove {
				return node.accepted(cmd, old, fmt.Sprintf("removing node %d; this is complete when the node is no longer listed", old))
			}
			return node.accepted(cmd, old, fmt.Sprintf("replacing node %d with node %d; this is complete when node %[1]d is no longer listed", old, r.node))
		},
	}
	cmd.Flags().Uint64Var(&r.node, "new", 0, "`ID` of the new node")
	cmd.Flags().StringVar(&r.address, "address", "", "`host:port` at which the other nodes reach the new node")
	cmd.Flags().BoolVar(&r.remove, "remove", false, "remove the node without a replacement; see also pestle cluster remove")
	node.defineJSON(cmd)
	cmd.Flags().BoolVar(&r.cancel, "cancel", false, "keep the node, and remove the one that was to replace it")
	cmd.MarkFlagsMutuallyExclusive("remove", "new")
	cmd.MarkFlagsMutuallyExclusive("remove", "address")
	for _, other := range []string{"remove", "new", "address"} {
		cmd.MarkFlagsMutuallyExclusive("cancel", other)
	}
	return cmd
}

func (n *clusterNode) cancelReplacement(cmd *cobra.Command, old uint64) error {
	request := brokerapi.Request{Method: http.MethodDelete, Path: "/cluster/replace", Query: url.Values{"node": {strconv.FormatUint(old, 10)}}}
	_, err := n.decode(cmd.Context(), request, nil)
	if err != nil {
		return err
	}
	return n.accepted(cmd, old, fmt.Sprintf("node %d stays a member; its replacement is being removed, and that node's ID cannot be used again", old))
}

// replacement describes the new node that `pestle cluster replace` adds in place of the old
// one.
type replacement struct {
	node    uint64
	address string
	remove  bool // remove the old node without adding a new one
	cancel  bool
}

// values validates r and returns the query parameters of the request that replaces the node
// with the given ID.
func (r replacement) values(old uint64) (url.Values, error) {
	values := url.Values{"node": {strconv.FormatUint(old, 10)}}
	if r.remove {
		return values, nil
	}
	if r.node == 0 {
		return nil, errors.New("give either --new with the ID of the new node, or --remove")
	}
	if r.node == old {
		return nil, fmt.Errorf("--new must be an ID that was never used; to change the address of node %d, restart it with the new address in --cluster", old)
	}
	if err := checkAddress(r.address); err != nil {
		return nil, fmt.Errorf("--address of node %d: %w", r.node, err)
	}
	values.Set("new", strconv.FormatUint(r.node, 10))
	values.Set("address", r.address)
	return values, nil
}

// clusterNode is an HTTP client for the node that the cluster commands talk to.
type clusterNode struct {
	http    string
	client  clientFlags
	json    bool          // print the result of a change as JSON
	timeout time.Duration // of one request; the default is clusterTimeout
}

func (n *clusterNode) defineJSON(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&n.json, "json", false, "print the result as JSON")
}

// changeResult is the --json output of a command that changes the cluster.
type changeResult struct {
	Command string                `json:"command"`
	Node    uint64                `json:"node"`
	Status  string                `json:"status"` // accepted, done, pending (still in progress after --timeout) or failed
	Message string                `json:"message"`
	Members []server.MemberStatus `json:"members,omitempty"` // set if Status is done
}

// print writes a result to standard output, as JSON or as its message.
func (n *clusterNode) print(cmd *cobra.Command, result changeResult) error {
	if result.Command = cmd.Name(); n.json {
		return json.NewEncoder(cmd.OutOrStdout()).Encode(result)
	}
	_, err := fmt.Fprintln(cmd.OutOrStdout(), result.Message)
	return err
}

// accepted reports a change that the cluster has accepted and completes in the background.
func (n *clusterNode) accepted(cmd *cobra.Command, node uint64, message string) error {
	return n.print(cmd, changeResult{Node: node, Status: "accepted", Message: message + ". Check with: " + n.status()})
}

// fetchStatus returns the node's view of the cluster, decoded and as it was received.
func (n *clusterNode) fetchStatus(ctx context.Context) (*brokerapi.ClusterStatus, []byte, error) {
	var status brokerapi.ClusterStatus
	body, err := n.decode(ctx, brokerapi.Request{Method: http.MethodGet, Path: "/cluster"}, &status)
	if err != nil {
		return nil, nil, err
	}
	return &status, body, nil
}

// status returns the `pestle cluster status` command line with which the user can check
// whether a change has completed.
func (n *clusterNode) status() string {
	return "pestle cluster status --http " + format.Quoted(n.http) + n.client.tlsArguments() + n.client.tokenArguments()
}

func (n *clusterNode) post(ctx context.Context, change string, values url.Values) error {
	_, err := n.decode(ctx, brokerapi.Request{Method: http.MethodPost, Path: "/cluster/" + change, Query: values}, nil)
	return err
}

// decode sends a request to the node, and decodes its JSON response into result, unless that is
// nil. It also returns the response as it was received.
func (n *clusterNode) decode(ctx context.Context, r brokerapi.Request, result any) ([]byte, error) {
	if err := checkAddress(hostPort(n.http)); err != nil {
		return nil, fmt.Errorf("--http: %w", err)
	}
	api, err := n.client.api(n.http, 0)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(n.timeout, clusterTimeout))
	defer cancel()
	body, err := api.Decode(ctx, r, result)
	return body, requestError(n.http, err)
}

// requestError gives the error of a request to the node that --http names its exit code.
func requestError(node string, err error) error {
	switch refused, isRefusal := errors.AsType[*brokerapi.Error](err); {
	case err == nil:
		return nil
	case isRefusal:
		return &cli.ExitError{Code: cli.ExitViolation, Err: fmt.Errorf("%s refused: %w", node, refused)}
	case errors.Is(err, brokerapi.ErrMalformed), errors.Is(err, brokerapi.ErrTooLarge):
		return cli.Failure(fmt.Errorf("%w; check that --http is the HTTP address of a broker of this release", err))
	}
	return cli.Failure(&unreachableError{cause: err})
}

// unreachableError reports that the node at --http did not respond.
type unreachableError struct{ cause error }

func (e *unreachableError) Error() string {
	return "cannot reach the node; choose another one with --http: " + e.cause.Error()
}

func (e *unreachableError) Unwrap() error { return e.cause }
