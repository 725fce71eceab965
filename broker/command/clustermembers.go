package command

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"pestle/broker/server"
	"pestle/internal/brokerapi"
	"pestle/internal/cli"
	"pestle/internal/format"
)

const membershipExitCodes = `The cluster completes the change by itself, even if this command is interrupted.
Running the command again is harmless, and resumes the wait.

Exit codes: 0 done; 1 refused; 2 the node at --http is unreachable; 3 no progress
for --timeout; 64 usage error.`

func clusterAddCommand(node *clusterNode) *cobra.Command {
	change := memberChange{node: node, progress: addProgress}
	var address string
	cmd := &cobra.Command{
		Use:   "add NODE --address HOST:PORT",
		Short: "Add a node to the cluster",
		Long: `Add a node and wait until it has copied all data and votes in every group.

Start the new node, before or after this command, with an ID that was never used,
an empty data directory and --join. A single broker must listen for other nodes
before it can grow: restart it once with --cluster 1=HOST:PORT.

` + membershipExitCodes,
		Example: `  pestle broker --node-id 2 --join --cluster 1=10.0.0.1:4160,2=10.0.0.2:4160 \
    --tcp-address :4150 --http-address :4151 --data-path /var/lib/pestle &
  pestle cluster add 2 --address 10.0.0.2:4160 --http 10.0.0.1:4151`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			id, err := parseNode(args[0])
			if err != nil {
				return err
			}
			if err := checkAddress(address); err != nil {
				return fmt.Errorf("--address of node %d: %w", id, err)
			}
			if host, _, _ := net.SplitHostPort(address); net.ParseIP(host).IsUnspecified() {
				return fmt.Errorf("--address of node %d is a wildcard address; it must be the address at which the other nodes reach it", id)
			}
			return change.run(cmd, id, url.Values{"address": {address}})
		},
	}
	cmd.Flags().StringVar(&address, "address", "", "`host:port` at which the other nodes reach the new node")
	change.define(cmd)
	return cmd
}

func clusterRemoveCommand(node *clusterNode) *cobra.Command {
	change := memberChange{node: node, progress: removeProgress}
	cmd := &cobra.Command{
		Use:   "remove NODE",
		Short: "Remove a node from the cluster",
		Long: `Remove a node and wait until no group needs it. Leave the node running until then.
A leader hands over its groups first. The node's ID can never be used again.

The request is refused if a majority of the remaining voters is not reachable, or
if the node is the only one.

` + membershipExitCodes,
		Example: `  pestle cluster remove 5 --http 10.0.0.1:4151
  pestle cluster remove 4 --http 10.0.0.1:4151 --json | jq .members`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			id, err := parseNode(args[0])
			if err != nil {
				return err
			}
			return change.run(cmd, id, url.Values{})
		},
	}
	change.define(cmd)
	return cmd
}

// memberChange requests the addition or removal of a node, and waits until it is complete.
type memberChange struct {
	node    *clusterNode
	noWait  bool
	timeout time.Duration
	// progress describes the state of the change. It returns an error if the change can no
	// longer complete.
	progress func(st *server.ClusterStatus, id uint64) (text string, done bool, err error)
}

const (
	changePollInterval = 100 * time.Millisecond
	changeReportEvery  = time.Second      // minimum time between two progress lines
	changeRetryFor     = 10 * time.Second // how long a request is repeated while the cluster has no leader
)

func (c *memberChange) define(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&c.noWait, "no-wait", false, "return as soon as the cluster has accepted the change")
	cmd.Flags().DurationVar(&c.timeout, "timeout", time.Minute, "stop waiting after this long without progress")
	c.node.defineJSON(cmd)
}

func (c *memberChange) run(cmd *cobra.Command, id uint64, values url.Values) error {
	if c.timeout <= 0 {
		return fmt.Errorf("--timeout is %v; it must be positive", c.timeout)
	}
	values.Set("node", strconv.FormatUint(id, 10))
	err := c.request(cmd.Context(), cmd.Name(), values)
	if brokerapi.CodeOf(err) == "NODE_ID_USED" && c.isMemberAt(cmd.Context(), id, values.Get("address")) {
		err = nil
	}
	if err == nil && c.noWait {
		return c.node.accepted(cmd, id, fmt.Sprintf("the cluster will %s node %d", cmd.Name(), id))
	}
	if err == nil {
		err = c.wait(cmd, id)
	}
	var exit *cli.ExitError
	if c.node.json && errors.As(err, &exit) {
		result := changeResult{Node: id, Status: "failed", Message: err.Error()}
		if exit.Code == cli.ExitInconclusive {
			result.Status = "pending"
		}
		_ = c.node.print(cmd, result) // err matters more than a failure to print it
	}
	return err
}

// request sends the change, and repeats it while the cluster is briefly unavailable.
func (c *memberChange) request(ctx context.Context, route string, values url.Values) error {
	for started := time.Now(); ; {
		err := c.node.post(ctx, route, values)
		if brokerapi.StatusOf(err) != http.StatusServiceUnavailable || time.Since(started) >= min(c.timeout, changeRetryFor) || !pollPause(ctx) {
			return err
		}
	}
}

// isMemberAt reports whether the node is a member at an IP address of the host in address.
// A node that was added by its host name may announce its IP address, which the cluster then
// records. Repeating the command must still succeed.
func (c *memberChange) isMemberAt(ctx context.Context, id uint64, address string) bool {
	st, _, err := c.node.fetchStatus(ctx)
	if err != nil {
		return false
	}
	host, port, _ := net.SplitHostPort(address)         // the address was validated
	ips, _ := net.DefaultResolver.LookupHost(ctx, host) // an unknown host matches no member
	return slices.ContainsFunc(st.Members, func(m server.MemberStatus) bool {
		return m.ID == id && slices.ContainsFunc(ips, func(ip string) bool { return m.Address == net.JoinHostPort(ip, port) })
	})
}

// wait polls the cluster until the change is complete, and reports its progress on standard
// error.
func (c *memberChange) wait(cmd *cobra.Command, id uint64) error {
	var state, shown string
	var changedAt, shownAt time.Time
	for {
		st, _, unreachable := c.node.fetchStatus(cmd.Context())
		if unreachable == nil {
			text, done, err := c.progress(st, id)
			if err != nil {
				return &cli.ExitError{Code: cli.ExitViolation, Err: err}
			}
			if done {
				return c.node.print(cmd, changeResult{Node: id, Status: "done", Message: text + "\n" + describeSize(st), Members: st.Members})
			}
			if text != state {
				state, changedAt = text, time.Now()
			}
		} else if changedAt.IsZero() {
			changedAt = time.Now()
		}
		if state != shown && time.Since(shownAt) >= changeReportEvery {
			fmt.Fprintln(cmd.ErrOrStderr(), state)
			shown, shownAt = state, time.Now()
		}
		if time.Since(changedAt) < c.timeout && pollPause(cmd.Context()) {
			continue
		}
		if unreachable != nil && cmd.Context().Err() == nil {
			return unreachable
		}
		return &cli.ExitError{Code: cli.ExitInconclusive, Err: fmt.Errorf("stopped waiting, but the change is still in progress (%s); run this command again to resume the wait", state)}
	}
}

// pollPause waits for changePollInterval. It returns false if ctx ends first.
func pollPause(ctx context.Context) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(changePollInterval):
		return true
	}
}

func addProgress(st *server.ClusterStatus, id uint64) (text string, done bool, err error) {
	if st.Quarantine != "" {
		return "", false, fmt.Errorf("node %d is quarantined (it stopped taking part in its cluster) and cannot report the progress of the change; choose another node with --http: %s", st.Node, st.Quarantine)
	}
	if i := slices.IndexFunc(st.Joining, func(j server.JoiningStatus) bool { return j.Node == id }); i >= 0 {
		return describeJoining(st, st.Joining[i]), false, nil
	}
	if !slices.ContainsFunc(st.Members, func(m server.MemberStatus) bool { return m.ID == id }) {
		return "", false, fmt.Errorf("node %d was removed while it was being added", id)
	}
	return fmt.Sprintf("node %d is a voter in every group", id), true, nil
}

func removeProgress(st *server.ClusterStatus, id uint64) (text string, done bool, err error) {
	switch {
	case slices.Contains(st.Removed, id):
		return fmt.Sprintf("node %d is removed; stop it and delete its data directory", id), true, nil
	case st.Quarantine != "":
		return "", false, fmt.Errorf("node %d is quarantined (it stopped taking part in its cluster) and cannot report the progress of the change; choose another node with --http: %s", st.Node, st.Quarantine)
	}
	return describeLeaving(st, id), false, nil
}

// describeJoining returns one line on the progress of a node that is being added.
func describeJoining(st *server.ClusterStatus, j server.JoiningStatus) string {
	if !j.Reachable {
		return fmt.Sprintf("node %d is joining, but has not responded yet; if this persists, start it with --join, and check its address and its log", j.Node)
	}
	text := fmt.Sprintf("node %d is joining: it votes in %d of %d groups", j.Node, j.Voting, len(st.Groups))
	if j.Pending > 0 {
		text += fmt.Sprintf(", and has up to %s left to copy", format.Counted(int64(j.Pending), "message"))
	}
	return text
}

// describeLeaving returns one line on the progress of a node that is being removed.
func describeLeaving(st *server.ClusterStatus, id uint64) string {
	if i := slices.IndexFunc(st.Joining, func(j server.JoiningStatus) bool { return j.Replaces == id }); i >= 0 {
		return fmt.Sprintf("node %d will be removed once node %d has joined; to keep it, run: pestle cluster replace %[1]d --cancel", id, st.Joining[i].Node)
	}
	if len(st.Joining) > 0 {
		return fmt.Sprintf("node %d will be removed after another node has finished joining: %s", id, describeJoining(st, st.Joining[0]))
	}
	return fmt.Sprintf("node %d is leaving; keep it and the other nodes running", id)
}

// describeSize says how many failures the cluster survives.
func describeSize(st *server.ClusterStatus) string {
	n := int64(len(st.Members) - len(st.Joining))
	text := fmt.Sprintf("the cluster has %s and tolerates %s", format.Counted(n, "node"), format.Counted(max(0, n-1)/2, "failure"))
	if len(st.Joining) > 0 {
		return text + ", not counting " + format.Counted(int64(len(st.Joining)), "node") + " still joining"
	}
	if n%2 == 0 {
		text += "; an odd number of nodes is recommended, so add or remove one more"
	}
	return text
}
