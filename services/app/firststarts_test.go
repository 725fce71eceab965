package app

import (
	"context"
	"errors"
	"testing"

	"pestle/history"
	"pestle/internal/wait"
	"pestle/services"
)

// startingProject is a project whose services are healthy once the test says so.
type startingProject struct {
	Runtime
	healthy map[string]chan struct{}
}

func (p startingProject) Health(process string) wait.Check {
	return func(ctx context.Context) error {
		select {
		case <-p.healthy[process]:
			return nil
		case <-ctx.Done():
			return errors.New("not healthy")
		}
	}
}

type quietHost struct{ Host }

func (quietHost) Start(string) error              { return nil }
func (quietHost) LastWords(string) (string, bool) { return "no such table", false }

func TestAnInstanceMayExitWhileAnotherServiceStarts(t *testing.T) {
	const api, worker = "application-api-1", "application-worker-1"
	var failure error
	callbacks := make(chan func())
	project := startingProject{healthy: map[string]chan struct{}{api: make(chan struct{})}}
	a := &App{background: t.Context(), starting: map[string]context.CancelFunc{}}
	a.spec = &services.Application{Processes: []services.Service{{Name: "api", Instances: 1}, {Name: "worker", Instances: 1}}}
	a.Plan.Application = a.spec
	a.Host = quietHost{}
	a.Runtime = project
	a.Loop = Loop{Callbacks: callbacks, Note: func(history.Event) {}, Ready: func(string) {}, Check: func(err error) { failure = errors.Join(failure, err) }}
	exitWorker := func() {
		a.Exited(worker)
		(<-callbacks)()
	}

	a.launch(a.instance(worker), true)
	a.launch(a.instance(api), true)
	exitWorker()
	a.Start(worker, 2)
	close(project.healthy[api])
	(<-callbacks)()
	exitWorker()
	if failure != nil {
		t.Fatalf("a start beside the other service has ended the run: %v", failure)
	}
	a.Start(worker, 3)
	exitWorker()
	if failure == nil {
		t.Error("the run goes on, although the worker also exits when the other service is ready")
	}
}
