package pestle

import (
	"context"
	"net"
	"time"

	"pestle/systems"
)

// crowdFor is how long idle connections stay open. It is long enough for a broker to need a
// descriptor for its next journal file.
const crowdFor = 4 * time.Second

// Surge implements systems.Surging. It holds idle connections open at each node.
func (n *neighbours) Surge(ctx context.Context, nodes []systems.Node) {
	if n.Idle == 0 {
		return
	}
	for _, node := range nodes {
		node.Certificates = "" // an idle connection sends nothing, not even a request for TLS
		go func() {
			ctx, cancel := context.WithTimeout(ctx, crowdFor)
			defer cancel()
			for range n.Idle {
				go withSocket(ctx, node, func(net.Conn) { <-ctx.Done() })
			}
			<-ctx.Done()
		}()
	}
}
