package server

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"pestle/broker/core"
	"pestle/broker/step"
)

func TestTheWatchdogTellsAStallFromAPause(t *testing.T) {
	var log strings.Builder
	w, l, now := newWatchdog(slog.New(slog.NewTextHandler(&log, nil))), &loop{clock: SystemClock()}, time.Now()
	check := func(times int, every time.Duration) {
		for range times {
			now = now.Add(every)
			w.check(now, l.steps.Load())
		}
	}
	inStep := func(times int, every time.Duration) {
		_, _ = l.turn([]message{{call: func(*core.Core, step.Time, *step.Effects) { check(times, every) }}, {fault: errors.New("end")}})
	}
	value := func(c prometheus.Counter) float64 {
		var m dto.Metric
		_ = c.Write(&m)
		return m.GetCounter().GetValue()
	}
	check(20, watchEvery)
	inStep(stallChecks, watchEvery)
	inStep(1, 25*time.Second)
	if value(w.stalls) != 0 || value(w.pauses) != 1 {
		t.Errorf("idleness, a short step and a pause count as %v stalls and %v pauses", value(w.stalls), value(w.pauses))
	}
	inStep(20, watchEvery)
	inStep(20, watchEvery)
	if value(w.stalls) != 2 || strings.Count(log.String(), "(*loop).turn") != 1 {
		t.Errorf("two stalls count as %v, and should log one stack: %s", value(w.stalls), &log)
	}
}

func TestTheWatchdogLogsASeriesOfPausesOnceAMinute(t *testing.T) {
	var log strings.Builder
	w := newWatchdog(slog.New(slog.NewTextHandler(&log, nil)))
	now := time.Now()
	check := func(times int, every time.Duration) (lines int) {
		log.Reset()
		for range times {
			now = now.Add(every)
			w.check(now, 0)
		}
		return strings.Count(log.String(), "\n")
	}
	if lines := check(100, time.Second); lines != 2 {
		t.Errorf("a series of 100 s has %d log lines, want 2", lines)
	}
	check(1, watchEvery)
	if lines := check(1, time.Second); lines != 1 {
		t.Errorf("a new pause has %d log lines, want 1", lines)
	}
}
