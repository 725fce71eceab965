package driver

import (
	"context"
	"sync"
	"time"

	"pestle/history/stream"
)

// watchEvery is the interval at which a fault's effects are sampled. The harness's history
// lines are delayed by up to this long.
const watchEvery = 50 * time.Millisecond

// Watches tracks the active faults whose effects a host is sampling. The zero value is
// ready to use.
type Watches struct {
	mu   sync.Mutex
	stop map[int]chan chan struct{} // stops the sampling of each fault, by Ref
}

// Watch samples the effects of fault ref with look and reports them to tell, until End is
// called or ctx is done. A sample is skipped if look fails, which means that the process is
// down or about to be.
func (w *Watches) Watch(ctx context.Context, ref int, look func() ([]Link, error), tell func(Actuation)) {
	stop := make(chan chan struct{})
	w.mu.Lock()
	if w.stop == nil {
		w.stop = map[int]chan chan struct{}{}
	}
	w.stop[ref] = stop
	w.mu.Unlock()
	for {
		at := stream.Now()
		if on, err := look(); err == nil {
			tell(Actuation{Ref: ref, On: on, At: at})
		}
		select {
		case done := <-stop:
			close(done)
			return
		case <-ctx.Done():
			return
		case <-time.After(watchEvery):
		}
	}
}

// End stops the Watch of fault ref and waits for it to return.
func (w *Watches) End(ctx context.Context, ref int) {
	w.mu.Lock()
	stop := w.stop[ref]
	delete(w.stop, ref)
	w.mu.Unlock()
	if stop == nil {
		return
	}
	done := make(chan struct{})
	select {
	case stop <- done:
		<-done
	case <-ctx.Done():
	}
}
