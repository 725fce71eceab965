package server

import (
	"net/http"
	"strings"

	"pestle/broker/nsq"
	"pestle/internal/tracecontext"
)

// traceOf returns the message headers for a request's trace context, with traceparent first. It
// returns nil if the request has no valid one.
func traceOf(h http.Header) []nsq.Header {
	parents := h["Traceparent"]
	if len(parents) != 1 {
		return nil
	}
	parent, state := tracecontext.Clean(parents[0], strings.Join(h["Tracestate"], ","))
	if parent == "" {
		return nil
	}
	trace := []nsq.Header{{Name: []byte(tracecontext.ParentHeader), Value: []byte(parent)}}
	if state != "" {
		trace = append(trace, nsq.Header{Name: []byte(tracecontext.StateHeader), Value: []byte(state)})
	}
	return trace
}
