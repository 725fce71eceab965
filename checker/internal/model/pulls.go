package model

import "pestle/history/queue"

const (
	// shortestPull is the wait to which the broker raises a shorter one.
	shortestPull = 100 * millisecond
	// longestLinger is how long a pull may go on after its first message. Over HTTP, the consumer
	// sees the message only then.
	longestLinger = 250 * millisecond
	// readyAfterPull is how long a consumer may still count as ready after its last pull.
	readyAfterPull = second
)

// pull is one request for messages.
type pull struct {
	*queue.Pull
	span                       // from its sending until its end was read, or never
	end       *queue.PullEnded // nil if the connection was closed first
	messages  int
	cancelled bool
}

// addPulls finds the connection's pulls. It is ready, without a limit on what it holds, during each.
func (c *connection) addPulls() {
	var open *pull
	for _, e := range c.events {
		switch r := e.record.(type) {
		case *queue.Pull:
			if r.Count > 0 {
				open = &pull{Pull: r, span: span{e.at, never}}
				c.pulls = append(c.pulls, open)
				c.addReady(e.at, never)
			} else if open != nil {
				open.cancelled = true
			}
		case *queue.Delivery:
			if open != nil {
				open.messages++
			} else if len(c.pulls) > 0 {
				c.channel.report(OverLimit, e.at, "connection %d to %s got a message at %s, after its pull had ended", c.Conn, c.channel, moment(e.at))
			}
		case *queue.PullEnded:
			if open != nil {
				open.to, open.end = e.at, r
				c.addReady(e.at, 0)
			}
			open = nil
		}
	}
}

// findHTTPEnding is findEnding for a consumer without a connection. The broker does not notice that
// it has left, so its last pull may still be served, and its messages time out. Each pull also
// creates the channel.
func (c *connection) findHTTPEnding() {
	ch := c.channel
	c.ending = span{c.closedAt, c.disturbances.after(c.closedAt, readyAfterPull+c.MsgTimeout+2*ch.wakeUp)}
	for _, p := range c.pulls {
		created := effect{p.span, p.end != nil && p.end.Code == ""}
		if !created.sure {
			created.to = ch.settledBy(ch.settledBy(min(p.to, c.closedAt)))
		}
		ch.addUse(created)
		if p.end == nil {
			c.ending.to = max(c.ending.to, c.disturbances.after(created.to, p.Wait+c.MsgTimeout))
			until := min(c.ending.to, ch.end)
			ch.blind = append(ch.blind, blindSpot{span{p.from, c.ending.to}, c.MsgTimeout, c.shortestTimeout(until), span{p.from, until}})
		}
	}
}

// checkPulls checks the number of messages of each pull, its length, and the cause of a refusal.
func (c *connection) checkPulls() {
	ch := c.channel
	for _, p := range c.pulls {
		wait, from := max(p.Wait, shortestPull), ch.knownFrom(p.from)
		switch until := min(p.to, c.closedAt, ch.end); {
		case p.messages > p.Count || p.end != nil && p.end.Count != p.messages:
			ch.report(OverLimit, until, "the pull of %d from %s at %s got %d messages, which is too many or not what its end says", p.Count, ch, moment(p.from), p.messages)
		case c.sentAfter(until) > c.disturbances.after(c.arrivesBy(p.from), wait+ch.patience):
			stalled := ch.report(Stalled, until, "the pull from %s at %s had not ended by %s, although its wait was %s", ch, moment(p.from), moment(until), length(wait))
			if p.end == nil { // the broker may have died without closing the connection
				stalled.Excuse = c.disturbances.during(min(p.from, c.lastHeard()), until)
			}
		case p.end == nil:
		case p.end.Code == "CHANNEL_ORDERED" && !ch.policy.may(from, p.to, isOrdered), p.end.Code == "FEATURE_LEVEL_TOO_LOW" && ch.levelAt(from).Least >= 3:
			ch.report(WronglyRefused, p.to, "the pull from %s at %s was refused with %s", ch, moment(p.from), p.end.Code).Excuse = c.disturbances.during(p.from, p.to) | ch.Withdrawn(c.Broker, p.from, p.to)
		case p.messages > 0 && ch.policy.must(from, p.to, isOrdered):
			ch.report(WronglyAccepted, p.to, "the pull at %s got messages from %s, which is ordered", moment(p.from), ch)
		case p.end.Code == "" && p.messages == 0 && !p.cancelled && p.to < ch.earliest(p.from, wait) && firstPossible(from, ch.deletions) > p.to:
			ch.report(WronglyRefused, p.to, "the pull from %s at %s ended without a message at %s, before its wait of %s was over", ch, moment(p.from), moment(p.to), length(wait)).
				Excuse = c.disturbances.during(p.from, p.to) | ch.Withdrawn(c.Broker, p.from, p.to)
		}
	}
}
