package systems

import "context"

// Locator is a System in whose data the harness can look for the inputs of an application. Job
// libraries keep their queues there under names of their own.
type Locator interface {
	// Locate returns the places of a node that hold inputs. idsIn returns the wanted inputs that a
	// value names. It removes nothing, and may leave out data beyond a limit of its own. With an error,
	// it returns what it has found in the places that it could read.
	Locate(ctx context.Context, n Node, idsIn func(value []byte) []string) ([]Location, error)
}

// Location is a place that holds an input. If neither Queued nor Failed is set, the place only has
// a record of the input.
type Location struct {
	Input  string
	Where  string // a noun phrase, such as `the list "jobs" of Redis`
	Queued bool   // the input waits for a worker, or one has claimed it
	Failed bool   // the place is a dead-letter queue or a list of failed jobs

	// These fields are set if Failed rests only on the place's name. The harness then checks that the
	// record is a copy of the input, and that the application takes no inputs from the place.
	Name    string
	Record  string // the message or value that names the input
	InQueue bool   // with another name, the place would count as Queued
}
