package steps

import (
	"bytes"
	"encoding/base64"
	"slices"

	"pestle/faults/tracer"
)

// keptData is the number of bytes of a call that are kept once its ids have been found.
const keptData = 2048

// The range of the types of TLS records. Only the last type carries the service's data.
const firstTLSType, lastTLSType = 20, 23

// observer turns the events of one life into calls.
type observer struct {
	life     *life
	findIDs  func([]byte) []string
	namePeer func(address string) string
	secure   map[uint64]bool // whether a connection uses TLS, for those that were written to
}

func (o *observer) observe(e tracer.Event) *call {
	c := &call{Event: e, life: o.life, place: place{service: o.life.service, medium: e.Medium}}
	secure, used := o.secure[e.Conn]
	if e.Op == tracer.Write && e.Medium != tracer.File {
		secure = isTLS(e.Data) || secure && len(e.Data) == 0
		o.secure[e.Conn], c.opens = secure, !used && e.Medium == tracer.Outgoing
	}
	if secure || isTLS(e.Data) {
		c.Data, c.control = nil, isTLS(e.Data) && e.Data[0] != lastTLSType
	}
	if len(c.Data) > 0 {
		if c.ids = o.findIDs(c.Data); len(c.ids) == 0 {
			c.ids = o.findIDs(decodeBase64(c.Data))
		}
	}
	switch {
	case e.Medium == tracer.Outgoing:
		c.place.name = o.namePeer(e.Target)
		if e.Op == tracer.Write {
			c.failurePhrases = failurePhrases(c.Data)
		}
	case e.Medium == tracer.File && e.Op.Changes():
		inName := o.findIDs([]byte(e.Target))
		c.place.name, c.ids = filePattern(e.Target, inName), slices.Concat(c.ids, inName)
	}
	c.ids = slices.Compact(c.ids)
	if len(c.Data) > keptData {
		c.Data = bytes.Clone(c.Data[:keptData])
	}
	c.shape = shapeOf(c.Data, c.Size)
	return c
}

// isTLS reports whether data begins with the type and version of a TLS record.
func isTLS(data []byte) bool {
	return len(data) >= 5 && data[0] >= firstTLSType && data[0] <= lastTLSType && data[1] == 3 && data[2] >= 1 && data[2] <= 3
}

// decodeBase64 decodes all that looks like base64 in data, each part on a line of its own.
func decodeBase64(data []byte) (decoded []byte) {
	const shortest = 12
	for part := range bytes.FieldsFuncSeq(data, func(r rune) bool { return !isLetter(r) && !isDigit(r) && r != '+' && r != '/' }) {
		if len(part) >= shortest {
			decoded, _ = base64.RawStdEncoding.AppendDecode(decoded, part) // keeps what precedes an error
			decoded = append(decoded, '\n')
		}
	}
	return decoded
}
