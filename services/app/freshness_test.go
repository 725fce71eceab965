package app

import (
	"testing"
	"time"
)

func TestAListingStaysFreshUntilThereIsWork(t *testing.T) {
	start := time.Unix(1, 0)
	for name, test := range map[string]struct {
		then     func(*freshness)
		age      time.Duration
		activity uint64
		want     bool
	}{
		"nothing happens":       {func(*freshness) {}, time.Second, 5, true},
		"the service works":     {func(*freshness) {}, time.Second, 6, false},
		"a minute passes":       {func(*freshness) {}, time.Minute, 5, false},
		"a held write goes on":  {(*freshness).expire, time.Second, 5, false},
		"work makes an effect":  {func(f *freshness) { f.begin(start, 6); f.foundEffects(6) }, time.Second, 6, true},
		"an effect comes later": {func(f *freshness) { f.begin(start, 5); f.foundEffects(5); f.begin(start, 6) }, time.Second, 6, false},
	} {
		var f freshness
		f.begin(start, 5)
		test.then(&f)
		if got := f.isFresh(start.Add(test.age), test.activity); got != test.want {
			t.Errorf("%s: fresh is %v, want %v", name, got, test.want)
		}
	}
}
