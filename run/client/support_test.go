package client

import (
	"errors"
	"io"
	"testing"

	"pestle/history"
	"pestle/history/stream"
	"pestle/workload"
)

// noRequeues is a client that does not support requeueing.
type noRequeues struct{ workload.Client }

func (noRequeues) Check(e workload.Effect) error {
	if e.Kind == workload.FxRequeue {
		return errors.ErrUnsupported
	}
	return nil
}

// The process fails before its history records an action that its client does not support.
func TestUnsupportedEffectEndsTheProcess(t *testing.T) {
	control, harness := io.Pipe()
	defer func() { _ = harness.Close() }()
	o := options(t.TempDir(), "consumer-shared-1", control)
	o.Connect = func(name string, config workload.ClientConfig, report func(workload.Event)) (workload.Client, error) {
		c, err := connect(name, config, report)
		return noRequeues{c}, err
	}
	if err := Run(t.Context(), o); !errors.Is(err, errors.ErrUnsupported) {
		t.Fatalf("Run returns %v", err)
	}
	tail := stream.NewTail(historyPath(o.Dir, o.Name))
	defer func() { _ = tail.Close() }()
	events, err := tail.Read()
	if err != nil || len(events) == 0 {
		t.Fatalf("%d events: %v", len(events), err)
	}
	for _, e := range events {
		if e.Ev == history.Requeue {
			t.Errorf("the history records a requeue of %s", e.ID)
		}
	}
}
