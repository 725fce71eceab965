package reports

import "testing"

func TestALongWaitIsDrawnShort(t *testing.T) {
	list := folds{{10 * second, 910 * second}, {920 * second, 4520 * second}}
	for actual, drawn := range map[int64]int64{5: 5, 310: 11, 910: 13, 915: 18, 4520: 26, 4530: 36} {
		if got := list.drawn(actual * second); (got+millisecond)/second != drawn {
			t.Errorf("%d s is drawn at %d ns, want %d s", actual, got, drawn)
		}
		if got := list.actual(drawn * second); (got+millisecond)/second != actual {
			t.Errorf("%d s shows %d ns, want %d s", drawn, got, actual)
		}
	}
}
