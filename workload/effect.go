package workload

import (
	"pestle/history"
	"pestle/internal/runnote"
)

// EventKind is the type of an Event. It determines which fields are set.
type EventKind uint8

// The inputs of a Producer or Consumer. Each Send gets exactly one EvAck, EvFail or
// EvUnknown. After an EvUnknown, the broker's late response may still arrive as one more
// EvAck or EvFail.
const (
	EvStart        EventKind = iota + 1 // the process has started
	EvTimer                             // NextDeadline has passed
	EvAck                               // producer: the broker acknowledged a publish attempt
	EvFail                              // producer: a publish attempt was definitely rejected or never sent; Text says why
	EvUnknown                           // producer: a publish attempt may or may not have been stored; Text says why
	EvDelivery                          // consumer: a message arrived, in Delivery
	EvAssigned                          // consumer: a partition was assigned, starting at Position; the field Try holds the rebalance generation
	EvCommitted                         // consumer: the target committed Position, so all earlier messages of that partition are finished
	EvConnected                         // connected to the broker named Target
	EvDisconnected                      // the connection to the broker named Target was lost; Text says why
	EvSilence                           // producer: send no new messages before Event.Until, except one halfway through
	EvDrain                             // the run is ending: send no more regular messages; a producer then sends its end-of-run marker
	EvStop                              // stop gracefully
	EvConfirmed                         // consumer: the target confirmed the finish of Delivery as durable

	EvTransactionRead // producer: its transaction number Try read message ID at Position from the broker Target
	EvCommitting      // producer: its transaction number Try is about to commit message ID, which Target stored at Position

	EvCredit    // producer with OnRequest: start Count new messages, in place of any that were requested earlier
	EvMalformed // producer: send the valid Malformed with the number Count
	EvTwice     // producer: send one new message twice

	EvFinishPending // consumer: the target is slow to answer the finish of Delivery
	EvFinishTaken   // consumer: the target has answered that finish

	EvFirstCopy  // producer: send one new message, and act as if its response were late
	EvSecondCopy // producer: send those messages again, and then take their responses
	EvSkip       // producer: give up the next Count messages without sending them

	EvHold    // a consumer answers no further delivery before EvRelease, and a producer starts no message
	EvRelease // a consumer answers those deliveries, and a producer returns to its usual pace
	EvRush    // producer: start up to Count extra messages, each as soon as no send is under way

	EvRushLong // producer: start up to Count extra messages of LongSize as fast as it may
	EvFlood    // producer: start up to Count extra messages as fast as it may, and make some as large as the target accepts

	EvPostpone // producer: keep back the retries of the next few sends that get no answer
	EvResume   // producer: make those retries now
	EvProbe    // producer: have one message open at a time, until a later send is acknowledged
)

// Event is an input to a Producer or Consumer.
type Event struct {
	Kind     EventKind
	ID       ID
	Try      int
	Delivery Delivery
	Position string // offset or broker-assigned ID, for EvAssigned, EvCommitted and, if the broker reports it, EvAck
	Target   string
	Text     string
	Until    int64
	Count    int
	At       int64 // when an EvTransactionRead or EvCommitting happened, on the history's clock

	// MostLarge bounds the number of large messages in a producer's floods, with EvFlood. 0 means no bound.
	MostLarge int

	// Answerable is set on a disconnect event if the consumer should still finish or
	// requeue the deliveries from the lost connection.
	Answerable bool

	// Cause says why an EvFail or EvUnknown happened, as one of the Cause… constants of package
	// history. Text is only for people.
	Cause string

	// Duplicate is set on an EvAck if the broker had already stored the message.
	Duplicate bool
}

// Delivery is a message as received by a consumer's client.
type Delivery struct {
	Token    uint64 // chosen by the driver; identifies the delivery in effects such as FxFinish
	Target   string // name of the delivering broker, as in EvConnected; empty if unknown
	Position string // the message's offset or broker-assigned ID
	Attempts int    // the target's delivery count for this message, starting at 1
	Held     int    // lower bound on unanswered deliveries on this connection, including this one; 0 if not tracked
	Overrun  bool   // the unanswered deliveries provably exceed the client's RDY count
	Body     []byte // raw message; the consumer does not retain it
	Damage   string // a problem that the client found in the message's metadata; empty if none
	AskedAt  int64  // a time, on the history's clock, before the client sent the request that returned the message; 0 if unknown
}

// EffectKind is the type of an Effect. It determines which fields are set.
type EffectKind uint8

// The actions that a Producer or Consumer requests. The caller must perform them in order,
// completing each before it starts the next. If one fails, the process must exit without
// performing the rest.
const (
	FxState   EffectKind = iota + 1 // append Line to the state file
	FxHistory                       // append History to the history file
	FxSend                          // publish the messages in Sends atomically, with any Delay; report each outcome by Deadline
	FxMistake                       // send an invalid publish to Topic; Count selects which kind
	FxAside                         // publish a small, untracked message to Topic
	FxFinish                        // finish (acknowledge) the delivery identified by Token
	FxRequeue                       // requeue the delivery identified by Token, for redelivery after Delay
	FxTouch                         // reset the timeout of the delivery identified by Token (NSQ's TOUCH)
	FxForget                        // never answer the delivery identified by Token, so that it times out
	FxHangUp                        // close the delivery's connection without answering its messages, then reconnect
	FxReady                         // allow Count deliveries in flight from each broker (NSQ's RDY)
	FxPause                         // stop reading from the target until Deadline
	FxLeave                         // unsubscribe but keep reading the connection; resubscribe at Deadline
	FxDone                          // the producer or consumer has stopped
)

// Mistakes is the number of kinds of invalid publish that FxMistake can request: an invalid
// topic name, an invalid message, an invalid deferral, and a message one byte over the
// target's size limit.
const Mistakes = 4

// Effect is an action that a Producer or Consumer asks its driver to execute.
type Effect struct {
	Kind     EffectKind
	Line     []byte
	History  history.Event // for FxHistory; the history writer fills in Src and Seq
	Topic    string
	Sends    []Send // one element is a plain publish; several are a batch
	Deadline int64
	Token    uint64
	Delay    int64 // in ns, always a whole number of milliseconds
	Count    int
}

// Send is one attempt to publish one message.
type Send struct {
	ID   ID
	Try  int
	Body []byte
	Key  string // messages with one key must keep their order; "" if the message has none
}

// Effects collects the actions that a Producer or Consumer requests in one or more Step
// calls. The caller reuses it between calls.
type Effects struct{ List []Effect }

// Reset empties the list and keeps its memory.
func (fx *Effects) Reset() { fx.List = fx.List[:0] }

func (fx *Effects) add(e Effect) { fx.List = append(fx.List, e) }

// tickAfter is the longest time, in ns, that a client goes without writing a history line.
// An idle client writes heartbeat lines, because merging the histories waits for the
// slowest client.
const tickAfter = 200_000_000

// recorder emits a client's history events and tracks when its next idle heartbeat is due.
type recorder struct{ last int64 }

func (p *recorder) write(now int64, e history.Event, fx *Effects) {
	e.T = now
	p.last = now
	fx.add(Effect{Kind: FxHistory, History: e})
}

func (p *recorder) note(now int64, what string, e history.Event, fx *Effects) {
	e.Ev, e.What = history.Note, what
	p.write(now, e, fx)
}

func (p *recorder) record(now int64, n runnote.Note, fx *Effects) {
	p.write(now, runnote.Line[history.Event](n), fx)
}

func (p *recorder) tick(now int64, fx *Effects) {
	if now >= p.deadline() {
		p.note(now, history.NoteTick, history.Event{}, fx)
	}
}

func (p *recorder) deadline() int64 { return p.last + tickAfter }
