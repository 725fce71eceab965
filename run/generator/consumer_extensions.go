package generator

import (
	"strconv"
	"strings"

	"pestle/broker/nsq"
	"pestle/history/queue"
)

// extensions says what a consumer uses beyond NSQ's protocol. Older releases have none of it, so it
// applies only to the connections that are opened at feature level 3.
type extensions struct {
	rejects, postpones int64 // shares of its requeues, in permille
	maxBytes           int64 // max_in_flight_bytes
	pulls              bool  // it pulls instead of sending RDY
	overHTTP           bool  // it pulls with /channel/pull
}

// HTTPClient is the client ID under which a broker lists the HTTP consumers of a channel.
const HTTPClient = "http"

const pullingSuffix = "-pulling"

// Pulls reports whether a client may pull, so that no RDY count limits what it holds.
func Pulls(client string) bool {
	return client == HTTPClient || Owns(client) && strings.HasSuffix(client, pullingSuffix)
}

func (t *topic) drawExtensions() (e extensions) {
	r := t.draws
	if r.Permille(550) {
		return e
	}
	e.rejects, e.postpones, e.pulls = drawShare(r, 700), drawShare(r, 700), r.Permille(550)
	if e.overHTTP = e.pulls && r.Permille(500); !e.overHTTP {
		e.maxBytes = pick[int64](r, 0, 0, 1, 60, 3000)
	}
	return e
}

// usableExtensions returns the extensions for the consumer's next connection. A broker's HTTP workers
// share its highest RDY count, so a channel has only one if that is low.
func (c *consumer) usableExtensions() extensions {
	if c.level < 3 || c.sampleRate > 0 {
		return extensions{}
	}
	e := c.extensions
	if e.overHTTP && c.channel.firstWorker == nil {
		c.channel.firstWorker = c
	}
	e.overHTTP = e.pulls && e.overHTTP && (c.MaxReady == MostReady || c.channel.firstWorker == c)
	return e
}

func (e extensions) capabilities() nsq.Capabilities {
	if e == (extensions{}) {
		return 0
	}
	return nsq.AllCapabilities &^ (nsq.CapCauses | nsq.CapOrigin | nsq.CapAuth | nsq.CapRetries)
}

// giveBack requeues, postpones or rejects a message.
func (c *consumer) giveBack(h held, delay int64) {
	switch s := h.on; {
	case s.rejects > 0 && c.draws.Permille(s.rejects):
		reason := pick(c.draws, "", "no customer № "+strconv.Itoa(h.number))
		h.send(queue.Answer{Verb: queue.Reject, Reason: reason}, queue.Answer{Verb: queue.Requeue, Delay: delay})
	case s.postpones > 0 && c.draws.Permille(s.postpones):
		h.answer(queue.Postpone, delay)
	default:
		h.answer(queue.Requeue, delay)
	}
}

// pullNext starts a pull, once a serial consumer has worked off the previous one.
func (c *consumer) pullNext(s *subscription) {
	if s.ending {
		return
	}
	if c.busy || c.world.Now() < c.hungUntil {
		s.after(100*millisecond, func() { c.pullNext(s) })
		return
	}
	count, wait := c.draws.Between(1, c.ready), pick[int64](c.draws, 0, 500, 1500, 2500)*millisecond
	if c.record(&queue.Pull{Conn: s.number, Count: int(count), Wait: wait}); s.overHTTP {
		c.pullOverHTTP(s, count, wait)
		return
	}
	if s.client.Pull(count, wait/millisecond); c.draws.Permille(100) {
		s.after(c.draws.Below(wait+1), s.cancelPull)
	}
	s.flush()
}

// cancelPull ends the current pull of a TCP connection, if there is one.
func (s *subscription) cancelPull() {
	s.record(&queue.Pull{Conn: s.number})
	s.client.Pull(0, 0)
	s.client.Ping()
	s.flush()
}

// pullEnded goes on after a pull. On an ordered channel, the consumer comes back with RDY.
func (c *consumer) pullEnded(s *subscription, messages int, cause nsq.Code) {
	if c.record(&queue.PullEnded{Conn: s.number, Count: messages, Code: string(cause)}); cause != "" {
		c.pulls = c.pulls && cause != nsq.CodeChannelOrdered
		s.close(false)
		return
	}
	s.after(pick[int64](c.draws, 1, 1, 1, 20, 20, 200, 1500)*millisecond, func() { c.pullNext(s) })
}
