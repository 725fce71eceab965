package workload

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
)

const (
	envelopeMagic   = "PSTL"
	envelopeVersion = 1
	envelopeFixed   = len(envelopeMagic) + 1 + 1 + sha256.Size + 4 // size of an encoded message without its id and payload
)

// MaxPayload is the largest payload in bytes that an envelope may carry.
const MaxPayload = 64 << 20

// Message is a message that a producer publishes.
type Message struct {
	ID      ID
	Topic   string
	Key     string // empty if the target does not support keys
	Payload []byte
}

// Sum is the SHA-256 checksum of a message's id, topic, key and payload.
type Sum [sha256.Size]byte

// String returns the checksum in lower-case hex, the format used in the history.
func (s Sum) String() string {
	var text [2 * sha256.Size]byte
	hex.Encode(text[:], s[:])
	return string(text[:])
}

// Sum returns m's checksum.
func (m Message) Sum() Sum {
	h := sha256.New()
	var length [4]byte
	for _, part := range [...][]byte{m.ID.appendTo(make([]byte, 0, usualIDSize)), []byte(m.Topic), []byte(m.Key), m.Payload} {
		binary.BigEndian.PutUint32(length[:], uint32(len(part)))
		h.Write(length[:])
		h.Write(part)
	}
	return Sum(h.Sum(make([]byte, 0, sha256.Size)))
}

// Encode returns the message body to publish (a header and the payload) and m's checksum.
// It panics if the payload is longer than MaxPayload, which cannot happen with a valid
// ProducerConfig.
func (m Message) Encode() ([]byte, Sum) {
	if len(m.Payload) > MaxPayload {
		panic(fmt.Sprintf("workload: payload of %d bytes is longer than %d", len(m.Payload), MaxPayload))
	}
	id, sum := m.ID.String(), m.Sum()
	body := make([]byte, 0, envelopeFixed+len(id)+len(m.Payload))
	body = append(body, envelopeMagic...)
	body = append(body, envelopeVersion, byte(len(id)))
	body = append(body, id...)
	body = append(body, sum[:]...)
	body = binary.BigEndian.AppendUint32(body, uint32(len(m.Payload)))
	return append(body, m.Payload...), sum
}

// Decode parses a message body that was received with the given topic and key. The returned
// payload aliases body. If the id is readable but the rest is damaged, Decode returns both
// an error and a message with that unverified id.
//
// The body of an Input has no envelope. Its payload is the whole body.
func Decode(topic, key string, body []byte) (Message, Sum, error) {
	m := Message{Topic: topic, Key: key}
	if isText(body) {
		if id, found := findAnyID(body); found {
			m.ID, m.Payload = id, body
			return m, m.Sum(), nil
		}
	}
	if len(body) < envelopeFixed || string(body[:4]) != envelopeMagic {
		return m, Sum{}, fmt.Errorf("the body (%d bytes) is not a Pestle message envelope", len(body))
	}
	if body[4] != envelopeVersion {
		return m, Sum{}, fmt.Errorf("unsupported envelope version %d (expected %d)", body[4], envelopeVersion)
	}
	n := int(body[5])
	if len(body) < envelopeFixed+n {
		return m, Sum{}, fmt.Errorf("envelope of %d bytes is too short for its id of %d bytes", len(body), n)
	}
	id, err := ParseID(string(body[6 : 6+n]))
	if err != nil {
		return m, Sum{}, fmt.Errorf("envelope: %w", err)
	}
	m.ID = id
	rest := body[6+n:]
	carried := Sum(rest[:sha256.Size])
	size := binary.BigEndian.Uint32(rest[sha256.Size:])
	m.Payload = rest[sha256.Size+4:]
	if uint64(size) != uint64(len(m.Payload)) {
		return m, Sum{}, fmt.Errorf("envelope of %s declares %d payload bytes but has %d", id, size, len(m.Payload))
	}
	sum := m.Sum()
	if sum != carried {
		return m, sum, fmt.Errorf("envelope of %s in topic %q has the computed checksum %s but the stored checksum %s", id, topic, sum, carried)
	}
	return m, sum, nil
}
