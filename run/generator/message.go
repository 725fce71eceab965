package generator

import (
	"bytes"
	"fmt"
	"strconv"

	"pestle/history/queue"
	"pestle/history/random"
)

// forever is the number of failures of a poison message.
const forever = 9999

// message is a published message. Its body encodes all fields, so the generator need not remember it.
type message struct {
	number   int // from 1
	size     int // bytes of padding in the body
	failures int // how many of its deliveries fail on each channel whose consumers fail messages
}

func (g *Generator) newMessage(size, failures int) message {
	g.messages++
	return message{g.messages, size, failures}
}

// body returns the body of a message. It has no line break, and its checksum and its padding depend
// on the number.
func (m message) body() []byte {
	sum := uint16(random.Mix(uint64(m.number)<<32 ^ uint64(m.size)<<16 ^ uint64(m.failures)))
	body := fmt.Appendf(make([]byte, 0, messageOverhead+m.size), "m%d %d %04x ", m.number, m.failures, sum)
	for i := range m.size {
		body = append(body, byte('a'+(m.number+i*i/7)%26))
	}
	return body
}

func bodiesOf(messages []message) (list [][]byte) {
	for _, m := range messages {
		list = append(list, m.body())
	}
	return list
}

// parseBody returns the message that has exactly this body, or else the zero value.
func parseBody(body []byte) (m message) {
	if parts := bytes.SplitN(bytes.TrimPrefix(body, []byte("m")), []byte(" "), 4); len(parts) == 4 {
		m.number, _ = strconv.Atoi(string(parts[0])) // the comparison below finds any error
		m.failures, _ = strconv.Atoi(string(parts[1]))
		m.size = len(parts[3])
	}
	if m.number < 1 || !bytes.Equal(body, m.body()) {
		return message{}
	}
	return m
}

// describe returns the record of a message that a broker has sent. The key is nil if there is none.
func describe(sent message, key *string, headers []queue.Header) queue.Message {
	m := queue.Message{Number: sent.number, Headers: queue.DigestOf(headers), Death: queue.DeathOf(headers)}
	if key != nil {
		m.Key = queue.KeyOf(*key)
	}
	return m
}
