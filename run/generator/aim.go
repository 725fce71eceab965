package generator

import "slices"

// Many defects need a request inside a window of a few milliseconds, or leave a wrong state that only one
// kind of request reveals. With Config.Aims, the clients therefore act on what the brokers report: a
// request follows a point or a rare state at once, and a consumer holds an answer back until a point.

const (
	// aimPause is the least time between two aimed requests of a topic. Each widens what the model allows.
	aimPause = 600 * millisecond
	// eagerPasses is the number of passes after which a point gets half as many requests.
	eagerPasses = 4
)

// aim lists the requests that meet some points or guards of the broker, or depend on what they leave.
type aim struct {
	after    []string
	requests []action
}

// aims returns the table of aimed requests. To follow up a new point or guard, name it in a row.
func aims() []aim {
	repeat, look, rewind, seek := (*topic).publishAgain, (*topic).look, (*topic).rewind, (*topic).seek
	attempts, order, limits := amendPolicy(changeAttempts), amendPolicy(toggleOrder), (*topic).scaleRetention
	setting := oneOf(attempts, order, limits, (*topic).changeDeduplication, (*topic).pauseChannel, (*topic).pauseTopic)
	change := oneOf(seek, (*topic).grow, (*topic).redrive, (*topic).addChannel, (*topic).deleteMessage, (*topic).emptyChannel, (*topic).deleteChannel)
	return []aim{
		{ // The outcome of a request is in doubt.
			[]string{"snapshot-sent", "snapshot-received", "bodies-fetched", "lead-lost", "timeout-now", "vote-granted", "tail-truncated", "forwarded-again", "proposed-again"},
			[]action{setting, setting, repeat, (*topic).publishBurst, change},
		},
		{
			[]string{"learner-asked", "voter-asked", "removal-asked", "members-changed", "node-born"},
			[]action{setting, repeat, (*topic).publishBurst, change},
		},
		{ // A node has rebuilt its state.
			[]string{"snapshot-installed", "lead-gained", "recovery-rewrite", "body-moved", "repaired"},
			[]action{repeat, repeat, look, look, rewind, seek, setting, (*topic).redrive, (*topic).readLog},
		},
		{
			[]string{"lease-expired", "dead-letter-read", "dead-letter-proposed", "dead-letter-topic-missing", "move-repeated", "abandoned-twice"},
			[]action{attempts, attempts, order, (*topic).deleteFailed, rewind, (*topic).pauseChannel},
		},
		{
			[]string{"dead-letter-stored", "dead-letter-entry-outdated", "move-outdated", "dying-message-gone", "dying-message-revived", "finish-too-late", "too-many-deaths"},
			[]action{(*topic).redrive, (*topic).redrive, rewind, repeat, look, attempts},
		},
		{
			[]string{"redrive-scanned", "redrive-moved", "redrive-rewound", "redrive-held-up", "redrive-entry-outdated", "redrive-partition-gone"},
			[]action{(*topic).redrive, (*topic).cancelRedrive, (*topic).readRedrive, rewind, limits, (*topic).addChannel},
		},
		{
			[]string{"growth-proposed", "growth-stored", "growth-copied", "key-in-earlier-partition", "key-share-kept", "routing-after-absence"},
			[]action{repeat, repeat, repeat, setting, change},
		},
		{
			[]string{"seek-started", "seek-located", "seek-applied", "seek-overtaken", "seek-without-channel"},
			[]action{seek, limits, attempts, look, repeat, (*topic).cancelMessage},
		},
		{ // Messages are gone, or are retained apart from the others.
			[]string{"history-trimmed", "message-removed", "delayed-message-spared", "lifetime-on-disk"},
			[]action{rewind, rewind, (*topic).addChannel, (*topic).readLog, repeat, limits},
		},
		{
			[]string{"deletion-stored", "channel-closed", "stray-partition", "stray-channel"},
			[]action{repeat, setting, (*topic).addChannel, rewind},
		},
		{
			[]string{"owners-assigned", "owner-barred", "owner-missing", "consumer-lost", "pull-given-back"},
			[]action{order, oneConsumer((*consumer).leave), oneConsumer((*consumer).adjust), (*topic).grow, look},
		},
	}
}

// PassedAt tells the generator that a broker has just passed one of faults.Points, or that one of its
// guards has met a rare state. A World calls it besides Passed, or not at all.
func (g *Generator) PassedAt(broker, name string) {
	if !g.Aims || g.stopped {
		return
	}
	p := g.pointNamed(name)
	if p.aimedPasses == 0 {
		p.requests = requestsAfter(name)
	}
	p.aimedPasses++
	g.wake(&p.answers)
	if len(p.requests) == 0 {
		return
	}
	for _, t := range g.topics {
		if t.mayAim() && t.aimDraws.Permille(t.aimShare*eagerPasses/(eagerPasses+p.aimedPasses-1)) {
			t.aimAt(broker, pick(t.aimDraws, p.requests...))
		}
	}
}

func requestsAfter(name string) []action {
	for _, row := range aims() {
		if slices.Contains(row.after, name) {
			return row.requests
		}
	}
	return nil
}

// startAiming draws how much the clients of a drawn topic aim. It has a stream of its own, so that the
// topic is otherwise the same with and without Config.Aims.
func (t *topic) startAiming() {
	if t.Aims && t.drawn && len(t.publishers) > 0 && len(t.channels) > 0 {
		t.aimShare = pick[int64](t.aimDraws, 0, 150, 400)
		t.heldShare = pick[int64](t.aimDraws, 0, 40, 150)
	}
}

func (t *topic) mayAim() bool { return t.aimShare > 0 && t.level >= 3 && t.world.Now() >= t.aimsFrom }

// aimAt starts an action now or within a commit, often at the broker that has reported the point.
func (t *topic) aimAt(broker string, do action) {
	t.aimsFrom = t.world.Now() + aimPause
	if t.aimDraws.Permille(400) {
		broker = ""
	}
	t.later(pick(t.aimDraws, 0, 0, t.aimDraws.Below(5*millisecond)), func() {
		t.preferred = broker
		do(t, func() {})
		t.preferred = ""
	})
}

// concludeAtPoint answers a message when a broker passes a point, or else some time after the message's
// timeout, which ends at about the given time. The consumer goes on with other messages meanwhile.
func (c *consumer) concludeAtPoint(h held, timeout int64) {
	r := c.aimDraws
	wait, name := int64(0), pick(r, "seek-started", "seek-located", "seek-applied", "setting-stored", "message-removed", "history-trimmed",
		"growth-copied", "owners-assigned", "timeout-now", "lead-lost", "lead-gained", "snapshot-installed", "members-changed")
	if r.Permille(600) { // what the broker does with this message after the timeout
		wait, name = max(0, timeout-c.world.Now()-5*millisecond), pick(r, "lease-expired", "lease-expired", "dead-letter-read", "dead-letter-proposed", "requeue-due", "redelivery")
	}
	concluded := false
	conclude := func() {
		if !concluded && h.on.conn != 0 {
			concluded = true
			c.conclude(h)
		}
	}
	c.later(wait, func() { c.awaitPoint(&c.pointNamed(name).answers, conclude) })
	c.world.After(wait+longestAmbush, conclude) // a stopped generator waits for no point
}
