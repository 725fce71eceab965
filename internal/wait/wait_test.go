package wait

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestSleepEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := WithTimeout(t.Context(), time.Minute)
		defer cancel()
		began := time.Now()
		if !Sleep(ctx, time.Second) {
			t.Error("a full sleep reports that the context is done")
		}
		if Sleep(ctx, time.Hour) {
			t.Error("an interrupted sleep reports that the context is active")
		}
		if took := time.Since(began); took != time.Minute {
			t.Errorf("the sleeps took %v, want a minute", took)
		}
	})
}

func TestReady(t *testing.T) {
	starting := errors.New("starting")
	refused := errors.New("refused")
	everySecond := func(within time.Duration) Limits {
		return Limits{Within: within, MinPause: time.Second, MaxPause: time.Second}
	}
	for name, c := range map[string]struct {
		limits  Limits
		results []error // the last one repeats
		want    error
		took    time.Duration
	}{
		"ready at once":       {everySecond(Forever), []error{nil}, nil, 0},
		"ready later":         {everySecond(Forever), []error{starting, starting, nil}, nil, 2 * time.Second},
		"the default pause":   {Limits{Within: Forever}, []error{starting, nil}, nil, 10 * time.Millisecond},
		"one check":           {everySecond(0), []error{starting, nil}, starting, 0},
		"the time is up":      {everySecond(5 * time.Second), []error{starting}, starting, 5 * time.Second},
		"a final error":       {everySecond(Forever), []error{starting, Final(refused), nil}, refused, time.Second},
		"the context is done": {everySecond(Forever), []error{starting}, starting, time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := WithTimeout(t.Context(), time.Minute)
			defer cancel()
			began := time.Now()
			checks := 0
			err := Ready(ctx, c.limits, func(context.Context) error {
				checks++
				return c.results[min(checks, len(c.results))-1]
			})
			if !errors.Is(err, c.want) {
				t.Errorf("%s: got %v, want %v", name, err, c.want)
			}
			if took := time.Since(began); took != c.took {
				t.Errorf("%s: took %v, want %v", name, took, c.took)
			}
		})
	}
}
