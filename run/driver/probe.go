package driver

import (
	"context"
	"time"

	"pestle/run"
	"pestle/systems"
)

// The pause between two readiness probes is an eighth of the time waited so far, within these
// limits. A quick start is seen at once, and a slow one does not fill the broker's log with
// failed health checks.
const (
	minProbePause   = 10 * time.Millisecond
	maxProbePause   = 500 * time.Millisecond
	probePauseShare = 8
)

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
	for began := time.Now(); ; {
		if ready, apart := l.system.Ready(ctx, n); ready {
			return true, apart
		}
		select {
		case <-time.After(min(max(time.Since(began)/probePauseShare, minProbePause), maxProbePause)):
		case <-ctx.Done():
			return false, ""
		}
	}
}
