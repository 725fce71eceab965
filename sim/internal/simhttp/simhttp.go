// Package simhttp runs the broker's real HTTP handlers in the simulator. Each request is a
// coroutine, which is suspended while the handler waits for the broker's core. Only one
// coroutine runs at a time, and only when the simulator resumes it, so a run stays deterministic.
//
//	call := server.Begin(request)
//	for call.Asks() != nil {
//		call.Resume(replyOfTheCore(call.Asks()))
//	}
//	response := call.Response()
//
//det:ring0
package simhttp

import (
	"pestle/broker/core"
	"pestle/broker/nsq"
	"pestle/broker/step"
)

// Request is an HTTP request.
type Request struct {
	Method string
	Target string      // the path and the encoded query
	Header [][2]string // names and values
	Body   []byte
}

// Response is an HTTP response.
type Response struct {
	Status int
	Body   []byte
}

// Config describes one incarnation of a broker.
type Config struct {
	Limits nsq.Limits
	Core   *core.Core
	Now    func() step.Time
}

// Server is the HTTP API of one incarnation of a broker.
type Server interface {
	// Begin runs the handler of a request until it needs the core or has responded.
	Begin(Request) Call
	// Close abandons the requests in progress.
	Close()
}

// Call is a request in progress.
type Call interface {
	// Asks returns the request whose reply the handler is waiting for, or nil once it has responded.
	Asks() *step.Request
	// Resume passes that reply to the handler, and runs it until it needs the core again or has
	// responded.
	Resume(step.Reply)
	// Abandon is like Resume for a handler whose client has left, so that it stops waiting. It reports
	// whether the handler was still running.
	Abandon() bool
	// Response returns what the handler has written.
	Response() Response
}
