package relay

import "pestle/broker/internal/codec"

// Describe passes the name of each record in an encoded segment to visit, for traces. A segment
// that only acknowledges has none. It assumes that the segment starts with a record.
func Describe(encoded []byte, visit func(name string)) {
	s, err := decodeSegment(encoded)
	if err != nil || s.kind == closed {
		visit("end of session")
		return
	}
	for d := (codec.Decoder{In: s.data}); len(d.In) > 0; {
		body := d.Take(uint64(d.Fixed32()))
		if d.Err != nil || len(body) == 0 {
			visit("relayed data")
			return
		}
		visit(verb(body[0]).describe())
	}
}

// Ping is the name that Describe gives to the record that keeps an idle session open.
const Ping = "ping"

func (v verb) describe() string {
	switch v {
	case verbPing:
		return Ping
	case verbSubscribe:
		return "relayed SUB"
	case verbCredit:
		return "credit"
	case verbMessage:
		return "relayed message"
	case verbFinish, verbFinishLate, verbFinished:
		return "relayed FIN"
	case verbRequeue, verbPostpone, verbReject:
		return "relayed requeue"
	}
	return "consumer state"
}
