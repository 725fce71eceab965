package generator

import (
	"slices"

	"pestle/history/queue"
)

// This file has the actions that only sequences use. They set the scene for an operation.

// publishBurst publishes several messages at once.
func (t *topic) publishBurst(then func()) {
	p := pick(t.draws, t.publishers...)
	p.produce(t.draws.Between(3, 8), then)
}

// publishAgain repeats some recent publishes that have an idempotency key.
func (t *topic) publishAgain(then func()) {
	p := pick(t.draws, t.publishers...)
	chosen := slices.DeleteFunc(slices.Clone(p.recent), func(*publish) bool { return t.draws.Permille(600) })
	each(chosen, p.publish, then)
	p.flush()
}

// mainConsumers returns the consumers of the first channel.
func (t *topic) mainConsumers() []*consumer {
	return slices.DeleteFunc(slices.Clone(t.clients), func(c *consumer) bool { return c.channel != t.channels[0] })
}

// stall lets a backlog build up on the first channel for a few seconds.
func (t *topic) stall(then func()) {
	length, leave := t.draws.Between(800, 3500)*millisecond, t.draws.Permille(400)
	for _, c := range t.mainConsumers() {
		if leave || c.pulls {
			c.disconnect(length)
		}
		for _, s := range c.links {
			s.setReady(0)
			s.after(length, func() { s.setReady(c.ready) })
		}
	}
	t.later(20*millisecond, then)
}

// withoutChannels returns the action that deletes all channels, so that the topic itself holds the
// messages during another action. It then creates them again.
func withoutChannels(do action) action {
	remove := func(t *topic, then func()) {
		for _, c := range t.clients {
			c.disconnect(2500 * millisecond)
		}
		each(t.channels, func(ch *channel, done func()) { t.try(t.channelCall("delete", queue.DeleteChannel, ch.name), done) }, then)
	}
	return inTurn(remove, do, (*topic).look, (*topic).readLog, (*topic).setUp)
}

// floodKeys publishes more idempotency keys than a group remembers, if that takes few messages.
func (t *topic) floodKeys(then func()) {
	const mostFlooded, perBurst = 400, 16
	if t.SharedKeys == 0 || t.SharedKeys > mostFlooded {
		then()
		return
	}
	p := t.publishers[0]
	burst := func(_ *topic, then func()) { p.produceEach(perBurst, 1, false, then) }
	inTurn(slices.Repeat([]action{burst, (*topic).publishAgain}, t.SharedKeys/perBurst+1)...)(t, then)
}

// oneConsumer returns the action that does something to a consumer of the first channel.
func oneConsumer(do func(*consumer)) action {
	return func(t *topic, then func()) {
		if list := t.mainConsumers(); len(list) > 0 {
			do(pick(t.draws, list...))
		}
		then()
	}
}

// overrun makes the consumer answer what it gets now shortly after the timeout.
func (c *consumer) overrun() {
	c.hungUntil = c.world.Now() + c.msgTimeout + c.draws.Below(pick[int64](c.draws, 30, 400, 1500)*millisecond)
}

// amendPolicy returns the action that changes the first channel's policy for a while.
func amendPolicy(change func(t *topic, p *queue.Policy)) action {
	return func(t *topic, then func()) {
		ch := t.channels[0]
		var p queue.Policy
		if ch.policy.value != nil {
			p = *ch.policy.value
		}
		change(t, &p)
		t.try(t.policyCall(&channel{name: ch.name, policy: t.policyOf(p)}), func() {
			t.later(drawDuration(t.draws)/2, func() { t.insist(t.policyCall(ch), func() {}) })
			then()
		})
	}
}

func toggleOrder(_ *topic, p *queue.Policy) { p.Ordered = !p.Ordered }

func changeAttempts(t *topic, p *queue.Policy) {
	switch t.draws.Below(5) {
	case 0:
		p.Retries = false
	case 1:
		p.DeadLetterTopic = t.topicName("dead")
	default:
		p.MaxAttempts = pick(t.draws, 0, 1, p.MaxAttempts+1, p.MaxAttempts+2)
	}
}

// scaleRetention halves or doubles the topic's limits, or changes what they remove.
func (t *topic) scaleRetention(then func()) {
	var limits queue.Retention
	if t.retention.value != nil {
		limits = *t.retention.value
	}
	halves := pick[int64](t.draws, 1, 2, 4)
	scale := func(n, unit int64) int64 { return (n/unit*halves + 1) / 2 * unit }
	limits.MaxAge, limits.TTL = scale(limits.MaxAge, millisecond), scale(limits.TTL, millisecond)
	if limits.MaxBytes, limits.MaxLength = scale(limits.MaxBytes, 1), int(scale(int64(limits.MaxLength), 1)); halves == 2 {
		limits.DropOldest = limits.MaxLength > 0 && !limits.DropOldest
		limits.KeepUnfinished = limits.MaxAge+limits.MaxBytes > 0 && !limits.KeepUnfinished
	}
	if limits.MaxAge > 0 && t.draws.Permille(300) {
		limits.MaxBytes = t.draws.Between(200, 3000)
	}
	s := retentionOf(limits)
	t.try(settingCall("/topic/retention", queue.Request{Op: queue.SetRetention, Topic: t.name, Retention: s.value}, s), then)
}

// rewind moves the first channel back to the earliest message.
func (t *topic) rewind(then func()) { t.try(t.rewindCall(), then) }

// onDeadLetters returns the action that does something to the first channel's dead-letter topic.
func onDeadLetters(do action) action {
	return func(t *topic, then func()) {
		if i := slices.IndexFunc(t.topics, func(x *topic) bool { return x.name == t.channels[0].deadLetterTopic() }); i >= 0 {
			do(t.topics[i], then)
			return
		}
		then()
	}
}

// deleteFailed deletes the message that a consumer has failed last.
func (t *topic) deleteFailed(then func()) {
	if t.lastFailed == 0 {
		then()
		return
	}
	t.try(t.removalCall("delete", queue.DeleteMessage, t.lastFailed), then)
}

// look reads the counters or the messages of the topic, so that the checker sees what a sequence has done.
func (t *topic) look(then func()) {
	if t.draws.Permille(600) {
		t.try(t.statsCall(nil), then)
		return
	}
	t.try(t.peekCall(t.anyChannel().name, "", nil).with("limit", 20), then)
}
