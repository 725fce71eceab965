// Package adapter turns a blocking client library into a workload.Client.
//
// It implements the logic that all such libraries need. Each send gets a result by its
// deadline, and at most one more if the library learns the outcome later. Each delivery
// gets a number (its token) that the workload quotes in its response. After a lost
// connection the client connects to the next broker, and shutdown is graceful. The package
// is independent of any system, and never retries a send that may have arrived.
//
//	func Open(config workload.ClientConfig, report func(workload.Event)) workload.Client {
//		if config.Channel == "" {
//			return adapter.NewProducer(report, publish)
//		}
//		return adapter.NewConsumer(config, report, read)
//	}
//
//	func publish(ctx context.Context, e workload.Effect) (positions []string, err error) {
//		…
//		return nil, adapter.Refused(err) // definitely not stored; other errors mean unknown
//	}
//
// Several goroutines call [Publish] and [Read], and respond to deliveries, at the same time. If a
// call's context ends before the response arrives, close the connection, so that the next call
// does not read that response. If the library does not reconnect by itself, use [Line].
//
// If the system confirms a consumer's acknowledgement as durable, call [Consumer.Confirm] and
// set AskedAt in each delivery, which enables the property confirmed-finish.
package adapter

import (
	"sync"

	"pestle/workload"
)

// Links reports connects and disconnects to the workload, once per change of state. It is
// safe for concurrent use.
type Links struct {
	report func(workload.Event)

	mu sync.Mutex
	up map[string]bool // whether the connection is up, by broker name
}

// NewLinks returns a Links in which every connection starts as down.
func NewLinks(report func(workload.Event)) *Links {
	return &Links{report: report, up: map[string]bool{}}
}

// Up records that the connection to a broker is up.
func (l *Links) Up(broker string) { l.set(broker, true, "") }

// Down records that the connection to a broker was lost, and the reason.
func (l *Links) Down(broker, reason string) { l.set(broker, false, reason) }

func (l *Links) set(broker string, up bool, reason string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.up[broker] == up {
		return
	}
	l.up[broker] = up
	kind := workload.EvDisconnected
	if up {
		kind = workload.EvConnected
	}
	l.report(workload.Event{Kind: kind, Target: broker, Text: reason})
}
