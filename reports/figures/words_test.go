package figures

import (
	"slices"
	"testing"
	"time"
)

func TestThePercentileOfAnAbandonedMessageHasALowerBound(t *testing.T) {
	f := Figures{Latency: Latency{P99: GivenUp, Slowest: int64(2 * time.Second)}}
	if want := (Item{"> 2.00 s", "p99 latency"}); !slices.Contains(f.Items(), want) {
		t.Errorf("the figures are %v, without %v", f.Items(), want)
	}
}
