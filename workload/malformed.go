package workload

import "pestle/history"

// Malformed is the body of an input that no service can handle. Such an input has no id, and the
// history has only a note about it.
type Malformed int

// The malformed bodies.
const (
	Empty   Malformed = iota
	Blank             // one space, for a broker that refuses an empty body
	Damaged           // cut off, and neither JSON nor UTF-8
)

// Valid reports whether m is one of the constants.
func (m Malformed) Valid() bool { return m >= Empty && m <= Damaged }

func (m Malformed) name() string { return [...]string{"empty", "blank", "damaged"}[m] }

func (m Malformed) body() string { return [...]string{"", " ", "{\"id\":\"\xff\xfe"}[m] }

// MalformedMarks returns byte strings, any of which shows that data carries the malformed input with the
// given number, counted from 1. They are its id and, for a damaged body, that body in its usual encodings.
func (in Input) MalformedMarks(body Malformed, number uint64) []string {
	marks := []string{in.Text(ID{Counter: number})}
	if body == Damaged {
		marks = append(marks, "\"\xff\xfe", "\"\ufffd\ufffd", `"\ufffd\ufffd`, `"\udcff\udcfe`)
	}
	return marks
}

// IsMalformed reports whether a body is that of a Malformed.
func IsMalformed(body []byte) bool {
	return string(body) == Empty.body() || string(body) == Blank.body() || string(body) == Damaged.body()
}

// malformedSends is a producer's record of its malformed inputs. Their ids have the producer 0, so
// they are valid in no form.
type malformedSends struct {
	count   uint64
	latest  Malformed
	waiting bool // the latest has no outcome yet
}

// sendMalformed sends a malformed input once.
func (p *Producer) sendMalformed(now int64, body Malformed, fx *Effects) {
	p.malformed = malformedSends{count: p.malformed.count + 1, latest: body, waiting: true}
	id := ID{Counter: p.malformed.count}
	send := Send{ID: id, Try: 1, Body: []byte(body.body()), Key: keyOf(id, p.cfg.Input.Keys)}
	fx.add(Effect{Kind: FxSend, Topic: p.cfg.Topic, Sends: []Send{send}, Deadline: now + p.cfg.Timeout})
}

// noteMalformed records the first outcome of the latest malformed input.
func (p *Producer) noteMalformed(now int64, e Event, fx *Effects) {
	if !p.malformed.waiting || e.ID.Counter != p.malformed.count {
		return
	}
	p.malformed.waiting = false
	outcome := history.Unknown
	switch e.Kind {
	case EvAck:
		outcome = history.Ack
	case EvFail:
		outcome = history.Fail
	}
	p.recorder.note(now, history.NoteAppMalformed, history.Event{Pos: p.malformed.latest.name(), Text: string(outcome)}, fx)
}
