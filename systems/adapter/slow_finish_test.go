package adapter

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"pestle/workload"
)

func TestOnlySlowFinishesAreReported(t *testing.T) {
	for _, test := range []struct {
		takes time.Duration
		err   error
		want  []workload.EventKind
	}{
		{time.Millisecond, nil, nil},
		{time.Millisecond, context.Canceled, []workload.EventKind{workload.EvFinishPending}},
		{time.Second, nil, []workload.EventKind{workload.EvFinishPending, workload.EvFinishTaken}},
		{time.Second, context.DeadlineExceeded, []workload.EventKind{workload.EvFinishPending}},
	} {
		synctest.Test(t, func(t *testing.T) {
			var got []workload.EventKind
			c := &Consumer{report: func(e workload.Event) { got = append(got, e.Kind) }}
			answer := c.watchingFinishes(workload.Delivery{}, func(context.Context, workload.Effect) error {
				time.Sleep(test.takes)
				return test.err
			})
			_ = answer(t.Context(), workload.Effect{Kind: workload.FxFinish})
			if !slices.Equal(got, test.want) {
				t.Errorf("after %v with the error %v: got events %v, want %v", test.takes, test.err, got, test.want)
			}
		})
	}
}
