package generator

import (
	"slices"
	"strings"

	"pestle/broker/nsq"
	"pestle/history/queue"
)

const (
	// mostChannels limits the channels of a topic.
	mostChannels = 4
	// mostPartitions limits the growth of a topic.
	mostPartitions = 8
	// offsetsPerPartition splits a message ID, whose low 44 bits are the offset.
	offsetsPerPartition = 1 << 44
)

// operation is something that an operator can do to a topic.
type operation struct {
	chance int64 // share of the drawn topics whose operators do it, in permille
	level  int   // the feature level that it needs
	do     action
}

// operations lists what operators do. To cover a new route, add a row.
func operations() []operation {
	return []operation{
		{500, 2, (*topic).seek},
		{400, 1, (*topic).addChannel},
		{250, 2, (*topic).changePolicy},
		{200, 2, (*topic).changeRetention},
		{600, 2, (*topic).redrive},
		{300, 3, (*topic).redriveChosen},
		{150, 2, (*topic).cancelRedrive},
		{400, 2, (*topic).cancelMessage},
		{250, 2, (*topic).deleteMessage},
		{250, 1, (*topic).pauseChannel},
		{200, 1, (*topic).pauseTopic},
		{150, 1, (*topic).resumeChannel},
		{120, 1, (*topic).emptyChannel},
		{80, 1, (*topic).emptyTopic},
		{100, 1, (*topic).deleteChannel},
		{50, 1, (*topic).deleteTopic},
		{120, 2, (*topic).apply},
		{150, 1, (*topic).sendInvalid},
		{250, 3, (*topic).grow},
		{200, 3, (*topic).changeDeduplication},
	}
}

// operateLater runs one operator.
func (t *topic) operateLater() {
	t.later(t.draws.Below(t.pause), func() { t.operate(t.operateLater) })
}

// operate does one of the topic's operations.
func (t *topic) operate(then func()) {
	if o := deal(t.draws, &t.undone, t.operations); t.dares(o.level) {
		o.do(t, then)
	} else {
		then()
	}
}

// try sends a request once.
func (t *topic) try(c *call, then func()) {
	t.send(t.mayAbandon(c, t.abandons), func(queue.Result) { then() })
}

// mayAbandon makes the client of a change leave within a few commits, with the given probability.
func (t *topic) mayAbandon(c *call, chance int64) *call {
	if c.Method != get && t.draws.Permille(chance) {
		c.AbandonAfter = t.draws.Between(millisecond, pick[int64](t.draws, 3, 10, 40)*millisecond)
	}
	return c
}

func (t *topic) seek(then func()) {
	t.try(t.withPosition(t.channelCall("seek", queue.Seek, t.anyChannel().name), "to"), then)
}

// replayOnce moves the first channel back to the earliest message, unless it has done so before.
func (t *topic) replayOnce(then func()) {
	if t.replayed || len(t.seen) < remembered {
		then()
		return
	}
	t.replayed = true
	t.insist(t.rewindCall(), then)
}

func (t *topic) rewindCall() *call {
	c := t.channelCall("seek", queue.Seek, t.channels[0].name).with("to", queue.AtEarliest)
	c.records[0].To.Kind = queue.AtEarliest
	return c
}

// withPosition adds a random position to a call, as the named parameter.
func (t *topic) withPosition(c *call, parameter string) *call {
	r, record := t.draws, &c.records[0]
	to := &record.To
	to.Kind = pick(r, queue.AtEarliest, queue.AtEarliest, queue.AtEarliest, queue.AtAge, queue.AtAge, queue.AtTime, queue.AtOffset, queue.AtMessage, queue.AtLatest)
	known := sighting{partition: -1}
	if len(t.seen) > 0 {
		known = pick(r, t.seen...)
	}
	if to.Kind == queue.AtTime && !t.TrueClocks || to.Kind == queue.AtMessage && len(t.seen) == 0 || to.Kind == queue.AtOffset && known.partition < 0 {
		to.Kind = queue.AtAge
	}
	switch to.Kind {
	case queue.AtAge:
		to.Back = drawDuration(r)
		c.with(parameter, "-"+formatDuration(to.Back))
	case queue.AtTime:
		at := t.world.WallClock() - pick(r, drawDuration(r), drawDuration(r), -second)
		if known.timestamp != 0 && r.Permille(700) {
			at = known.timestamp + r.Between(-1, 1)
		}
		to.Value, to.Back = uint64(at), t.world.WallClock()-at
		c.with(parameter, formatTime(at))
	case queue.AtOffset:
		to.Value, record.Partition = known.position%offsetsPerPartition, known.partition+1
		return c.with(parameter, to.Value).with("partition", known.partition)
	case queue.AtMessage:
		to.Value = known.position
		return c.with(parameter, nsq.ID(known.position))
	default:
		c.with(parameter, to.Kind)
	}
	if r.Permille(120) {
		record.Partition = t.anyPartition() + 1
		c.with("partition", record.Partition-1)
	}
	return c
}

// addChannel creates a channel, often at a position in the past. If the topic has enough
// channels, it repeats the creation of one, which must change nothing.
func (t *topic) addChannel(then func()) {
	ch, isNew := t.anyChannel(), len(t.channels) < mostChannels
	if isNew {
		ch = t.drawChannel()
	}
	calls := t.channelCalls(ch)
	if t.level >= 2 && t.draws.Permille(600) {
		t.withPosition(calls[0], "start")
	}
	if !isNew {
		t.try(calls[0], then)
		return
	}
	t.channels = append(t.channels, ch)
	t.try(calls[0], func() {
		t.later(0, func() {
			t.insistOnAll(calls[1:], func() {
				t.startConsumers(ch)
				then()
			})
		})
	})
}

// addLateChannel gives the topic of a preset one more channel, with a healthy consumer.
func (t *topic) addLateChannel(then func()) {
	ch := &channel{name: "late", consumers: []behaviour{healthy(5)}}
	if t.channels[len(t.channels)-1].name == ch.name {
		then()
		return
	}
	t.channels = append(t.channels, ch)
	t.insistOnAll(t.channelCalls(ch), func() {
		t.startConsumers(ch)
		then()
	})
}

func (t *topic) changePolicy(then func()) {
	ch := t.anyChannel()
	t.redrawPolicy(ch)
	t.try(t.policyCall(ch), then)
}

func (t *topic) redrawPolicy(ch *channel) {
	if ch.policy = (setting[queue.Policy]{}); t.draws.Permille(800) {
		ch.policy = t.drawPolicy()
	}
}

func (t *topic) changeRetention(then func()) {
	t.retention = t.drawRetention()
	t.try(t.retentionCall(), then)
}

// apply changes some settings through /topic/apply, or only asks what would change.
func (t *topic) apply(then func()) {
	if t.draws.Permille(200) {
		c := t.applyCall(0, t.draws.Permille(500)).with("dry_run", true)
		c.records = nil
		t.try(c, then)
		return
	}
	if t.draws.Permille(500) {
		t.retention = t.drawRetention()
	}
	if t.draws.Permille(500) {
		t.redrawPolicy(t.anyChannel())
	}
	t.try(t.applyCall(0, t.level == t.MaxLevel && t.draws.Permille(500)), then) // what is pruned depends on the level
}

// grow raises the number of partitions, directly or through /topic/apply.
func (t *topic) grow(then func()) {
	if t.level < 3 {
		then()
		return
	}
	count := min(max(1, t.partitions)+int(t.draws.Between(1, 2)), mostPartitions)
	record := queue.Request{Op: queue.GrowTopic, Topic: t.name, Partitions: count}
	c := newCall(post, "/topic/grow", record).with("partitions", count)
	if t.draws.Permille(200) {
		c = t.applyCall(count, false)
		c.records = slices.Insert(c.records, 1, record)
	}
	if t.draws.Permille(800) {
		c.with("reorder", true)
	}
	t.send(t.mayAbandon(c, t.abandons), func(r queue.Result) {
		if r.Outcome == queue.OK {
			t.partitions = max(t.partitions, count)
		}
		then()
	})
}

// changeDeduplication sets or removes the time for which idempotency keys are remembered.
func (t *topic) changeDeduplication(then func()) {
	if t.level < 3 {
		then()
		return
	}
	record := queue.Request{Op: queue.SetDeduplication, Topic: t.name}
	if t.draws.Permille(200) {
		t.try(newCall(remove, "/topic/deduplication", record), then)
		return
	}
	var body object
	record.Window, record.MaxKeys = pick(t.draws, drawDuration(t.draws), t.draws.Between(1, 5)*second, hour), 1_000_000
	if body.add("window", formatDuration(record.Window)); t.draws.Permille(500) {
		record.MaxKeys = int(t.draws.Between(1, 40))
		if t.draws.Permille(300) {
			record.MaxKeys = 1_000_000 // the most, so that growth must lower the share of each partition
		}
		body.add("max_keys", record.MaxKeys)
	}
	t.try(newCall(post, "/topic/deduplication", record).withBody(body), then)
}

// withDeadLetters returns a channel whose policy has a dead-letter topic, or any channel if there
// is none.
func (t *topic) withDeadLetters() *channel {
	list := slices.DeleteFunc(slices.Clone(t.channels), func(ch *channel) bool { return ch.deadLetterTopic() == "" })
	if len(list) == 0 {
		return t.anyChannel()
	}
	return pick(t.draws, list...)
}

func (ch *channel) deadLetterTopic() string {
	if ch.policy.value == nil {
		return ""
	}
	return ch.policy.value.DeadLetterTopic
}

func (t *topic) redrive(then func()) {
	r, ch := t.draws, t.withDeadLetters()
	c := t.channelCall("redrive", queue.Redrive, ch.name)
	record := &c.records[0]
	var body object
	switch record.Rate = pick(r, 1, 2, 10, 50, 1000); r.Below(5) {
	case 0:
		record.Rate = 100
	case 1:
		c.with("rate", record.Rate)
	case 2:
		if record.From = ch.deadLetterTopic(); record.From == "" || r.Permille(200) {
			record.From = pick(r, t.name+".dead", t.topicName("dead"))
		}
		if t.level >= 3 && r.Permille(400) {
			c.with("from", record.From).with("rate", record.Rate)
			break
		}
		body.add("from", record.From)
		fallthrough
	default:
		body.add("rate", record.Rate)
		c.withBody(body)
	}
	if !slices.Contains(t.redriven, ch.name) {
		t.redriven = append(t.redriven, ch.name)
	}
	t.try(c, then)
}

// redriveChosen peeks at a channel's dead letters, and redrives some of them.
func (t *topic) redriveChosen(then func()) {
	if t.level < 3 {
		then()
		return
	}
	ch := t.withDeadLetters()
	var ids []string
	t.try(t.peekCall(ch.name, queue.Dead, func(page listJSON) {
		for _, m := range page.Messages {
			if len(ids) == 0 || t.draws.Permille(500) {
				ids = append(ids, `"`+m.ID+`"`)
			}
		}
	}), func() {
		if len(ids) == 0 {
			then()
			return
		}
		c := t.channelCall("redrive", queue.Redrive, ch.name)
		c.records[0].Rate, c.records[0].Chosen = 100, true
		c.Body = []byte(`{"ids":[` + strings.Join(ids, ",") + `]}`)
		if !slices.Contains(t.redriven, ch.name) {
			t.redriven = append(t.redriven, ch.name)
		}
		t.try(c, then)
	})
}

func (t *topic) cancelRedriveCall(channel string) *call {
	return newCall(remove, "/channel/redrive", queue.Request{Op: queue.CancelRedrive, Topic: t.name, Channel: channel})
}

func (t *topic) cancelRedrive(then func()) {
	t.try(t.cancelRedriveCall(t.withDeadLetters().name), then)
}

func (t *topic) cancelMessage(then func()) { t.removeMessage("cancel", queue.CancelMessage, 900, then) }

func (t *topic) deleteMessage(then func()) { t.removeMessage("delete", queue.DeleteMessage, 400, then) }

// removeMessage names the latest delayed message with the given probability, and otherwise a
// recent one in any state.
func (t *topic) removeMessage(action string, op queue.Op, delayed int64, then func()) {
	var position uint64
	switch last := len(t.delayed) - 1; {
	case last >= 0 && t.draws.Permille(delayed):
		position, t.delayed = t.delayed[last], t.delayed[:last]
	case len(t.seen) > 0:
		position = t.seen[len(t.seen)-1-int(t.draws.Below(1+t.draws.Below(int64(len(t.seen)))))].position
	default:
		then()
		return
	}
	t.try(t.removalCall(action, op, position), then)
}

func (t *topic) removalCall(action string, op queue.Op, position uint64) *call {
	return newCall(post, "/message/"+action, queue.Request{Op: op, Topic: t.name, Pos: position}).with("id", nsq.ID(position))
}

// pauseFor sends a request that pauses, and after a while one that resumes. The operator goes on
// meanwhile, so that other operations meet the pause.
func (t *topic) pauseFor(pause, resume *call, then func()) {
	t.try(pause, func() {
		t.later(drawDuration(t.draws), func() { t.insist(resume, func() {}) })
		then()
	})
}

func (t *topic) pauseTopic(then func()) {
	t.pauseFor(t.topicCall("pause", queue.PauseTopic), t.topicCall("unpause", queue.ResumeTopic), then)
}

func (t *topic) pauseChannel(then func()) {
	name := t.anyChannel().name
	t.pauseFor(t.channelCall("pause", queue.PauseChannel, name), t.channelCall("unpause", queue.ResumeChannel, name), then)
}

// resumeChannel resumes a channel, which may have paused itself.
func (t *topic) resumeChannel(then func()) {
	t.try(t.channelCall("unpause", queue.ResumeChannel, t.withDeadLetters().name), then)
}

func (t *topic) emptyTopic(then func()) { t.try(t.topicCall("empty", queue.EmptyTopic), then) }

func (t *topic) emptyChannel(then func()) {
	t.try(t.channelCall("empty", queue.EmptyChannel, t.anyChannel().name), then)
}

// deleteChannel deletes a channel, and soon creates it again, unless a consumer is faster.
func (t *topic) deleteChannel(then func()) {
	ch := t.anyChannel()
	t.try(t.channelCall("delete", queue.DeleteChannel, ch.name), func() {
		t.later(drawDuration(t.draws)/10, func() { t.insistOnAll(t.channelCalls(ch), func() { t.rest(then) }) })
	})
}

func (t *topic) dropTopic(then func()) { t.try(t.topicCall("delete", queue.DeleteTopic), then) }

// deleteTopic deletes the topic, and soon sets it up again, unless a client is faster.
func (t *topic) deleteTopic(then func()) {
	t.dropTopic(func() {
		t.later(drawDuration(t.draws)/10, func() { t.setUp(func() { t.rest(then) }) })
	})
}

// rest keeps the operator idle after a deletion, around which few outcomes can be ruled out.
func (t *topic) rest(then func()) { t.later(t.pause, then) }

// sendInvalid sends a malformed request, which must change nothing.
func (t *topic) sendInvalid(then func()) {
	channel := t.anyChannel().name
	var body object
	var c *call
	switch t.draws.Below(6) {
	case 0:
		c = t.channelCall("seek", queue.Seek, channel).with("to", "yesterday")
	case 1:
		body.add(pick(t.draws, "max_attempts", "jitter", "max_retrying", "retries"), -1)
		c = t.channelCall("policy", queue.SetPolicy, channel).withBody(body)
	case 2:
		body.add(pick(t.draws, "keep_unfinished", "max_length", "when_full", "limit"), true)
		c = t.topicCall("retention", queue.SetRetention).withBody(body)
	case 3:
		c = t.channelCall("redrive", queue.Redrive, channel).with("rate", 0)
	case 4:
		c = t.topicCall("create", queue.CreateTopic).with("partitions", 0)
	default:
		c = newCall(post, "/message/delete", queue.Request{Op: queue.DeleteMessage, Topic: t.name}).with("id", "all")
	}
	c.records[0].Invalid = true
	t.try(c, then)
}
