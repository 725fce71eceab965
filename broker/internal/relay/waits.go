package relay

import "pestle/broker/internal/waits"

// ReportWaits reports what the node's sessions are waiting for.
func (r *Relay) ReportWaits(report func(waits.Wait)) {
	for _, g := range r.groups {
		if len(g.stream.out) > 0 {
			report(waits.ForCluster("a leader to confirm relayed records", g, g.session.number, g.stream.acked))
		}
		if len(g.awaited) > 0 {
			report(waits.Local("the other nodes to report their consumers", g, g.session.term))
		}
		for _, x := range g.guests {
			if len(x.stream.out)+len(x.stalled) > 0 {
				report(waits.ForCluster("a consumer's node to confirm relayed records", x, x.session.number, x.stream.acked))
			}
			if x.early != nil {
				report(waits.ForCluster("the channel of a relayed subscription", x.early))
			}
		}
	}
}
