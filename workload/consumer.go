package workload

import (
	"errors"
	"fmt"
	"strconv"

	"pestle/history"
	"pestle/history/random"
	"pestle/internal/runnote"
)

// ConsumerConfig configures one consumer: its part of the plan, plus settings of the whole
// run.
type ConsumerConfig struct {
	ConsumerPlan
	Topic      string
	MsgTimeout int64 // in-flight timeout of a delivery, in ns; required if the plan lets deliveries time out or touches them
	Once       bool  // request at-most-once delivery, if the target supports it

	SkipsMalformed bool // finish a Malformed body without a record, because the run sends them on purpose
}

// Consumer is the state machine of a consumer. It verifies and records each message that it
// receives, and normally finishes it. For each delivery it writes the state line, the
// consume event and the finish (or requeue) event, and only then answers the target. A
// finish event therefore means that the client was about to finish the message: a kill or a
// lost connection may have kept the answer from arriving.
//
// The plan can make the consumer treat a random fraction of deliveries differently:
//
//   - Requeue: the consumer asks for a redelivery.
//   - Forget: the consumer records a "forgot" note and never answers, so the message
//     returns only when its lease expires. A forgotten delivery occupies an in-flight slot,
//     so the consumer forgets only one at a time, and none if InFlight is 1.
//   - Hang up: the consumer closes the connection, so all its unanswered messages are
//     redelivered at once.
//   - Hold: the consumer answers after a delay, which may exceed the lease, with or without
//     extending the lease in time. See work.go.
//
// ConsumerPlan.Again limits how often one message is requeued or forgotten.
//
// A body that is not a valid envelope, or has a wrong checksum, is recorded as a
// "malformed" note instead of a consume event. It is then finished, so that it is not
// redelivered forever.
type Consumer struct {
	cfg      ConsumerConfig
	resume   Resume
	recorder recorder
	done     bool

	forgetAgain int64  // earliest time to leave another delivery unanswered; the previous one has timed out by then
	forgetNext  string // with ForgetsTwice, the ID of the message that has been left unanswered once
	forgotTwice string // with ForgetsTwice, the ID of the message that has been left unanswered twice
	work
}

// NewConsumer returns a Consumer whose first event must be EvStart. If cfg is invalid, the
// error names the field.
func NewConsumer(cfg ConsumerConfig, resume Resume) (*Consumer, error) {
	switch {
	case cfg.Name == "" || cfg.Topic == "" || cfg.Channel == "":
		return nil, fmt.Errorf("consumer %q of channel %q of topic %q: none of these names may be empty", cfg.Name, cfg.Channel, cfg.Topic)
	case cfg.RequeuePermille < 0 || cfg.RequeuePermille > 1000:
		return nil, fmt.Errorf("%s: requeue_permille is %d; it must be 0 to 1000", cfg.Name, cfg.RequeuePermille)
	case cfg.RequeueDelay < 0:
		return nil, fmt.Errorf("%s: requeue_delay is %d ns; it must not be negative", cfg.Name, cfg.RequeueDelay)
	case cfg.ForgetPermille < 0 || cfg.ForgetPermille > 1000:
		return nil, fmt.Errorf("%s: forget_permille is %d; it must be 0 to 1000", cfg.Name, cfg.ForgetPermille)
	case min(int64(cfg.Again), cfg.HangUpPermille, cfg.WorkPermille, cfg.WorkMax, cfg.TouchPermille, cfg.LatePermille, cfg.ReadyEvery, cfg.BreakEvery, cfg.DeafEvery, cfg.Reconnect) < 0 || cfg.DeafEvery > 0 && cfg.DeafFor < 1 || cfg.BreakEvery > 0 && cfg.BreakFor < 1:
		return nil, fmt.Errorf("%s: again, hang_up_permille, work_permille, work_max, touch_permille, late_permille, ready_every, break_every, deaf_every and reconnect must not be negative; break_every requires break_for, and deaf_every requires deaf_for", cfg.Name)
	case cfg.ForgetPermille+cfg.TouchPermille+cfg.LatePermille > 0 && (cfg.InFlight < 1 || cfg.MsgTimeout < 4):
		return nil, fmt.Errorf("%s: in_flight is %d and msg_timeout is %d ns; both must be positive for a consumer that ignores deliveries, extends their timeout (TOUCH) or responds late", cfg.Name, cfg.InFlight, cfg.MsgTimeout)
	}
	return &Consumer{cfg: cfg, resume: resume, work: newWork(cfg.ConsumerPlan, resume)}, nil
}

// Step handles one event and appends the actions to perform to fx. The current time is in
// nanoseconds, on the clock that the history uses.
func (c *Consumer) Step(now int64, e Event, fx *Effects) {
	if c.done {
		return
	}
	switch e.Kind {
	case EvStart:
		c.recorder.note(now, history.NoteStarted, history.Event{Try: c.resume.Incarnation}, fx)
		c.begin(now)
	case EvDelivery:
		c.deliver(now, e.Delivery, fx)
	case EvAssigned:
		c.recorder.note(now, history.NoteAssigned, history.Event{Topic: c.cfg.Topic, Channel: c.cfg.Channel, Pos: e.Position, Try: e.Try}, fx)
	case EvCommitted:
		c.recorder.note(now, history.NoteCommitted, history.Event{Topic: c.cfg.Topic, Channel: c.cfg.Channel, Pos: e.Position}, fx)
	case EvConfirmed:
		if m, _, err := Decode(c.cfg.Topic, "", e.Delivery.Body); err == nil {
			c.recorder.note(now, history.NoteFinishConfirmed, history.Event{ID: m.ID.String(), Topic: c.cfg.Topic, Channel: c.cfg.Channel, Pos: e.Delivery.Position}, fx)
		}
	case EvFinishPending:
		c.noteSlowFinish(now, history.NoteFinishPending, e.Delivery, fx)
	case EvFinishTaken:
		c.noteSlowFinish(now, history.NoteFinishTaken, e.Delivery, fx)
	case EvConnected:
		c.recorder.note(now, history.NoteConnected, history.Event{Target: e.Target, Channel: c.cfg.Channel}, fx)
	case EvDisconnected:
		c.recorder.note(now, history.NoteDisconnected, history.Event{Target: e.Target, Channel: c.cfg.Channel, Text: e.Text}, fx)
		if !e.Answerable {
			c.dropHeld(e.Target)
		}
	case EvHold:
		c.holding = true
		c.recorder.note(now, history.NoteHolding, history.Event{Channel: c.cfg.Channel}, fx)
	case EvRelease:
		c.recorder.note(now, history.NoteAnswering, history.Event{Channel: c.cfg.Channel}, fx)
		c.release(now)
	case EvStop:
		c.done = true
		c.recorder.note(now, history.NoteStopped, history.Event{}, fx)
		fx.add(Effect{Kind: FxDone})
		return
	}
	c.runDue(now, fx)
	c.recorder.tick(now, fx)
}

// NextDeadline returns when the next EvTimer is due, or false once the consumer has
// stopped.
func (c *Consumer) NextDeadline() (int64, bool) { return min(c.recorder.deadline(), c.due()), !c.done }

func (c *Consumer) deliver(now int64, d Delivery, fx *Effects) {
	if c.cfg.SkipsMalformed && IsMalformed(d.Body) {
		fx.add(Effect{Kind: FxFinish, Token: d.Token})
		return
	}
	line := history.Event{Topic: c.cfg.Topic, Channel: c.cfg.Channel, Consumer: c.cfg.Name, Pos: d.Position, Target: d.Target}
	m, sum, err := Decode(c.cfg.Topic, "", d.Body)
	if m.ID != (ID{}) {
		line.ID = m.ID.String()
	}
	if err == nil && !validPosition(d.Position) {
		err = fmt.Errorf("the broker sent the offset %.40q, which cannot be stored in a state file", d.Position)
	}
	if err == nil && d.Damage != "" {
		err = errors.New(d.Damage)
	}
	seen := line
	seen.Attempts, seen.Size, seen.Held = d.Attempts, len(m.Payload), d.Held
	if d.AskedAt > 0 {
		runnote.SetSinceAsked(&seen, max(0, now-d.AskedAt))
	}
	if d.Overrun {
		over := line
		over.Text = fmt.Sprintf("%d deliveries without an answer", d.Held)
		c.recorder.note(now, history.NoteOverrun, over, fx)
	}
	if err != nil {
		seen.Size, seen.Text = len(d.Body), err.Error()
		c.recorder.note(now, history.NoteMalformed, seen, fx)
		c.finish(now, line, d.Token, fx)
		return
	}
	fx.add(Effect{Kind: FxState, Line: ConsumerLine{ID: m.ID, Position: d.Position}.AppendTo(nil)})
	seen.Ev, seen.Sum = history.Consume, sum.String()
	c.recorder.write(now, seen, fx)
	again := d.Attempts <= max(1, c.cfg.Again)
	if line.ID == c.forgotTwice { // It is back, so the next message can be forgotten at once.
		c.forgotTwice, c.forgetAgain, again = "", now, false
	}
	switch {
	case c.holding:
		requeue := again && c.chosen("requeue", line.ID, d.Attempts, c.cfg.RequeuePermille)
		c.held = append(c.held, heldDelivery{token: d.Token, line: line, until: forever, requeue: requeue})
	case line.ID == c.forgetNext:
		c.forgetNext, c.forgotTwice = "", line.ID
		c.forget(now, line, d.Token, fx)
	case again && c.chosen("requeue", line.ID, d.Attempts, c.cfg.RequeuePermille):
		delay := int64(0)
		if d.Attempts%2 == 1 { // even-numbered attempts are requeued without a delay
			delay = c.cfg.RequeueDelay
		}
		c.requeue(now, delay, line, d.Token, fx)
	case again && c.cfg.InFlight > 1 && now >= c.forgetAgain && c.chosen("forget", line.ID, d.Attempts, c.cfg.ForgetPermille):
		if c.cfg.ForgetsTwice {
			c.forgetNext = line.ID
		}
		c.forget(now, line, d.Token, fx)
	case c.cfg.InFlight > 1 && now >= c.touchAgain && c.chosen("touch", line.ID, d.Attempts, c.cfg.TouchPermille):
		c.touchAgain = c.holdWithTouches(now, c.cfg.MsgTimeout, d.Attempts <= 1, line, d.Token)
	case c.cfg.InFlight > 1 && now >= c.touchAgain && c.chosen("late", line.ID, d.Attempts, c.cfg.LatePermille):
		c.touchAgain = c.holdPastLease(now, c.cfg.MsgTimeout, line, d.Token)
	case c.chosen("hang up", line.ID, d.Attempts, c.cfg.HangUpPermille):
		c.recorder.note(now, history.NoteHungUp, line, fx)
		fx.add(Effect{Kind: FxHangUp, Token: d.Token})
	case c.chosen("work", line.ID, d.Attempts, c.cfg.WorkPermille):
		c.hold(now, c.cfg.WorkMax, line, d.Token)
	default:
		c.finish(now, line, d.Token, fx)
	}
}

// chosen decides whether to apply a behaviour, such as a requeue, to a delivery. The
// probability is in permille. The result depends only on the seed, the behaviour's name,
// the message ID and, for redeliveries, the attempt number.
func (c *Consumer) chosen(purpose, id string, attempts int, permille int64) bool {
	if permille == 0 {
		return false
	}
	if attempts > 1 {
		id += " " + strconv.Itoa(attempts)
	}
	return random.New(c.cfg.Seed, purpose, id).Permille(permille)
}

func (c *Consumer) requeue(now, delay int64, line history.Event, token uint64, fx *Effects) {
	line.Ev, line.Defer = history.Requeue, delay/millisecond*millisecond
	c.recorder.write(now, line, fx)
	fx.add(Effect{Kind: FxRequeue, Token: token, Delay: line.Defer})
}

func (c *Consumer) forget(now int64, line history.Event, token uint64, fx *Effects) {
	c.forgetAgain = now + 2*c.cfg.MsgTimeout // twice the timeout, since the broker needs time to handle the expiry
	c.recorder.note(now, history.NoteForgot, line, fx)
	fx.add(Effect{Kind: FxForget, Token: token})
}

func (c *Consumer) finish(now int64, line history.Event, token uint64, fx *Effects) {
	line.Ev = history.Finish
	c.recorder.write(now, line, fx)
	fx.add(Effect{Kind: FxFinish, Token: token})
}

func (c *Consumer) noteSlowFinish(now int64, what string, d Delivery, fx *Effects) {
	m, _, err := Decode(c.cfg.Topic, "", d.Body)
	if err == nil {
		c.recorder.note(now, what, history.Event{ID: m.ID.String(), Topic: c.cfg.Topic, Channel: c.cfg.Channel, Pos: d.Position, Attempts: d.Attempts}, fx)
	}
}
