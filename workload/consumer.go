package workload

import (
	"errors"
	"fmt"
	"strconv"

	"pestle/history"
	"pestle/history/random"
)

// ConsumerConfig is one consumer's share of a plan.
type ConsumerConfig struct {
	ConsumerPlan
	Topic      string
	MsgTimeout int64 // lease of a delivery, ns; needed to forget
	Once       bool  // nothing is consumed twice, where the target can help it
}

// Consumer checks each message it is handed, records it and confirms it, or
// gives a drawn share of the first deliveries back. For each delivery the
// order is: state line, consume line, finish (or requeue) line, and only then
// the answer to the target. So a finish line says that the client was about to
// confirm: one that was cut off by a kill or a lost connection has a line and
// may not have arrived.
//
// Another drawn share it forgets: a forgot note stands in for the answer, and
// only the end of its lease can bring the message back. Since a forgotten one
// takes up a place of those in flight until then, it forgets none while the
// last one may still be leased, and none at all where InFlight is 1. What comes
// again it gives back or forgets again, as often as the plan says.
//
// At some it ends its connection: what it holds comes again at once.
//
// On some it works for a while before it confirms them, and on some for longer
// than their lease, which it extends in time; see work.go.
//
// A body that is no envelope, or whose checksum does not match, has no consume
// line but a malformed note, and is confirmed, so that it does not come again
// for ever.
type Consumer struct {
	cfg    ConsumerConfig
	resume Resume
	pen    pen
	done   bool

	forgetAgain int64 // when the last one forgotten is back for sure
	work
}

// NewConsumer returns a Consumer that expects EvStart. A config out of range
// is an error that names the field.
func NewConsumer(cfg ConsumerConfig, resume Resume) (*Consumer, error) {
	switch {
	case cfg.Name == "" || cfg.Topic == "" || cfg.Channel == "":
		return nil, fmt.Errorf("consumer %q of channel %q of topic %q: every name must be set", cfg.Name, cfg.Channel, cfg.Topic)
	case cfg.RequeuePermille < 0 || cfg.RequeuePermille > 1000:
		return nil, fmt.Errorf("%s: requeue_permille is %d, want 0 to 1000", cfg.Name, cfg.RequeuePermille)
	case cfg.RequeueDelay < 0:
		return nil, fmt.Errorf("%s: requeue_delay is %d ns, want ≥ 0", cfg.Name, cfg.RequeueDelay)
	case cfg.ForgetPermille < 0 || cfg.ForgetPermille > 1000:
		return nil, fmt.Errorf("%s: forget_permille is %d, want 0 to 1000", cfg.Name, cfg.ForgetPermille)
	case min(int64(cfg.Again), cfg.HangUpPermille, cfg.WorkPermille, cfg.WorkMax, cfg.TouchPermille, cfg.LatePermille, cfg.ReadyEvery, cfg.BreakEvery, cfg.DeafEvery, cfg.Reconnect) < 0 || cfg.DeafEvery > 0 && cfg.DeafFor < 1 || cfg.BreakEvery > 0 && cfg.BreakFor < 1:
		return nil, fmt.Errorf("%s: again, hang_up, work, touches, ready_every, break_every, deaf_every and reconnect have to be ≥ 0, and a break or a pause in reading to last", cfg.Name)
	case cfg.ForgetPermille+cfg.TouchPermille+cfg.LatePermille > 0 && (cfg.InFlight < 1 || cfg.MsgTimeout < 4):
		return nil, fmt.Errorf("%s: in_flight is %d and msg_timeout %d ns; to forget, touch or be late, both must be there", cfg.Name, cfg.InFlight, cfg.MsgTimeout)
	}
	return &Consumer{cfg: cfg, resume: resume, work: newWork(cfg.ConsumerPlan, resume)}, nil
}

// Step takes one event at the time now, in nanoseconds of the history's
// clock, and appends what is to be done.
func (c *Consumer) Step(now int64, e Event, fx *Effects) {
	if c.done {
		return
	}
	switch e.Kind {
	case EvStart:
		c.pen.note(now, history.NoteStarted, history.Event{Try: c.resume.Incarnation}, fx)
		c.begin(now)
	case EvDelivery:
		c.deliver(now, e.Delivery, fx)
	case EvAssigned:
		c.pen.note(now, history.NoteAssigned, history.Event{Topic: c.cfg.Topic, Channel: c.cfg.Channel, Pos: e.Position, Try: e.Try}, fx)
	case EvCommitted:
		c.pen.note(now, history.NoteCommitted, history.Event{Topic: c.cfg.Topic, Channel: c.cfg.Channel, Pos: e.Position}, fx)
	case EvConnected:
		c.pen.note(now, history.NoteConnected, history.Event{Target: e.Target, Channel: c.cfg.Channel}, fx)
	case EvDisconnected:
		c.pen.note(now, history.NoteDisconnected, history.Event{Target: e.Target, Channel: c.cfg.Channel, Text: e.Text}, fx)
		if !e.Answerable {
			c.lost(e.Target)
		}
	case EvStop:
		c.done = true
		c.pen.note(now, history.NoteStopped, history.Event{}, fx)
		fx.add(Effect{Kind: FxDone})
		return
	}
	c.goOn(now, fx)
	c.pen.tick(now, fx)
}

// NextDeadline returns when the next EvTimer is due. Once the machine is done
// there is none.
func (c *Consumer) NextDeadline() (int64, bool) { return min(c.pen.deadline(), c.due()), !c.done }

func (c *Consumer) deliver(now int64, d Delivery, fx *Effects) {
	line := history.Event{Topic: c.cfg.Topic, Channel: c.cfg.Channel, Consumer: c.cfg.Name, Pos: d.Position, Target: d.Target}
	m, sum, err := Decode(c.cfg.Topic, "", d.Body)
	if m.ID != (ID{}) {
		line.ID = m.ID.String()
	}
	if err == nil && !validPosition(d.Position) {
		err = fmt.Errorf("the target's position %.40q cannot be written down", d.Position)
	}
	if err == nil && d.Damage != "" {
		err = errors.New(d.Damage)
	}
	seen := line
	seen.Attempts, seen.Size, seen.Held = d.Attempts, len(m.Payload), d.Held
	if d.Overrun {
		over := line
		over.Text = fmt.Sprintf("%d deliveries without an answer", d.Held)
		c.pen.note(now, history.NoteOverrun, over, fx)
	}
	if err != nil {
		seen.Size, seen.Text = len(d.Body), err.Error()
		c.pen.note(now, history.NoteMalformed, seen, fx)
		c.finish(now, line, d.Token, fx)
		return
	}
	fx.add(Effect{Kind: FxState, Line: ConsumerLine{ID: m.ID, Position: d.Position}.AppendTo(nil)})
	seen.Ev, seen.Sum = history.Consume, sum.String()
	c.pen.write(now, seen, fx)
	again := d.Attempts <= max(1, c.cfg.Again)
	switch {
	case again && c.drawn("requeue", line.ID, d.Attempts, c.cfg.RequeuePermille):
		delay := int64(0)
		if d.Attempts%2 == 1 { // every other time at once
			delay = c.cfg.RequeueDelay
		}
		c.giveBack(now, delay, line, d.Token, fx)
	case again && c.cfg.InFlight > 1 && now >= c.forgetAgain && c.drawn("forget", line.ID, d.Attempts, c.cfg.ForgetPermille):
		c.forget(now, line, d.Token, fx)
	case c.cfg.InFlight > 1 && now >= c.touchAgain && c.drawn("touch", line.ID, d.Attempts, c.cfg.TouchPermille):
		c.touchAgain = c.outlast(now, c.cfg.MsgTimeout, d.Attempts <= 1, line, d.Token)
	case c.cfg.InFlight > 1 && now >= c.touchAgain && c.drawn("late", line.ID, d.Attempts, c.cfg.LatePermille):
		c.touchAgain = c.overstay(now, c.cfg.MsgTimeout, line, d.Token)
	case c.drawn("hang up", line.ID, d.Attempts, c.cfg.HangUpPermille):
		c.pen.note(now, history.NoteHungUp, line, fx)
		fx.add(Effect{Kind: FxHangUp, Token: d.Token})
	case c.drawn("work", line.ID, d.Attempts, c.cfg.WorkPermille):
		c.keep(now, c.cfg.WorkMax, line, d.Token)
	default:
		c.finish(now, line, d.Token, fx)
	}
}

// drawn decides about one delivery. That of the first one of a message is keyed
// by its id alone.
func (c *Consumer) drawn(purpose, id string, attempts int, permille int64) bool {
	if permille == 0 {
		return false
	}
	if attempts > 1 {
		id += " " + strconv.Itoa(attempts)
	}
	return random.New(c.cfg.Seed, purpose, id).Permille(permille)
}

func (c *Consumer) giveBack(now, delay int64, line history.Event, token uint64, fx *Effects) {
	line.Ev, line.Defer = history.Requeue, delay/millisecond*millisecond
	c.pen.write(now, line, fx)
	fx.add(Effect{Kind: FxRequeue, Token: token, Delay: line.Defer})
}

func (c *Consumer) forget(now int64, line history.Event, token uint64, fx *Effects) {
	c.forgetAgain = now + 2*c.cfg.MsgTimeout // twice: what the target does when it runs out takes time
	c.pen.note(now, history.NoteForgot, line, fx)
	fx.add(Effect{Kind: FxForget, Token: token})
}

func (c *Consumer) finish(now int64, line history.Event, token uint64, fx *Effects) {
	line.Ev = history.Finish
	c.pen.write(now, line, fx)
	fx.add(Effect{Kind: FxFinish, Token: token})
}
