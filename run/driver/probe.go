package driver

import (
	"context"
	"errors"

	"pestle/internal/wait"
	"pestle/run"
	"pestle/systems"
)

// errNotReady is the result of a check of a broker that is not ready.
var errNotReady = errors.New("the broker is not ready")

// probe notifies the state machine when a starting broker becomes ready. It gives up if the
// broker exits first.
func (l *runner) probe(n systems.Node) {
	ctx, cancel := context.WithCancel(l.ctx)
	l.probing[n.Name] = cancel
	go func() {
		if ready, apart := l.awaitReady(ctx, n); ready {
			l.post(func() {
				if ctx.Err() == nil {
					cancel()
					delete(l.probing, n.Name)
					l.enqueue(run.Event{Kind: run.Ready, Process: n.Name, Text: apart})
				}
			})
		}
	}()
}

// awaitReady polls a broker until it is ready or ctx is done. If the broker responds but
// has excluded itself from the cluster, the second result is the reason.
func (l *runner) awaitReady(ctx context.Context, n systems.Node) (ready bool, apart string) {
	err := wait.Ready(ctx, wait.Limits{Within: wait.Forever}, func(ctx context.Context) error {
		ready, apart = l.system.Ready(ctx, n)
		if !ready {
			return errNotReady
		}
		return nil
	})
	if err != nil {
		return false, ""
	}
	return true, apart
}
