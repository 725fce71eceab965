package client

import "pestle/broker/nsq"

// deliveredTTLHeader repeats the header nsq.TTLHeader in a delivery. It tells a publish that the TTL
// is that of another message, however the headers were copied. The Python client uses the same name.
const deliveredTTLHeader = "##delivered_ttl"

// sendsHeader reports whether a publish includes one of the message's headers.
func (m *Message) sendsHeader(name string) bool {
	if name != nsq.TTLHeader {
		return name != deliveredTTLHeader
	}
	delivered, isMarked := m.Headers[deliveredTTLHeader]
	isForwarded := isMarked && delivered == m.Headers[name]
	return m.TTL == 0 && !isForwarded
}
