// Package inject holds the fault injection code that is shared by runs with local processes
// and runs in Docker.
//
// A host chooses an Injector for each fault and passes it to its Dispatcher. The
// Dispatcher calls the Injector, samples the fault's effects while it is active, and sends
// the reports that driver.Host promises. A new kind of fault therefore needs only an
// Injector.
//
//	dispatcher := inject.NewDispatcher(ctx, time.Minute)
//	go dispatcher.Inject(inject.Network{Agents: agents}, fault, seed)
//	report := <-dispatcher.Actuations()
//
// Faults that are plain signals, such as kill and pause, do not pass through this package.
// The driver sends those signals itself.
package inject

import (
	"context"
	"errors"

	"pestle/faults"
	"pestle/run/driver"
)

// Injector injects, samples and heals one family of faults. Each method returns the effects
// that the fault has had so far. Calls for different faults may be concurrent, but calls for
// the same fault never are.
type Injector interface {
	// Inject starts the fault. Its random choices must derive from seed. The error wraps
	// os.ErrProcessDone if the fault's target had already exited.
	Inject(ctx context.Context, f faults.Fault, seed uint64) (Effect, error)

	// Sample observes the active fault. It may fail while the target is down; the sample is
	// then skipped.
	Sample(ctx context.Context, f faults.Fault) (Effect, error)

	// Heal ends the fault.
	Heal(ctx context.Context, f faults.Fault) (Effect, error)
}

// Effect describes what a fault has done so far.
type Effect struct {
	On       []driver.Link // processes and links on which the fault took effect
	Evidence string        // one line for the fault log, such as a packet count

	MetMessages bool // the fault has failed a call on a file that holds messages

	Received int64 // bytes that a network fault has met on their way to its target
}

// OnTarget returns f's target process as a value for Effect.On, or nil if tookEffect is false.
func OnTarget(f faults.Fault, tookEffect bool) []driver.Link {
	if !tookEffect {
		return nil
	}
	return []driver.Link{{Process: f.Target}}
}

// Lasts reports whether faults of kind k stay active until they are healed. The other kinds
// are instantaneous or end their target process.
func Lasts(k faults.Kind) bool {
	spec, _ := faults.Find(k)
	return spec.MaxFor > 0 && !spec.Ends
}

// OneShot provides the Sample and Heal methods of an Injector whose faults do not last.
type OneShot struct{}

var errOneShot = errors.New("this kind of fault has no duration, so it cannot be checked for an effect later or healed")

// Sample always fails.
func (OneShot) Sample(context.Context, faults.Fault) (Effect, error) { return Effect{}, errOneShot }

// Heal always fails.
func (OneShot) Heal(context.Context, faults.Fault) (Effect, error) { return Effect{}, errOneShot }
