package bench

import (
	"testing"
	"time"

	"pestle/internal/testsize"
)

func TestCountSimFinishesTheSeedThatItStarted(t *testing.T) {
	testsize.Slow(t)
	n, err := CountSim(1, time.Nanosecond)
	if err != nil || n.Seeds != 1 || n.Steps == 0 || n.Virtual < int64(time.Minute) {
		t.Errorf("%+v, error %v; want one seed of at least a simulated minute", n, err)
	}
}
