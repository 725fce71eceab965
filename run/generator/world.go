package generator

import "pestle/history"

// World is the generator's access to the brokers, the clock and the history. It calls the
// generator, and every callback, on one goroutine. Times are in ns.
type World interface {
	Now() int64
	WallClock() int64 // returns the time since the Unix epoch
	After(delay int64, do func())
	Note(e history.Event)

	Brokers() []string // returns the brokers that are serving

	// Dial opens an NSQ connection. The world reports its events to Generator.Connected,
	// Generator.Received and Generator.Closed.
	Dial(broker string) Conn
	Send(c Conn, data []byte)
	// SetReading stops or resumes reading from a connection, so that the broker's output backs up.
	// The world may still report data that was on its way.
	SetReading(c Conn, reading bool)
	Close(c Conn)

	// Ask sends an HTTP request. The callback runs when the response arrives or the connection
	// fails, which may be never.
	Ask(broker string, r Request, answered func(Response))
}

// Conn identifies a connection. It is never 0.
type Conn uint64

// Request is an HTTP request.
type Request struct {
	Method string
	Target string      // the path and the encoded query
	Header [][2]string // names and values
	Body   []byte
	// AbandonAfter is the time after which the client closes its connection unless it has the response.
	// The world then reports NoResponse. 0 means never.
	AbandonAfter int64
}

// IsGet reports whether the request has the method GET.
func (r Request) IsGet() bool { return r.Method == get }

// Response is an HTTP response.
type Response struct {
	Status int // an HTTP status, NoResponse or NotSent
	Body   []byte
}

// The values of Response.Status for a request that got no response.
const (
	NoResponse = 0  // the request may have arrived
	NotSent    = -1 // no connection could be opened
)
