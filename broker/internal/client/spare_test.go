package client

import (
	"testing"

	"pestle/broker/step"
)

func TestSpareOperationsFollowTheLoad(t *testing.T) {
	for _, burst := range []int{3, 100, 2 * maxSpareOperations} {
		var s spareOperations
		var loop step.Loop
		s.put(&operation{topic: "earlier"}, &loop)
		var inUse []*operation
		for range burst {
			op := s.take()
			if op.topic != "" {
				t.Fatalf("burst of %d: got an operation that is in use or was not cleared", burst)
			}
			op.topic, inUse = "orders", append(inUse, op)
		}
		for _, op := range inUse {
			s.put(op, &loop)
		}
		if got, want := len(s.list), min(burst, maxSpareOperations); got != want {
			t.Errorf("%d spare operations after a burst of %d, want %d", got, burst, want)
		}
		if s.timer.IsSet() {
			s.Expire(loop.Now, nil)
		}
		if len(s.list) > idleSpareOperations {
			t.Errorf("%d spare operations remain after a burst of %d", len(s.list), burst)
		}
	}
}
