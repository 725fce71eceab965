package generator

import (
	"slices"

	"pestle/history/queue"
)

// A theme draws the settings and clients that a feature needs in order to do anything within seconds,
// and returns the sequences that lead to its rare states. It changes the profile's first channel and
// first producer, and leaves the rest as it was drawn.
type theme func(t *topic, p *profile) []action

func themes() []theme {
	return []theme{deaths, redrives, retries, crashes, workers, handOvers, replays, trims, lifetimes, lengths, keyWindows, recreations}
}

func (g *Generator) dealTheme() theme { return deal(g.draws, &g.undealt, themes()) }

// drawThemedProfile draws a profile with one or two themes. Little else goes wrong on such a topic,
// so that few outcomes are allowed.
func (t *topic) drawThemedProfile() profile {
	r := t.draws
	p := profile{
		drawn: true, themed: true, partitions: pick(r, 0, 1, 1, 2, 2, 3), applied: r.Permille(150), failures: []int{0, 0, 0, 1},
		operators: 1, pause: pick[int64](r, 1000, 2000) * millisecond, reactions: pick[int64](r, 0, 30, 100), abandons: pick[int64](r, 0, 0, 150),
		channels: []*channel{{name: "main"}}, producers: []producer{t.drawProducer(1)},
	}
	x := &p.producers[0]
	x.interval, x.bursts, x.size, x.delayed, x.expiring = 1200*millisecond, 0, min(x.size, pick[int64](r, 200, 2000)), x.delayed/2, x.expiring/4
	t.staff(&p, pick(r, 1, 1, 2), func(*behaviour) {})
	if r.Permille(300) {
		p.channels = append(p.channels, t.drawChannel())
	}
	if r.Permille(300) { // the theme meets a history that is trimmed all the time
		p.limit(func(l *queue.Retention) { l.MaxBytes, l.KeepUnfinished = r.Between(1500, 8000), true })
		x.size = 1000
	}
	var sequences []action
	if r.Permille(650) {
		sequences = t.dealTheme()(t, &p)
	}
	for _, do := range append(sequences, t.dealTheme()(t, &p)...) {
		p.operations = append(p.operations, operation{level: 2, do: inTurn(do, briefly, (*topic).look)})
	}
	for _, o := range operations() {
		if r.Permille(o.chance / 3) {
			p.operations = append(p.operations, o)
		}
	}
	return p
}

// staff gives the first channel at least the given number of consumers, and changes all that it has.
func (t *topic) staff(p *profile, least int, change func(*behaviour)) {
	r, ch := t.draws, p.channels[0]
	for len(ch.consumers) < least {
		b := healthy(pick[int64](r, 1, 2, 5, 20))
		b.msgTimeout, b.work, b.everyNode = second, pick[int64](r, 2, 40, 40, 250)*millisecond, r.Permille(150)
		b.requeues, b.requeueDelay, b.extensions = 10, pick(r, 0, drawDuration(r)/2), t.drawExtensions()
		b.pulls = b.pulls && r.Permille(500)
		b.spareLinks = pick(r, 0, 0, 0, 0, 0, 0, 0, 1, 2)
		ch.consumers = append(ch.consumers, b)
	}
	for i := range ch.consumers {
		change(&ch.consumers[i])
	}
}

// retryQuickly gives the first channel a policy with short delays, unless it has one, and changes it.
func (t *topic) retryQuickly(p *profile, change func(*queue.Policy)) {
	r, ch := t.draws, p.channels[0]
	x := ch.policy.value
	if x == nil || !x.Retries {
		x = t.defaultPolicy()
		x.Ordered, x.MaxAttempts, x.Backoff = ch.policy.value != nil, pick(r, 1, 2, 2, 3), r.Between(10, 300)*millisecond
		x.MaxBackoff, x.Jitter, x.MaxReportedAttempts = x.Backoff*r.Between(1, 4), pick(r, 0, 200), pick(r, 0, 2, 5, 5)
		if r.Permille(300) {
			x.DeadLetterTopic = t.topicName("dead")
		}
	}
	change(x)
	ch.policy, p.failures = t.policyOf(*x), []int{0, 0, 0, 1, max(0, x.MaxAttempts-1), x.MaxAttempts, x.MaxAttempts, 2*x.MaxAttempts + 1}
}

func (p *profile) limit(change func(*queue.Retention)) {
	var limits queue.Retention
	if p.retention.value != nil {
		limits = *p.retention.value
	}
	change(&limits)
	p.retention = retentionOf(limits)
}

// deaths disturbs the moves to a dead-letter topic.
func deaths(t *topic, p *profile) []action {
	r := t.draws
	t.retryQuickly(p, func(x *queue.Policy) {
		if x.MaxAttempts = pick(r, 1, 1, 2); r.Permille(400) {
			x.PauseAfterDead, x.PauseWindow = int(r.Between(2, 6)), pick(r, drawDuration(r), 60*second)
		}
	})
	t.staff(p, 1, func(b *behaviour) { b.rejects, b.ignores = drawShare(r, 500), pick[int64](r, 0, 3) })
	disturb := oneOf(amendPolicy(changeAttempts), amendPolicy(changeAttempts), (*topic).deleteFailed, (*topic).deleteFailed, (*topic).rewind, (*topic).emptyChannel)
	kill := inTurn((*topic).resumeChannel, (*topic).publishBurst)
	return []action{
		inTurn(kill, awhile, (*topic).publishBurst),
		inTurn((*topic).resumeChannel, atFailure(disturb), atFailure(disturb)),
		inTurn(onDeadLetters(oneOf((*topic).pauseTopic, (*topic).addChannel, (*topic).grow)), oneOf((*topic).grow, briefly), kill, oneOf(briefly, onDeadLetters((*topic).redrive))),
		inTurn(atFailure(onDeadLetters((*topic).dropTopic)), oneOf(disturb, atFailure(disturb), oneConsumer((*consumer).overrun))),
	}
}

// redrives returns dead letters while their topics change.
func redrives(t *topic, p *profile) []action {
	r := t.draws
	t.retryQuickly(p, func(x *queue.Policy) { x.MaxAttempts = pick(r, 1, 1, 2) })
	if r.Permille(300) {
		p.limit(func(l *queue.Retention) { l.MaxLength, l.DropOldest = int(r.Between(3, 8)), r.Permille(500) })
	}
	if r.Permille(400) { // another channel's dead letters are in the same topic
		p.channels = append(p.channels[:1], &channel{name: "twin", policy: t.policyOf(*p.channels[0].policy.value), consumers: slices.Clone(p.channels[0].consumers[:1])})
	}
	disturb := oneOf((*topic).cancelRedrive, (*topic).redrive, (*topic).pauseTopic, (*topic).pauseTopic, (*topic).grow, (*topic).publishBurst, (*topic).seek, onDeadLetters((*topic).emptyTopic))
	return []action{
		inTurn((*topic).publishBurst, briefly, oneOf((*topic).redrive, (*topic).redrive, (*topic).redriveChosen), awhile, (*topic).readRedrive),
		inTurn((*topic).publishBurst, briefly, oneOf(atOnce((*topic).redrive, disturb), interrupt((*topic).redrive, disturb, "redrive-stored", "redrive-stored", "redrive-scanned", "redrive-moved"))),
		inTurn(oneOf((*topic).stall, (*topic).stall, (*topic).pauseTopic, onDeadLetters((*topic).pauseTopic), (*topic).grow, (*topic).deleteTopic), (*topic).publishBurst, (*topic).redrive, briefly, (*topic).readRedrive),
	}
}

// retries lets messages fail several times, up to max_backoff and max_retrying.
func retries(t *topic, p *profile) []action {
	r := t.draws
	t.retryQuickly(p, func(x *queue.Policy) {
		x.MaxAttempts, x.Backoff, x.Multiplier = pick(r, 3, 4, 5), r.Between(150, 600)*millisecond, pick(r, 1500, 2000, 3000, 10_000)
		x.MaxBackoff, x.Jitter, x.HonorRequeueDelay = x.Backoff*r.Between(1, 5), pick(r, 0, 0, 500, 1000), r.Permille(500)
		x.MaxRetrying = pick(r, x.MaxRetrying, int(r.Between(1, 8)))
	})
	t.staff(p, 1, func(b *behaviour) {
		b.postpones, b.requeueDelay, b.ignores = drawShare(r, 500)/2, r.Between(100, 2000)*millisecond, pick[int64](r, 0, 3)
	})
	return []action{
		inTurn(oneConsumer((*consumer).overrun), (*topic).publishBurst, awhile, (*topic).publishBurst),
		inTurn(atFailure(inTurn(briefly, oneOf(amendPolicy(changeAttempts), amendPolicy(toggleOrder), (*topic).deleteFailed, (*topic).pauseChannel, (*topic).seek, (*topic).grow))), awhile),
	}
}

// crashes has consumers that prefetch messages, and disconnect at some of them.
func crashes(t *topic, p *profile) []action {
	r := t.draws
	t.retryQuickly(p, func(x *queue.Policy) { x.MaxAttempts = pick(r, 1, 2) })
	p.failures = []int{0, 0, 0, 0, 0, 0, 0, 1, 3, 5}
	t.staff(p, pick(r, 1, 2), func(b *behaviour) { b.crashes, b.serial, b.ready = 60, true, max(b.ready, 3) })
	return []action{
		inTurn((*topic).publishBurst, awhile),
		inTurn(interrupt((*topic).publishBurst, oneOf((*topic).deleteFailed, (*topic).rewind, oneConsumer((*consumer).leave)), "consumer-lost", "lease-expired"), awhile),
	}
}

// workers has slow consumers, which often pull, and extend or overrun their timeouts.
func workers(t *topic, p *profile) []action {
	r := t.draws
	if r.Permille(800) {
		t.retryQuickly(p, func(x *queue.Policy) { x.Backoff, x.MaxBackoff = 3*x.Backoff, 3*x.MaxBackoff })
	}
	p.failures = []int{0, 0, 0, 0, 1, 2}
	t.staff(p, pick(r, 1, 2), func(b *behaviour) {
		b.pulls, b.overHTTP, b.ready, b.ignores = r.Permille(750), r.Permille(600), pick[int64](r, 2, 4, 8), 10
		if b.work, b.touches = pick[int64](r, 40, 400, 1500)*millisecond, r.Permille(500); b.overHTTP {
			b.maxBytes = 0
		}
	})
	return []action{
		inTurn(oneConsumer((*consumer).overrun), (*topic).publishBurst, awhile, (*topic).publishBurst),
		inTurn((*topic).publishBurst, briefly, oneOf(oneConsumer((*consumer).leave), oneConsumer((*consumer).stopReading), (*topic).deleteMessage, (*topic).rewind, (*topic).pauseChannel), awhile),
	}
}

// handOvers moves the partitions of an ordered channel between its consumers.
func handOvers(t *topic, p *profile) []action {
	r := t.draws
	if ch := p.channels[0]; ch.policy.value == nil && r.Permille(500) {
		ch.policy = orderOnly()
	} else {
		t.retryQuickly(p, func(x *queue.Policy) { x.Ordered = true })
	}
	x := &p.producers[0]
	p.partitions, x.interval, x.keyed, x.keys = int(r.Between(2, 5)), 500*millisecond, 1000, 8
	t.staff(p, pick(r, 2, 2, 3), func(b *behaviour) { b.pulls = false })
	change := oneOf(oneConsumer((*consumer).leave), oneConsumer((*consumer).adjust), oneConsumer((*consumer).overrun))
	return []action{
		inTurn(change, (*topic).publishBurst, awhile, awhile),
		inTurn((*topic).publishBurst, interrupt(change, oneOf(change, (*topic).deleteFailed), "owners-assigned", "lease-expired"), awhile),
		inTurn((*topic).publishBurst, oneOf((*topic).grow, amendPolicy(toggleOrder), (*topic).seek, (*topic).deleteFailed), (*topic).publishBurst, awhile),
	}
}

// replays seeks while messages are in flight, delayed, private or already being replayed.
func replays(t *topic, p *profile) []action {
	r, x := t.draws, &p.producers[0]
	p.limit(func(l *queue.Retention) { l.MaxAge, l.KeepUnfinished = r.Between(3, 6)*second, r.Permille(700) })
	x.delayed, x.private = pick[int64](r, 0, 300, 300), pick[int64](r, 0, 200)
	return []action{
		inTurn((*topic).publishBurst, briefly, oneOf((*topic).seek, (*topic).seek, (*topic).addChannel), briefly),
		inTurn(oneOf((*topic).stall, (*topic).pauseChannel, (*topic).pauseTopic), (*topic).publishBurst, (*topic).rewind, briefly, (*topic).seek, briefly),
		inTurn(oneOf((*topic).deleteMessage, (*topic).cancelMessage, (*topic).emptyChannel, (*topic).emptyTopic), oneOf((*topic).rewind, (*topic).addChannel), briefly),
		atOnce((*topic).seek, oneOf((*topic).seek, (*topic).rewind)),
		interrupt((*topic).seek, oneOf((*topic).publishBurst, (*topic).deleteMessage, (*topic).grow, (*topic).deleteChannel), "seek-started", "seek-located"),
	}
}

// trims lets the history exceed its age or size, also while delayed messages are in it.
func trims(t *topic, p *profile) []action {
	r, x := t.draws, &p.producers[0]
	p.limit(func(l *queue.Retention) {
		if l.MaxAge, l.KeepUnfinished = r.Between(800, 3000)*millisecond, r.Permille(500); r.Permille(500) {
			l.MaxAge, l.MaxBytes, x.size = pick(r, 0, l.MaxAge), r.Between(1500, 6000), 1000
		}
	})
	x.delayed = pick[int64](r, 100, 400)
	return []action{
		inTurn(oneOf((*topic).stall, (*topic).stall, (*topic).pauseTopic), (*topic).publishBurst, awhile, (*topic).readLog),
		interrupt((*topic).publishBurst, oneOf((*topic).rewind, (*topic).addChannel, (*topic).scaleRetention), "history-trimmed", "deferral-due"),
		inTurn(oneOf((*topic).scaleRetention, (*topic).cancelMessage), awhile, (*topic).readLog, (*topic).rewind),
	}
}

// lifetimes lets messages wait for about their time to live.
func lifetimes(t *topic, p *profile) []action {
	r, x := t.draws, &p.producers[0]
	if x.expiring, x.delayed = pick[int64](r, 0, 400, 800), pick[int64](r, 100, 400); x.expiring < 800 {
		p.limit(func(l *queue.Retention) { l.TTL = r.Between(500, 2500) * millisecond })
	}
	if r.Permille(500) {
		p.limit(func(l *queue.Retention) { l.MaxAge, l.KeepUnfinished = 6*second, true })
	}
	return []action{
		inTurn(oneOf((*topic).stall, (*topic).pauseChannel, (*topic).pauseTopic, oneConsumer((*consumer).overrun)), (*topic).publishBurst, awhile),
		inTurn(oneOf((*topic).stall, (*topic).publishBurst), oneOf((*topic).rewind, (*topic).rewind, (*topic).scaleRetention, (*topic).cancelMessage), awhile),
		oneOf((*topic).stall, withoutChannels(inTurn((*topic).publishBurst, awhile))),
	}
}

// lengths fills a channel up to max_length, and makes room in each way.
func lengths(t *topic, p *profile) []action {
	r, x := t.draws, &p.producers[0]
	p.limit(func(l *queue.Retention) { l.MaxLength, l.DropOldest = int(r.Between(3, 9)), r.Permille(500) })
	p.partitions, x.expiring, x.private = min(p.partitions, 2), pick(r, x.expiring, 400), pick[int64](r, 0, 200)
	if r.Permille(500) { // a replay can exceed the limit
		p.limit(func(l *queue.Retention) { l.MaxAge, l.KeepUnfinished = 8*second, true })
	}
	fill := inTurn(oneOf((*topic).stall, (*topic).stall, (*topic).pauseChannel, (*topic).pauseTopic, oneConsumer((*consumer).overrun)), (*topic).publishBurst, (*topic).publishBurst)
	return []action{
		inTurn(fill, (*topic).publishAgain, awhile, (*topic).publishBurst),
		inTurn(fill, oneOf((*topic).deleteMessage, (*topic).emptyChannel, (*topic).scaleRetention, (*topic).seek), (*topic).publishBurst),
		inTurn((*topic).publishBurst, briefly, (*topic).stall, (*topic).rewind, (*topic).publishBurst, (*topic).publishBurst, awhile),
		oneOf(atOnce((*topic).publishBurst, (*topic).publishBurst), withoutChannels(inTurn((*topic).publishBurst, (*topic).publishBurst, awhile))),
	}
}

// keyWindows repeats idempotent publishes while their window ends or their topic grows.
func keyWindows(t *topic, p *profile) []action {
	x := &p.producers[0]
	p.partitions, x.idempotent, x.modern, x.placed = min(p.partitions, 2), 1000, true, x.placed/4
	if p.opening = (*topic).floodKeys; t.draws.Permille(600) {
		p.opening = (*topic).changeDeduplication
	}
	return []action{
		inTurn((*topic).publishBurst, (*topic).grow, (*topic).publishBurst, (*topic).grow, (*topic).publishAgain),
		inTurn(interrupt((*topic).grow, oneOf((*topic).publishAgain, (*topic).publishBurst, (*topic).grow, (*topic).pauseChannel, (*topic).addChannel), "growth-proposed", "growth-stored", "growth-copied"), (*topic).publishAgain),
		inTurn((*topic).publishBurst, oneOf((*topic).changeDeduplication, (*topic).emptyTopic, (*topic).deleteMessage, briefly), (*topic).publishAgain, awhile, (*topic).publishAgain),
	}
}

// recreations deletes, empties and pauses things while they are in use.
func recreations(t *topic, p *profile) []action {
	p.undeclared, p.producers[0].private = t.draws.Permille(500), pick[int64](t.draws, 0, 300)
	use := oneOf((*topic).publishBurst, (*topic).addChannel, (*topic).changePolicy, (*topic).seek, (*topic).grow)
	return []action{
		inTurn((*topic).publishBurst, interrupt(oneOf((*topic).deleteChannel, (*topic).deleteChannel, (*topic).deleteTopic), use, "deletion-stored", "channel-closed", "journal-write"), (*topic).publishAgain, awhile),
		inTurn(oneOf((*topic).pauseTopic, (*topic).pauseChannel), (*topic).publishBurst, oneOf((*topic).emptyTopic, (*topic).emptyChannel, (*topic).addChannel, (*topic).grow), (*topic).publishBurst),
		inTurn((*topic).publishBurst, oneOf((*topic).emptyChannel, (*topic).apply), use),
		withoutChannels(inTurn((*topic).publishBurst, oneOf((*topic).emptyTopic, (*topic).deleteMessage, (*topic).pauseTopic, (*topic).changeRetention), (*topic).publishBurst, briefly)),
	}
}
