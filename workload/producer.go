package workload

import (
	"fmt"
	"strings"

	"pestle/history"
	"pestle/history/random"
	"pestle/internal/runnote"
)

const millisecond = 1_000_000 // in ns; NSQ's deferrals have millisecond resolution

// ProducerConfig configures one producer: its part of the plan, plus settings of the whole
// run. Times are in nanoseconds.
type ProducerConfig struct {
	ProducerPlan
	Topic      string
	Channels   []string // the topic's channels; only passed on to the protocol client
	MsgTimeout int64    // message timeout; only passed on to the protocol client
	Tries      int      // maximum attempts per message, ≥ 1, or UntilRecovered; 1 gives at-most-once publishing
	Backoff    int64    // delay before the first retry, ≥ 1; doubles with each retry, up to a limit
	Recovery   int64    // with UntilRecovered, how long retries go on after EvDrain
	Timeout    int64    // time limit of one attempt, ≥ 1; after it the outcome is unknown
	Input      Input    // the form of the messages, if an application under test reads them
	Keys       int      // number of different keys of the messages that are no Input; 0 for none

	// Caller makes the producer act as a caller of an application. Its backoff stops growing at half
	// a second. Its last message is retried like any other, and once it has given up a message
	// during the drain it starts no more.
	Caller bool
}

// NoSentinel is the text of the history.NoteGaveUp with which a Caller ends its drain.
const NoSentinel = "no further input is sent"

// Resume is the state that a restarted client process recovers from its files.
type Resume struct {
	Incarnation int    // how many times the process has started, including this time
	Highest     uint64 // for a producer, the highest message number in its state file
}

// Producer is the state machine of a producer. It starts a numbered message every Interval,
// however the target is performing, unless Pending publishes are already unresolved. Starts
// missed for that reason are skipped, and those of a late timer are made up for. The history
// says how late each message was, and how many were skipped. A random fraction of the messages is sent, and
// retried, in batches. EvSilence suspends new messages for a while.
//
// An attempt that fails or has an unknown outcome is retried after a backoff, up to Tries
// attempts. A response that arrives after its attempt timed out is still recorded, and an
// ack ends the retries. Messages left unresolved by an earlier incarnation are not retried,
// and their outcome stays unknown.
//
// After EvDrain, the producer does three things in order:
//
//   - It starts no regular messages, and resolves the pending ones.
//   - It sends one message twice without waiting, so that the run shows how the target
//     handles a duplicate. This is skipped if Tries is 1 or Only is set.
//   - It sends sentinel messages until one is acked. The sentinel proves to the checker
//     that the drain has reached the end of the topic, so it is never deferred. Each
//     attempt uses a new id, so that no id exceeds Tries.
//
// After EvStop, the producer waits for the attempts in flight, gives up on the other
// messages, and stops.
type Producer struct {
	cfg      ProducerConfig
	number   int
	resume   Resume
	recorder recorder

	highest   uint64
	open      []*outgoing // unresolved messages, sorted by counter
	acked     Ranges      // numbers of the messages acked since the process started
	nextStart int64
	roomUntil int64 // the latest time at which the producer could have started a message
	heldUntil int64 // the latest time at which the harness kept it from its rate
	credit    int   // number of requested messages that have not been started
	silent    silence
	holding   bool // between EvHold and EvRelease
	extra     extra
	pace      pace
	malformed malformedSends
	phase     producerPhase
	pause     int64 // current backoff between attempts to send the end-of-run marker
	drainFrom int64 // time of the first EvDrain
	sentinel  int64 // earliest time to send the next sentinel message
}

type producerPhase uint8

const (
	producing   producerPhase = iota
	draining                  // waiting for the pending messages to be resolved
	duplicating               // waiting for the deliberately duplicated message to be resolved
	sealing                   // sending end-of-run marker messages until one is acked
	sealed                    // an end-of-run marker was acked; waiting for EvStop
	stopping                  // waiting for the attempts in flight before stopping
	stopped
)

// outgoing is a message that has been neither acked nor given up on.
type outgoing struct {
	id      ID
	try     int // number of the latest attempt
	sending bool
	sentAt  int64 // time of the latest attempt
	retryAt int64 // time of the next attempt; valid only if sending is false
	body    []byte
	sum     string
	size    int
	delay   int64  // delivery delay of a deferred message; 0 if not deferred
	batch   uint64 // number of the first message in this message's batch
	start   start  // how its first attempt related to the producer's rate

	probesLimit bool // it may exceed the target's size limit, and is not tried again
	postponed   bool // its retry waits for EvResume, and it does not count as pending meanwhile

	awaitsCopy bool    // it is to be sent again, whatever the response
	withheld   []Event // the responses that have come meanwhile
}

// NewProducer returns a Producer whose first event must be EvStart. If cfg is invalid, the
// error names the field.
func NewProducer(cfg ProducerConfig, resume Resume) (*Producer, error) {
	number, err := ProducerNumber(cfg.Name)
	if err != nil {
		return nil, err
	}
	for _, bound := range [...]struct {
		field       string
		value, most int64
	}{
		{"tries", int64(cfg.Tries), 1 << 20},
		{"backoff", cfg.Backoff, maxRetryPause},
		{"timeout", cfg.Timeout, 1 << 60},
		{"interval", cfg.Interval, 1 << 60},
		{"pending", int64(cfg.Pending), 1 << 20},
		{"max_size", int64(cfg.MaxSize), MaxPayload},
	} {
		if bound.value < 1 || bound.value > bound.most {
			return nil, fmt.Errorf("%s: %s is %d; it must be 1 to %d", cfg.Name, bound.field, bound.value, bound.most)
		}
	}
	switch {
	case cfg.MinSize < 0 || cfg.MinSize > cfg.MaxSize:
		return nil, fmt.Errorf("%s: min_size is %d; it must be 0 to max_size (%d)", cfg.Name, cfg.MinSize, cfg.MaxSize)
	case cfg.FillSize < 0 || cfg.FillSize > MaxPayload:
		return nil, fmt.Errorf("%s: fill_size is %d; it must be 0 to %d", cfg.Name, cfg.FillSize, MaxPayload)
	case cfg.DeferPermille < 0 || cfg.DeferPermille > 1000:
		return nil, fmt.Errorf("%s: defer_permille is %d; it must be 0 to 1000", cfg.Name, cfg.DeferPermille)
	case cfg.FarPermille < 0 || cfg.FarPermille > 1000:
		return nil, fmt.Errorf("%s: far_permille is %d; it must be 0 to 1000", cfg.Name, cfg.FarPermille)
	case cfg.MistakePermille < 0 || cfg.MistakePermille > 1000:
		return nil, fmt.Errorf("%s: mistake_permille is %d; it must be 0 to 1000", cfg.Name, cfg.MistakePermille)
	case cfg.BatchPermille < 0 || cfg.BatchPermille > 1000 || cfg.BatchPermille > 0 && cfg.BatchMax < 2:
		return nil, fmt.Errorf("%s: batch_permille is %d and batch_max is %d; batch_permille must be 0 to 1000, and batch_max at least 2", cfg.Name, cfg.BatchPermille, cfg.BatchMax)
	case cfg.DeferMin < 0 || cfg.DeferMin > cfg.DeferMax || cfg.DeferMin%millisecond != 0 || cfg.DeferMax%millisecond != 0:
		return nil, fmt.Errorf("%s: defer_min and defer_max are %d and %d ns; they must be whole milliseconds, with 0 ≤ defer_min ≤ defer_max", cfg.Name, cfg.DeferMin, cfg.DeferMax)
	}
	return &Producer{cfg: cfg, number: number, resume: resume, highest: resume.Highest}, nil
}

// Step handles one event and appends the actions to perform to fx. The current time is in
// nanoseconds, on the clock that the history uses.
func (p *Producer) Step(now int64, e Event, fx *Effects) {
	if p.phase == stopped {
		return
	}
	p.trackRoom(now)
	switch e.Kind {
	case EvStart:
		p.recorder.note(now, history.NoteStarted, history.Event{Try: p.resume.Incarnation}, fx)
		p.nextStart = now
		p.scheduleNext()
	case EvAck, EvFail, EvUnknown:
		p.handleOutcome(now, e, fx)
	case EvConnected:
		p.recorder.note(now, history.NoteConnected, history.Event{Target: e.Target}, fx)
	case EvDisconnected:
		p.recorder.note(now, history.NoteDisconnected, history.Event{Target: e.Target, Text: e.Text}, fx)
	case EvTransactionRead, EvCommitting:
		what := history.NoteTransactionRead
		if e.Kind == EvCommitting {
			what = history.NoteCommitting
		}
		p.recorder.record(now, runnote.TransactionStep{What: what, Transaction: e.Try, Message: e.ID.String(), Position: e.Position, Broker: e.Target, Ago: max(0, now-e.At)}, fx)
	case EvSilence:
		p.silent = silence{from: now, until: e.Until}
		p.nextStart = p.silent.adjustStart(p.nextStart, p.number == 1)
	case EvHold:
		p.holding = true
	case EvRelease:
		p.holding, p.extra.left = false, 0
	case EvRush, EvRushLong, EvFlood:
		p.extra.kind, p.extra.left, p.extra.mostLarge = e.Kind, e.Count, e.MostLarge
	case EvPostpone, EvResume, EvProbe:
		p.changePace(now, e.Kind)
	case EvCredit:
		p.credit = e.Count
	case EvMalformed:
		p.sendMalformed(now, Malformed(e.Count), fx)
	case EvTwice:
		p.sendTwice(now, fx)
	case EvFirstCopy:
		p.sendFirstCopy(now, fx)
	case EvSecondCopy:
		p.sendSecondCopies(now, fx)
	case EvSkip:
		p.skip(now, e.Count, fx)
	case EvDrain:
		p.sendSecondCopies(now, fx)
		p.resumeRetries(now)
		if p.phase == producing {
			p.phase, p.drainFrom = draining, now
		}
	case EvStop:
		p.sendSecondCopies(now, fx)
		if p.phase < stopping {
			p.phase = stopping
			p.giveUpWaiting(now, fx)
		}
	}
	p.advance(now, fx)
	if p.phase != stopped {
		p.recorder.tick(now, fx)
	}
}

// NextDeadline returns when the next EvTimer is due, or false once the producer has
// stopped.
func (p *Producer) NextDeadline() (int64, bool) {
	if p.phase == stopped {
		return 0, false
	}
	deadline := p.recorder.deadline()
	for _, m := range p.open {
		if !m.sending {
			deadline = min(deadline, m.retryAt)
		}
	}
	if p.mayStartOnSchedule() {
		deadline = min(deadline, p.nextStart)
	}
	if p.phase == sealing && len(p.open) == 0 {
		deadline = min(deadline, p.sentinel)
	}
	return deadline, true
}

// advance sends the retries and new messages that are due, and moves to the next phase when
// the current one is complete.
func (p *Producer) advance(now int64, fx *Effects) {
	for _, m := range p.open {
		if !m.sending && m.retryAt <= now {
			p.send(now, p.waitingWith(m), fx)
		}
	}
	for p.phase == producing && p.cfg.OnRequest && p.credit > 0 && p.nextStart != forever && p.pendingPublishes() < p.cfg.Pending {
		p.credit--
		p.startNext(now, start{}, fx)
		p.skipExcluded()
	}
	p.startDue(now, fx)
	p.startExtra(now, fx)
	if p.phase == draining && len(p.open) == 0 {
		if p.phase = duplicating; p.cfg.Tries > 1 && p.cfg.Only == nil {
			p.sendTwice(now, fx)
		}
	}
	if p.phase == duplicating && len(p.open) == 0 {
		p.phase, p.pause, p.sentinel = sealing, p.cfg.Backoff, now
	}
	if p.phase == sealing && len(p.open) == 0 && p.sentinel <= now {
		p.startNext(now, start{}, fx)
	}
	if p.phase == stopping && len(p.open) == 0 {
		p.phase = stopped
		p.recorder.note(now, history.NoteStopped, history.Event{}, fx)
		fx.add(Effect{Kind: FxDone})
	}
}

// startNext creates and sends the next message or batch.
func (p *Producer) startNext(now int64, how start, fx *Effects) {
	first := p.highest + 1
	last := first
	if p.phase == producing {
		last = p.cfg.lastOfBatch(first)
	}
	var batch []*outgoing
	for size := 0; p.highest < last; {
		id := ID{Producer: p.number, Counter: p.highest + 1}
		if p.phase == producing && p.cfg.Only != nil && !p.cfg.Only.Has(id.Counter) {
			p.highest++
			continue
		}
		message := p.cfg.message(id)
		body, sum := message.Encode()
		if p.cfg.Input.Template != "" {
			body = message.Payload
		}
		if size += 4 + len(body); len(batch) > 0 && size > p.cfg.largestBatch() {
			break
		}
		p.highest++
		batch = append(batch, &outgoing{id: id, body: body, sum: sum.String(), size: len(message.Payload), batch: first, start: how})
		how.missed = 0 // only the first message of a batch reports them
	}
	if p.phase == producing && first == last {
		batch[0].delay = p.cfg.deferral(batch[0].id, now)
	}
	p.open = append(p.open, batch...)
	p.send(now, batch, fx)
	if p.phase != producing || p.cfg.AsidePermille == 0 && p.cfg.MistakePermille == 0 {
		return
	}
	if s := random.New(p.cfg.Seed, "aside", batch[0].id.String()); s.Permille(p.cfg.AsidePermille) {
		fx.add(Effect{Kind: FxAside, Topic: [...]string{"a", p.cfg.Topic + "-2", strings.Repeat("z", longestName)}[s.Below(3)]})
	}
	if s := random.New(p.cfg.Seed, "mistake", batch[0].id.String()); s.Permille(p.cfg.MistakePermille) {
		kinds := int64(Mistakes)
		if p.cfg.Largest == 0 {
			kinds-- // skip the oversized publish, which is slow to send at NSQ's default size limit
		}
		p.recorder.note(now, history.NoteMistake, history.Event{}, fx)
		fx.add(Effect{Kind: FxMistake, Topic: p.cfg.Topic, Count: int(s.Below(kinds))})
	}
}

// pendingPublishes returns the number of unresolved publishes. A batch counts as one.
func (p *Producer) pendingPublishes() int {
	n := 0
	for i, m := range p.open {
		beginsPublish := i == 0 || m.batch != p.open[i-1].batch
		if beginsPublish && !m.postponed {
			n++
		}
	}
	return n
}

// waitingWith returns the messages in m's batch that are waiting to be retried.
func (p *Producer) waitingWith(m *outgoing) []*outgoing {
	var batch []*outgoing
	for _, o := range p.open {
		if o.batch == m.batch && !o.sending {
			batch = append(batch, o)
		}
	}
	return batch
}

// send records and sends the next attempt of a message or batch.
func (p *Producer) send(now int64, batch []*outgoing, fx *Effects) {
	var sends []Send
	number := 0
	if len(batch) > 1 {
		number = int(batch[0].id.Counter)<<8 | (batch[0].try+1)&0xff // batch number, distinct for each request, even across restarts
	}
	for _, m := range batch {
		m.try++
		m.sending, m.sentAt, m.postponed = true, now, false
		fx.add(Effect{Kind: FxState, Line: ProducerLine{ID: m.id}.AppendTo(nil)})
		line := history.Event{Ev: history.Attempt, ID: m.id.String(), Try: m.try,
			Topic: p.cfg.Topic, Size: m.size, Sum: m.sum, Defer: m.delay, Batch: number}
		if m.try == 1 {
			m.start.describe(&line)
		}
		p.recorder.write(now, line, fx)
		sends = append(sends, Send{ID: m.id, Try: m.try, Body: m.body, Key: keyOf(m.id, max(p.cfg.Keys, p.cfg.Input.Keys))})
	}
	fx.add(Effect{Kind: FxSend, Topic: p.cfg.Topic, Sends: sends, Delay: batch[0].delay, Deadline: now + p.cfg.Timeout})
}

// handleOutcome records the outcome of an attempt, and then retries, completes or gives up
// on the message. The event may be a late response to an attempt that already timed out.
func (p *Producer) handleOutcome(now int64, e Event, fx *Effects) {
	if e.ID.Producer == 0 {
		p.noteMalformed(now, e, fx)
		return
	}
	m := p.find(e.ID)
	if m != nil && m.awaitsCopy {
		m.withheld = append(m.withheld, e)
		return
	}
	waits := m != nil && m.sending && m.try == e.Try
	if !waits && (e.Kind == EvUnknown || !p.wasSent(e, m)) {
		return
	}
	line := history.Event{ID: e.ID.String(), Try: e.Try, Topic: p.cfg.Topic, What: e.Cause, Text: e.Text}
	switch e.Kind {
	case EvAck:
		line.Ev, line.Text, line.Pos = history.Ack, "", e.Position
		if e.Duplicate {
			line.What = history.AckDuplicate
		}
		if !p.acked.Has(e.ID.Counter) {
			p.acked.Add(e.ID.Counter)
			fx.add(Effect{Kind: FxState, Line: ProducerLine{ID: e.ID, Ack: true}.AppendTo(nil)})
		}
	case EvFail:
		line.Ev = history.Fail
	default:
		line.Ev = history.Unknown
	}
	p.recorder.write(now, line, fx)
	if waits {
		m.sending = false
	}
	if waits && e.Kind == EvAck && m.sentAt > p.pace.probesFrom {
		p.pace.probesFrom = 0
	}
	switch {
	case p.acked.Has(e.ID.Counter):
		p.completeAcked(now, e.ID, m, fx)
	case !waits:
	case p.phase == sealing && !p.cfg.Caller:
		p.giveUp(now, m, fx)
		p.sentinel = now + p.pause
		p.pause = min(2*p.pause, maxSentinelPause)
	case m.probesLimit:
		p.lowerLimit(m)
		p.giveUp(now, m, fx)
	case p.phase == stopping || p.hasTriedEnough(now, m):
		p.giveUp(now, m, fx)
	default:
		p.scheduleRetry(now, m, e.Kind, fx)
	}
}

// wasSent reports whether the attempt that e refers to was sent since the process last
// started.
func (p *Producer) wasSent(e Event, m *outgoing) bool {
	return e.ID.Producer == p.number && e.ID.Counter > p.resume.Highest && e.ID.Counter <= p.highest &&
		(m == nil || e.Try <= m.try)
}

// completeAcked removes an acked message from the pending list. If a retry is still in
// flight, the message stays until that retry is answered.
func (p *Producer) completeAcked(now int64, id ID, m *outgoing, fx *Effects) {
	if m != nil && !m.sending {
		p.remove(m)
	}
	if p.phase == sealing && id.Counter == p.highest {
		p.phase = sealed
		p.recorder.note(now, history.NoteSentinel, history.Event{ID: id.String(), Topic: p.cfg.Topic}, fx)
	}
}

func (p *Producer) giveUp(now int64, m *outgoing, fx *Effects) {
	e := history.Event{ID: m.id.String(), Try: m.try, Topic: p.cfg.Topic}
	if p.cfg.Caller && p.phase > producing && p.phase < sealed {
		p.phase, e.Text = sealed, NoSentinel
	}
	p.recorder.note(now, history.NoteGaveUp, e, fx)
	p.remove(m)
}

// giveUpWaiting gives up on all messages that are waiting to be retried.
func (p *Producer) giveUpWaiting(now int64, fx *Effects) {
	for i := 0; i < len(p.open); {
		if m := p.open[i]; !m.sending {
			p.giveUp(now, m, fx)
			continue
		}
		i++
	}
}

func (p *Producer) find(id ID) *outgoing {
	for _, m := range p.open {
		if m.id == id {
			return m
		}
	}
	return nil
}

func (p *Producer) remove(m *outgoing) {
	for i := range p.open {
		if p.open[i] == m {
			p.open = append(p.open[:i], p.open[i+1:]...)
			return
		}
	}
}
