package generator

import (
	"cmp"
	"slices"

	"pestle/history/queue"
)

// setting is a policy or a topic's retention limits: the body of the request that sets it, and
// what that means according to the manual. The zero value stands for no setting.
type setting[T any] struct {
	body  object
	value *T
}

// defaultPolicy returns the policy {} of a channel.
func (t *topic) defaultPolicy() *queue.Policy {
	return &queue.Policy{
		Retries: true, MaxAttempts: 5, Backoff: second, Multiplier: 2000, MaxBackoff: 30 * second, Jitter: 200,
		DeadLetterTopic: t.name + ".dead", MaxReportedAttempts: 5, MaxRetrying: 100_000, PauseWindow: 60 * second,
	}
}

// orderOnly returns the policy that leaves retries as they are in NSQ.
func orderOnly() setting[queue.Policy] {
	var body object
	body.add("ordered", true)
	return setting[queue.Policy]{body, &queue.Policy{Ordered: true}}
}

// retryPolicy returns a policy with a limit on attempts and the given delays.
func (t *topic) retryPolicy(attempts int, backoff, maxBackoff int64) setting[queue.Policy] {
	s := setting[queue.Policy]{value: t.defaultPolicy()}
	s.value.MaxAttempts, s.value.Backoff, s.value.MaxBackoff = attempts, backoff, maxBackoff
	s.body.add("max_attempts", attempts)
	s.body.add("backoff", formatDuration(backoff))
	s.body.add("max_backoff", formatDuration(maxBackoff))
	return s
}

// policyOf returns the setting that spells out a policy, without the keys that cannot apply.
func (t *topic) policyOf(p queue.Policy) (s setting[queue.Policy]) {
	if !p.Retries {
		if p.Ordered {
			return orderOnly()
		}
		return s
	}
	s = t.retryPolicy(p.MaxAttempts, p.Backoff, p.MaxBackoff)
	if p.DeadLetterTopic = cmp.Or(p.DeadLetterTopic, s.value.DeadLetterTopic); p.MaxAttempts == 0 {
		p.DeadLetterTopic, p.PauseAfterDead, p.PauseWindow = "", 0, s.value.PauseWindow
	} else {
		s.body.add("dead_letter_topic", p.DeadLetterTopic)
	}
	if p.PauseAfterDead > 0 {
		s.body.add("pause_after_dead", p.PauseAfterDead)
		s.body.add("pause_window", formatDuration(p.PauseWindow))
	}
	s.body.add("backoff_multiplier", thousandths(p.Multiplier))
	s.body.add("jitter", thousandths(p.Jitter))
	s.body.add("honor_requeue_delay", p.HonorRequeueDelay)
	s.body.add("max_reported_attempts", p.MaxReportedAttempts)
	s.body.add("max_retrying", p.MaxRetrying)
	s.body.add("ordered", p.Ordered)
	s.value = &p
	return s
}

// drawPolicy draws each key of a policy independently.
func (t *topic) drawPolicy() setting[queue.Policy] {
	r := t.draws
	if r.Permille(150) {
		return orderOnly()
	}
	var body object
	p := t.defaultPolicy()
	if r.Permille(850) {
		p.MaxAttempts = pick(r, 0, 1, 1, 2, 2, 3, 3, 4, 7)
		body.add("max_attempts", p.MaxAttempts)
	}
	hasBackoff := r.Permille(850)
	if hasBackoff {
		p.Backoff = min(drawDuration(r), drawDuration(r))
		body.add("backoff", formatDuration(p.Backoff))
	}
	if r.Permille(700) {
		if p.MaxBackoff = drawDuration(r); hasBackoff {
			p.MaxBackoff = max(p.MaxBackoff, p.Backoff)
		}
		p.Backoff = min(p.Backoff, p.MaxBackoff)
		body.add("max_backoff", formatDuration(p.MaxBackoff))
	}
	if r.Permille(500) {
		p.Multiplier = pick(r, 1000, 1500, 3000, 10_000)
		body.add("backoff_multiplier", thousandths(p.Multiplier))
	}
	if r.Permille(500) {
		p.Jitter = pick(r, 0, 0, 500, 1000)
		body.add("jitter", thousandths(p.Jitter))
	}
	if p.HonorRequeueDelay = r.Permille(300); p.HonorRequeueDelay {
		body.add("honor_requeue_delay", true)
	}
	if r.Permille(300) {
		p.MaxReportedAttempts = pick(r, 0, 1, 2, 3)
		body.add("max_reported_attempts", p.MaxReportedAttempts)
	}
	if r.Permille(200) {
		p.MaxRetrying = int(r.Between(1, 12))
		body.add("max_retrying", p.MaxRetrying)
	}
	t.drawDeaths(p, &body)
	if p.Ordered = r.Permille(250) && len(body) > 0; p.Ordered {
		body.add("ordered", true)
	}
	return setting[queue.Policy]{body, p}
}

// drawDeaths draws the keys of a policy that concern dead letters.
func (t *topic) drawDeaths(p *queue.Policy, body *object) {
	r := t.draws
	if p.MaxAttempts == 0 {
		p.DeadLetterTopic = ""
		return
	}
	if r.Permille(300) {
		if p.DeadLetterTopic = t.topicName("dead"); r.Permille(150) {
			p.DeadLetterTopic = pick(r, t.topics...).name // a topic that is in use, or one that closes a loop
		}
		if p.DeadLetterTopic == t.name {
			p.DeadLetterTopic += ".dead"
		}
		body.add("dead_letter_topic", p.DeadLetterTopic)
	}
	if r.Permille(150) {
		p.PauseAfterDead = int(r.Between(1, 8))
		body.add("pause_after_dead", p.PauseAfterDead)
		if r.Permille(700) {
			p.PauseWindow = drawDuration(r)
			body.add("pause_window", formatDuration(p.PauseWindow))
		}
	}
}

// drawRetention draws each limit of a topic independently.
func (t *topic) drawRetention() setting[queue.Retention] {
	r := t.draws
	var limits queue.Retention
	if r.Permille(500) {
		limits.MaxAge = pick(r, drawDuration(r), r.Between(3, 12)*second, hour)
	}
	if r.Permille(200) {
		limits.MaxBytes = r.Between(200, 8000)
	}
	limits.KeepUnfinished = (limits.MaxAge > 0 || limits.MaxBytes > 0) && r.Permille(600)
	if r.Permille(300) {
		limits.TTL = max(drawDuration(r), drawDuration(r))
	}
	if r.Permille(400) {
		limits.MaxLength, limits.DropOldest = int(r.Between(2, pick[int64](r, 8, 40))), r.Permille(500)
	}
	s := retentionOf(limits)
	if limits.MaxLength > 0 && !limits.DropOldest && r.Permille(500) {
		s.body.add("when_full", "refuse")
	}
	return s
}

// retentionOf returns the setting with the given limits.
func retentionOf(limits queue.Retention) (s setting[queue.Retention]) {
	add := func(given bool, name string, value any) {
		if given {
			s.body.add(name, value)
			s.value = &limits
		}
	}
	add(limits.MaxAge > 0, "max_age", formatDuration(limits.MaxAge))
	add(limits.MaxBytes > 0, "max_bytes", limits.MaxBytes)
	add(limits.KeepUnfinished || limits.MaxAge > 0 || limits.MaxBytes > 0, "keep_unfinished", limits.KeepUnfinished)
	add(limits.TTL > 0, "ttl", formatDuration(limits.TTL))
	add(limits.MaxLength > 0, "max_length", limits.MaxLength)
	add(limits.DropOldest, "when_full", "drop_oldest")
	return s
}

// settingCall returns the call that stores a setting, or removes it if it is the zero value.
func settingCall[T any](path string, r queue.Request, s setting[T]) *call {
	if s.value == nil {
		return newCall(remove, path, r)
	}
	return newCall(post, path, r).withBody(s.body)
}

func (t *topic) retentionCall() *call {
	return settingCall("/topic/retention", queue.Request{Op: queue.SetRetention, Topic: t.name, Retention: t.retention.value}, t.retention)
}

func (t *topic) policyCall(ch *channel) *call {
	t.expectDeadLetters(ch.policy.value)
	return settingCall("/channel/policy", queue.Request{Op: queue.SetPolicy, Topic: t.name, Channel: ch.name, Policy: ch.policy.value}, ch.policy)
}

// expectDeadLetters adds the dead-letter topic of a policy, which may be nil, to the generator's
// topics. Some of those of drawn topics get channels, limits and an operator of their own.
func (t *topic) expectDeadLetters(p *queue.Policy) {
	if p == nil || p.DeadLetterTopic == "" || slices.ContainsFunc(t.topics, func(x *topic) bool { return x.name == p.DeadLetterTopic }) {
		return
	}
	dead := t.addTopic(p.DeadLetterTopic)
	if t.drawn && t.kind != "" && dead.draws.Permille(200) {
		t.later(dead.draws.Below(10*second), func() {
			profile := dead.drawProfile()
			profile.producers, profile.channels = nil, profile.channels[:min(1, len(profile.channels))]
			profile.channels = append(profile.channels, dead.channels...) // a sequence may have added some
			dead.start(profile)
		})
	}
}
