package client

import "testing"

func TestSpareOperationsFollowTheLoad(t *testing.T) {
	var s spareOperations
	for _, burst := range []int{3, 2 * maxSpareOperations, 10, 1} {
		var inUse []*operation
		for range burst {
			op := s.take()
			if op.topic != "" {
				t.Fatalf("burst of %d: got an operation that is in use or was not cleared", burst)
			}
			op.topic, inUse = "orders", append(inUse, op)
		}
		for i, op := range inUse {
			s.put(op, i == burst-1)
		}
		if got, want := len(s.list), min(burst, maxSpareOperations); got != want {
			t.Errorf("%d spare operations after a burst of %d, want %d", got, burst, want)
		}
	}
}
