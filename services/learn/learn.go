// Package learn follows an example of a piece of work through a running copy of a Compose project. It
// finds the services that handle the work, and the effect that the work leaves behind.
//
//	example, err := learn.ParseExample(texts, os.ReadFile)
//	path, err := learn.Follow(ctx, learn.Task{Example: example, Services: own, Stores: stores}, world)
//
// The effect is what appears only after the workers have been released or, without workers, after the
// caller's answer. The package reaches the copy only through a World.
//
// # What is taken for an effect
//
//   - init looks for an outgoing call, a row in PostgreSQL, MySQL, MariaDB or SQLite, a document in
//     MongoDB, a key in Redis, a mail or a message. It waits 45 s, reads 2,000 rows of a table and
//     only the top-level fields of a document, and ignores keys that expire within 12 hours. If it
//     cannot pause a separate worker, it waits only 15 s for a later effect.
//   - It leaves out outboxes, caches and a job library's own records if the work has another
//     effect.
//   - If the API refuses producer-1-1 as an id, init tries a UUID and an integer. {id:uuid} and
//     {id:integer} choose one.
//   - A status counts as done if the example ended in it, or if it is a refusal such as "failed".
package learn

import (
	"context"
	"net/http"
	"time"

	"pestle/internal/appnote"
	"pestle/services"
)

// Task is what Follow must know of a project.
type Task struct {
	Example  Example
	Services []string // the team's own services, which are traced
	Entries  []string // the services that the example names
	Stores   []Store
	Brokers  []string // the services of the broker that World can publish to and read from
	Queues   []string // all services that are brokers of some kind
	Program  string   // the path of Pestle's program in the containers
}

// World is a running copy of a project.
type World interface {
	Tracer
	http.RoundTripper

	// Exec runs a command in a service's container, and returns its output.
	Exec(ctx context.Context, service string, command []string) ([]byte, error)
	// ExecSender does the same in the further container in which an example's command runs.
	ExecSender(ctx context.Context, command []string) ([]byte, error)
	// Hold pauses or resumes some services.
	Hold(ctx context.Context, services []string, held bool) error
	// Publish sends a message to the example's topic.
	Publish(ctx context.Context, number uint64, body string) error
	// Subscribe begins to read a topic. The function returns the messages so far.
	Subscribe(ctx context.Context, name string) (services.Names, func() []string, error)
	// Calls returns the calls to outside hosts so far.
	Calls() []Call
	// Exits returns how often a service has exited by itself.
	Exits(service string) int
	// Failure returns the reason why the copy cannot work any longer, or nil.
	Failure() error
	// Now and Sleep are the clock.
	Now() time.Time
	Sleep(ctx context.Context, length time.Duration)
	// Progress tells the user what is happening.
	Progress(line string)
}

// Tracer reports what the team's services read and write.
type Tracer interface {
	BeginSample()
	EndSample(input string)
	Contacts() []appnote.Contact
	Steps() []appnote.Step
}

// Call is a request or a mail to an outside host.
type Call struct {
	Method, Host, Path string
	Text               string // all of it, decoded
}

// Path is the way that an input has taken.
type Path struct {
	IDForm   string // see workload.Input
	Topic    string // the topic to which the example was published, which the services may have named
	Handlers []Handler
	Idle     []string // the services that seemed to be workers, but have read no input
	Effect   Effect
	Further  []Effect // the effects that accompany it, and that a further input had too
	Others   []string // describes the effects that were seen, but are not to be checked
}

// Handler is a service that does a part of the work.
type Handler struct {
	Service string
	Entry   bool     // it answers the request
	Queue   string   // the service from which it gets the work, or ""
	Steps   []string // its kinds of writes
	Peers   []string // the services and outside hosts that it exchanges data with
}

// Effect says where the result of an input is. Exactly one of Command, Calls and Topic is set.
type Effect struct {
	Name    string // for a list of effects in a scenario
	What    string // a noun phrase
	Returns string // the field of the answer whose id the effect has, or "" if it has the input's
	Once    bool   // a repeat would do harm outside the project
	Single  bool   // its listing has each input once, however often the work is done
	Early   bool   // it was not seen to come after the caller's answer, so it may only record the request

	Service string // where Command runs
	Command []string
	Calls   string
	Topic   services.Names

	rank          int    // lower for an effect that says more about the work
	failed        bool   // it only shows that a job library has given the work up
	expires       bool   // it is a key with a time to live
	copiesMessage bool   // it is a new row with the text of a message
	peer          string // the store or the outside host that has it
	label         string // the name of its table, or the fixed start of its key
}

// The ranks of effects.
const (
	rankCall = iota
	rankRow
	rankKey
	rankNotification
	rankMessage
	rankBookkeeping
)
