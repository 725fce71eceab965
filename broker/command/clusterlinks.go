package command

import (
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"pestle/broker/internal/peer"
	"pestle/broker/server"
)

// printLinks prints which of the queried node's links are protected. It prints nothing for
// a single node, or for a node of a release that does not report its links.
func printLinks(out io.Writer, st *server.ClusterStatus) {
	links := st.PeerTLS
	if links == nil || len(links.Links) == 0 {
		return
	}
	if links.Mode == string(peer.Off) {
		fmt.Fprintf(out, "node %d does not use TLS between nodes\n\n", st.Node)
		return
	}
	fmt.Fprintf(out, "node %d has the peer TLS mode %s; its certificate expires on %s\n\n", st.Node, links.Mode, links.Expires.UTC().Format(time.DateOnly))
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "PEER\tOUTGOING\tINCOMING")
	for _, l := range links.Links {
		fmt.Fprintf(table, "%d\t%s\t%s\n", l.Node, l.Outgoing, l.Incoming)
	}
	_ = table.Flush() // there is nowhere to report a failed write to the terminal
	fmt.Fprintln(out)
}
