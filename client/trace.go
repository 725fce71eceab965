package client

import (
	"context"
	"slices"
	"strings"

	"pestle/broker/nsq"
	"pestle/internal/tracecontext"
)

// Trace is a W3C trace context: the values of the headers traceparent and tracestate.
type Trace struct{ Parent, State string }

type traceKey struct{}

// WithTrace returns a context whose publishes carry the trace, unless they have a traceparent
// header of their own. As the standard requires, an invalid Parent is ignored. So is an invalid
// State, and one of more than 512 characters loses whole entries.
func WithTrace(ctx context.Context, t Trace) context.Context {
	if t.Parent, t.State = tracecontext.Clean(t.Parent, t.State); t.Parent == "" {
		return ctx
	}
	return context.WithValue(ctx, traceKey{}, t)
}

// TraceOf returns the context's trace, or the zero Trace. The context of a Handler has the trace
// of its message.
func TraceOf(ctx context.Context) Trace {
	t, _ := ctx.Value(traceKey{}).(Trace)
	return t
}

// Trace returns the trace headers of the message.
func (d *Delivery) Trace() Trace {
	return Trace{findHeader(d.Headers, tracecontext.ParentHeader), findHeader(d.Headers, tracecontext.StateHeader)}
}

// findHeader looks up a name in any case. Of several spellings, it prefers lower case.
func findHeader(headers map[string]string, wanted string) (value string) {
	best := ""
	for name := range headers {
		if name > best && strings.EqualFold(name, wanted) {
			best, value = name, headers[name]
		}
	}
	return value
}

// appendHeaders adds the trace to a message's own headers, unless those have a trace or lack the room.
func (t Trace) appendHeaders(own []nsq.Header) []nsq.Header {
	has := func(name string) bool {
		return slices.ContainsFunc(own, func(h nsq.Header) bool { return strings.EqualFold(string(h.Name), name) })
	}
	if t.Parent == "" || has(tracecontext.ParentHeader) {
		return own
	}
	x := nsq.Extension{Headers: append(slices.Clip(own), header(tracecontext.ParentHeader, t.Parent))}
	if t.State != "" && !has(tracecontext.StateHeader) {
		x.Headers = append(x.Headers, header(tracecontext.StateHeader, t.State))
	}
	if code, _ := x.Check(); code != "" {
		return own
	}
	return x.Headers
}
