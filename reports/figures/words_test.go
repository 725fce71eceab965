package figures

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestThePercentileOfAnAbandonedMessageHasALowerBound(t *testing.T) {
	f := Figures{Latency: Latency{P99: GivenUp, Slowest: int64(2 * time.Second)}}
	if want := (Item{"> 2.00 s", "p99 latency"}); !slices.Contains(f.Items(), want) {
		t.Errorf("the figures are %v, without %v", f.Items(), want)
	}
}

func TestALowerBoundOfZeroDoesNotReadAsALoss(t *testing.T) {
	for want, f := range map[string]Figures{
		", 0 lost,":           {},
		", none proven lost,": {LostMore: true},
		", at least 2 lost,":  {Lost: 2, LostMore: true},
	} {
		if got := f.DescribeMessages(); !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}
