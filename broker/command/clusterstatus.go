package command

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"pestle/broker/server"
	"pestle/internal/cli"
	"pestle/internal/format"
)

func clusterStatusCommand(node *clusterNode) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the nodes and groups of a cluster",
		Long: `Show the cluster as one node sees it. Only the leader of a group knows how far
its followers lag.

Exit codes: 0 every group has a leader; 1 a group has no leader, or the node is
quarantined; 2 the node is unreachable; 64 usage error.`,
		Example: `  pestle cluster status --http 127.0.0.1:4151
  pestle cluster status --json | jq '.groups[] | {group, lead}'`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			status, body, err := node.fetchStatus(cmd.Context())
			if err != nil {
				return err
			}
			if asJSON {
				fmt.Fprintf(cmd.OutOrStdout(), "%s\n", body)
			} else {
				printStatus(cmd.OutOrStdout(), status)
			}
			if len(status.Troubles()) > 0 {
				return &cli.ExitError{Code: cli.ExitViolation}
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the node's response as JSON")
	return cmd
}

// printStatus prints the node and group tables, followed by one line per cluster problem.
func printStatus(out io.Writer, st *server.ClusterStatus) {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NODE\tADDRESS\tVERSION\tMAX LEVEL\tLEADS\tNOTES")
	for _, m := range st.Members {
		fmt.Fprintf(table, "%d\t%s\t%s\t%s\t%s\n", m.ID, m.Address, memberVersion(m), leads(st, m.ID), notes(st, m))
	}
	for _, id := range st.Leaving {
		if m := (server.MemberStatus{ID: id}); !slices.ContainsFunc(st.Members, func(m server.MemberStatus) bool { return m.ID == id }) {
			fmt.Fprintf(table, "%d\t?\t%s\t%s\t%s\n", id, memberVersion(m), leads(st, id), notes(st, m))
		}
	}
	_ = table.Flush() // there is nowhere to report a failed write to the terminal
	if st.Number != 0 {
		fmt.Fprintf(out, "\ncluster number %d", st.Number)
	}
	fmt.Fprintf(out, "\n%s\n\n", levelSummary(st))
	fmt.Fprintln(table, "GROUP\tSTATE\tLEADER\tTERM\tCOMMIT\tAPPLIED\tBEHIND")
	for _, g := range st.Groups {
		fmt.Fprintf(table, "%s\t%s\t%s\t%d\t%d\t%d\t%s\n", g.Name(), g.State, leader(g), g.Term, g.Commit, g.Applied, formatLag(g))
	}
	_ = table.Flush()
	fmt.Fprintln(out)
	printLinks(out, st)
	for _, j := range st.Joining {
		fmt.Fprintln(out, describeJoining(st, j))
	}
	for _, id := range st.Leaving {
		fmt.Fprintln(out, describeLeaving(st, id))
	}
	troubles := st.Troubles()
	if len(troubles) == 0 {
		fmt.Fprintln(out, "every group has a leader")
	}
	for _, trouble := range troubles {
		fmt.Fprintln(out, trouble)
	}
}

func leads(st *server.ClusterStatus, node uint64) string {
	var groups []string
	for _, g := range st.Groups {
		if g.Lead == node {
			groups = append(groups, g.Name())
		}
	}
	return joinOrDash(groups)
}

func notes(st *server.ClusterStatus, m server.MemberStatus) string {
	var notes []string
	if m.ID == st.Node {
		notes = append(notes, "queried")
	}
	if isSilent(st, m.ID) {
		notes = append(notes, "silent")
	}
	if m.Pending > 0 {
		notes = append(notes, fmt.Sprintf("catching up (up to %s left)", format.Counted(int64(m.Pending), "message")))
	}
	if m.Learner {
		notes = append(notes, "learner")
	}
	if slices.Contains(st.Draining, m.ID) {
		notes = append(notes, "draining")
	}
	if slices.Contains(st.Leaving, m.ID) {
		notes = append(notes, "leaving")
	}
	return strings.Join(notes, ", ")
}

// isSilent reports whether a node does not respond in a group that the queried node leads.
func isSilent(st *server.ClusterStatus, node uint64) bool {
	return slices.ContainsFunc(st.Groups, func(g server.GroupStatus) bool {
		return g.Role == "leader" && slices.ContainsFunc(g.Peers, func(p server.PeerStatus) bool { return p.Node == node && !p.Active })
	})
}

func leader(g server.GroupStatus) string {
	if g.Lead == 0 {
		return "none"
	}
	return fmt.Sprint(g.Lead)
}

// formatLag lists the followers that are lagging or silent. It returns "?" if the queried
// node is not the group's leader, since only the leader knows.
func formatLag(g server.GroupStatus) string {
	if g.Role != "leader" {
		return "?"
	}
	var late []string
	for _, p := range g.Peers {
		by := g.Last - min(p.Match, g.Last)
		switch {
		case !p.Active && p.Match == 0: // the peer has not responded to the current leader
			late = append(late, fmt.Sprintf("node %d (silent)", p.Node))
		case !p.Active:
			late = append(late, fmt.Sprintf("node %d (silent) by %d", p.Node, by))
		case by > 0:
			late = append(late, fmt.Sprintf("node %d by %d", p.Node, by))
		}
	}
	return joinOrDash(late)
}

// joinOrDash joins items with commas, or returns "-" if there are none.
func joinOrDash(items []string) string {
	if len(items) == 0 {
		return "-"
	}
	return strings.Join(items, ", ")
}
