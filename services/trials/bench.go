package trials

import (
	"pestle/history/random"
	"pestle/internal/appnote"
	"pestle/services"
	"pestle/services/internal/inputs"
)

// bench is what all trials of a run work with.
type bench struct {
	world  World
	plan   services.Plan
	inputs *inputs.Record
	steps  stepList

	announced announcement // the long wait in progress; zero if there is none

	fleet    *fleet
	traffic  *traffic
	tracer   *tracer
	recovery *recovery
}

func newBench(plan services.Plan, record *inputs.Record, w World) *bench {
	b := &bench{world: w, plan: plan, inputs: record}
	b.fleet = newFleet(b)
	b.traffic = &traffic{bench: b}
	b.tracer = newTracer(b)
	b.recovery = &recovery{bench: b}
	return b
}

// stream returns the random numbers for one purpose.
func (b *bench) stream(purpose string) *random.Stream {
	return random.New(b.plan.Seed, "trials", purpose)
}

func (b *bench) note(n appnote.Note) task {
	return do(func() { b.world.Note(n) })
}

func (b *bench) command(kind CommandKind, name string) task {
	return do(func() { b.world.Do(Command{Kind: kind, Name: name}) })
}
