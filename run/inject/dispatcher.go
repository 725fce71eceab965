package inject

import (
	"context"
	"fmt"
	"sync"
	"time"

	"pestle/faults"
	"pestle/history/stream"
	"pestle/run/driver"
)

// sampleEvery is how often to check whether an active fault has taken effect. The harness
// delays writing its history events by up to this long.
const sampleEvery = 50 * time.Millisecond

// Dispatcher injects and heals the faults of one run through Injectors, and reports the
// results on a channel to the driver, which controls the run. It is safe for concurrent
// use.
type Dispatcher struct {
	ctx        context.Context
	timeout    time.Duration
	actuations chan driver.Actuation

	mu       sync.Mutex
	samplers map[int]sampler // one for each active fault, by fault number
}

// sampler controls the loop that samples one active fault.
type sampler struct {
	stop chan struct{} // closed to end the loop
	done chan struct{} // closed when the loop has ended
}

// NewDispatcher returns a Dispatcher that works until ctx is done. timeout limits each call
// of an Injector.
func NewDispatcher(ctx context.Context, timeout time.Duration) *Dispatcher {
	return &Dispatcher{
		ctx: ctx, timeout: timeout,
		actuations: make(chan driver.Actuation, faults.MaxFaults), samplers: map[int]sampler{},
	}
}

// Actuations returns the channel of reports on injected, sampled and healed faults. A
// driver.Host returns it from its own Actuations method.
func (d *Dispatcher) Actuations() <-chan driver.Actuation { return d.actuations }

// Inject injects f and reports the result. If the fault lasts, Inject then samples its
// effects, and returns only when Heal is called or the Dispatcher's context is done.
func (d *Dispatcher) Inject(by Injector, f faults.Fault, seed uint64) {
	result := d.call(f, driver.Imposed, func(ctx context.Context) (Effect, error) { return by.Inject(ctx, f, seed) })
	if result.Err != nil || !Lasts(f.Kind) {
		d.Report(result)
		return
	}
	// Register the sampler before reporting the injection, because the receiver may call
	// Heal at once.
	s := sampler{stop: make(chan struct{}), done: make(chan struct{})}
	defer close(s.done)
	d.mu.Lock()
	d.samplers[f.Ref] = s
	d.mu.Unlock()
	d.Report(result)
	for {
		d.sample(by, f)
		select {
		case <-s.stop:
			return
		case <-d.ctx.Done():
			return
		case <-time.After(sampleEvery):
		}
	}
}

// sample reports what the fault f has affected so far. It sends a report even if f has
// affected nothing, because the run's driver delays its history events until it knows.
func (d *Dispatcher) sample(by Injector, f faults.Fault) {
	ctx, cancel := context.WithTimeout(d.ctx, d.timeout)
	defer cancel()
	at := stream.Now()
	if effect, err := by.Sample(ctx, f); err == nil {
		d.Report(driver.Actuation{Ref: f.Ref, On: effect.On, MetMessages: effect.MetMessages, Received: effect.Received, At: at})
	}
}

// Heal stops sampling f, heals it and reports the result.
func (d *Dispatcher) Heal(by Injector, f faults.Fault) {
	d.mu.Lock()
	s, active := d.samplers[f.Ref]
	delete(d.samplers, f.Ref)
	d.mu.Unlock()
	if active {
		close(s.stop)
		<-s.done
	}
	d.Report(d.call(f, driver.Lifted, func(ctx context.Context) (Effect, error) { return by.Heal(ctx, f) }))
}

// call runs an Injector's Inject or Heal method and reports what the fault has affected. It
// returns a second report, which says that the fault was injected or healed; the caller
// must send that one.
func (d *Dispatcher) call(f faults.Fault, edge driver.Edge, method func(context.Context) (Effect, error)) driver.Actuation {
	ctx, cancel := context.WithTimeout(d.ctx, d.timeout)
	defer cancel()
	at := stream.Now()
	effect, err := method(ctx)
	if err != nil {
		err = fmt.Errorf("fault %d (%s of %s): %w", f.Ref, f.Kind, f.Target, err)
	}
	if len(effect.On) > 0 {
		d.Report(driver.Actuation{Ref: f.Ref, On: effect.On, MetMessages: effect.MetMessages, At: at})
	}
	return driver.Actuation{Ref: f.Ref, Edge: edge, Evidence: effect.Evidence, Err: err}
}

// Report sends a report to the driver, unless the Dispatcher's context is done. A host calls
// it for results that come from no Injector, such as effects found in an exited broker's log.
func (d *Dispatcher) Report(a driver.Actuation) {
	select {
	case d.actuations <- a:
	case <-d.ctx.Done():
	}
}
