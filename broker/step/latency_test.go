package step

import "testing"

func TestLatenciesAreAccurate(t *testing.T) {
	var even, odd Latencies
	var want []int64
	for ns := int64(20_000); ns < 1<<61; ns += ns / 7 {
		if want = append(want, ns); len(want)%2 == 0 {
			even.Observe(ns)
		} else {
			odd.Observe(ns)
		}
	}
	h := even.Plus(&odd).Plus(nil)
	for i, ns := range want {
		if got := h.Nth(int64(i + 1)); max(got-ns, ns-got) > ns/30 {
			t.Errorf("duration %d is %d ns, want about %d", i+1, got, ns)
		}
	}
	if got := h.Nth(h.Count() + 1); got != 0 || h.Count() != int64(len(want)) {
		t.Errorf("%d durations, and %d ns after the last; want %d and 0", h.Count(), got, len(want))
	}
}
