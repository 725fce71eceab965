package client

import "pestle/broker/step"

// declinedTLSEvery is the least time, in ns, between two warnings about clients that asked
// for TLS in vain.
const declinedTLSEvery = 10_000 * step.Millisecond

// Upgraded records that a connection now has the TLS or compression that it negotiated.
func (c *connections) Upgraded(now step.Time, ev step.Event) {
	if cn := c.Conns[ev.Conn]; cn != nil && !cn.dead {
		cn.session.Upgraded(*ev.Transport)
		cn.heard = now.Mono
	}
}

// warnIfTLSDeclined logs that a client asked for TLS and did not get it. Most client
// libraries then continue in plain text without a word.
func (c *connections) warnIfTLSDeclined(now step.Time, cn *Conn, fx *step.Effects) {
	id := cn.session.Identity()
	if !id.DeclinedTLS {
		return
	}
	if c.declinedTLS++; c.declinedTLS > 1 && now.Mono < c.declinedTLSLogged+declinedTLSEvery {
		return
	}
	c.declinedTLSLogged = now.Mono
	advice := "start the broker with --tls-cert and --tls-key"
	if c.Config.Limits.TLS {
		advice = "the client must also set feature_negotiation"
	}
	fx.Warn("a client asked for TLS, but its connection stays in plain text",
		step.String("remote", cn.remote), step.Int("declined_total", c.declinedTLS), step.String("advice", advice))
}
