package steps

import (
	"bytes"
	"slices"
	"strings"

	"pestle/faults/tracer"
	"pestle/internal/failed"
)

// This file records how inputs reach a service, so that neither a queue with a name such as
// payment.failed nor a line of a log is taken for a dead letter.

// keptDeliveries limits the reads that are kept of one input.
const keptDeliveries = 4

type routes struct {
	names     map[string]bool      // see setaside.Trace.Routes
	delivered map[string][]string  // see setaside.Trace.Delivered
	requests  map[channel][]byte   // by connection, the latest write, if it has no input and no reply yet
	subjects  map[channel][]string // by connection, the inputs in the writes that have no reply yet
}

func newRoutes() *routes {
	return &routes{names: map[string]bool{}, delivered: map[string][]string{}, requests: map[channel][]byte{}, subjects: map[channel][]string{}}
}

// observe takes the next call. learning says that no fault has been injected yet.
func (r *routes) observe(c *call, learning bool) {
	if c.Medium != tracer.Outgoing {
		return
	}
	request := r.requests[c.connection()]
	delete(r.requests, c.connection())
	subjects := r.subjects[c.connection()]
	delete(r.subjects, c.connection())
	if c.Op == tracer.Write && len(subjects)+len(c.ids) > 0 {
		r.subjects[c.connection()] = append(subjects, c.ids...)
	}
	switch {
	case c.Op == tracer.Write && len(c.ids) == 0:
		r.requests[c.connection()] = c.Data
	case c.Op == tracer.Write && learning:
		r.addNames(c.Data)
	case c.Op == tracer.Read && len(c.ids) > 0:
		r.addNames(request)
		r.addDelivery(c, subjects)
	}
}

func (r *routes) addNames(data []byte) {
	separates := func(c rune) bool { return !isLetter(c) && !isDigit(c) && !strings.ContainsRune(".:_-{}/", c) }
	for name := range bytes.FieldsFuncSeq(data, separates) {
		if failed.IsPlace(string(name)) {
			r.names[string(name)] = true
		}
	}
}

// addDelivery keeps a read, but not for the inputs that the service has asked about: a reply is no copy.
func (r *routes) addDelivery(c *call, subjects []string) {
	data := string(c.Data)
	for _, id := range c.ids {
		if kept := r.delivered[id]; len(kept) < keptDeliveries && !slices.Contains(kept, data) && !slices.Contains(subjects, id) {
			r.delivered[id] = append(kept, data)
		}
	}
}
