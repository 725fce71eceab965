package fleet

import (
	"bufio"
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"pestle/campaign/result"
	"pestle/reports"
)

// filled requests ten runs, and lets each admitted one boot and report the given cost.
func filled(each cost) *capacity {
	c := newCapacity(cost{Cores: 1.2, Memory: 1000}, 8)
	for range 10 {
		c.request(0, false)
	}
	for i := 0; i < c.active(); i++ {
		c.observe(c.running[i], pulse{Booted: true, Cost: each})
	}
	return c
}

func TestAsManyRunsAsTheirCostAllows(t *testing.T) {
	for each, want := range map[cost]int{{}: 1, {0.01, 1}: 8, {0.35, 1}: 3, {0.01, 200}: 2, {5, 5000}: 1} {
		if got := filled(each).active(); got != want {
			t.Errorf("%d runs that cost %+v, want %d", got, each, want)
		}
	}
}

func TestMemoryMayGrowUntilARunHasFinished(t *testing.T) {
	c := filled(cost{0.01, 400})
	if c.active() != 1 {
		t.Fatalf("%d runs start beside the first", c.active()-1)
	}
	c.release(c.running[0])
	for i := 0; i < c.active(); i++ {
		c.observe(c.running[i], pulse{Booted: true, Cost: cost{0.01, 100}})
	}
	if c.active() != 2 {
		t.Errorf("%d runs, want the 2 that fit at the size of the finished one", c.active())
	}
}

func TestACostlyBootCountsAsTheCostOfARun(t *testing.T) {
	at := func(second int64, cpu time.Duration) reading { return reading{time.Unix(second, 0), cpu * time.Second} }
	m := costMeter{start: at(0, 5)}
	m.add(at(16, 35), 1)
	m.add(at(20, 35), 1)
	if m.Cores != 1.5 {
		t.Errorf("the run costs %v cores, want 1.5", m.Cores)
	}
}

func TestRunsBootInTurn(t *testing.T) {
	c := filled(cost{})
	if c.observe(c.running[0], pulse{Booted: true, Cost: cost{0.01, 1}}); c.active() != 2 {
		t.Errorf("%d runs, want the measured one and one that boots", c.active())
	}
}

func TestStarvationHalvesTheRunsOnce(t *testing.T) {
	c := filled(cost{0.01, 1})
	for want := 7; want >= 3; want-- {
		s := c.running[0]
		c.observe(s, pulse{Booted: true, Cost: s.Cost, Starved: starvedAfter})
		if disturbed := c.release(s); !disturbed || c.active() != max(want, 4) {
			t.Fatalf("disturbed = %v with %d runs left, want true and %d", disturbed, c.active(), max(want, 4))
		}
	}
	if disturbed := c.release(c.running[3]); disturbed || c.limit != 5 {
		t.Errorf("after a clean run, disturbed = %v and the limit is %d, want false and 5", disturbed, c.limit)
	}
}

func TestShortWaitsInALongRunAreNoStarvation(t *testing.T) {
	for waited, want := range map[time.Duration]int{6 * time.Second: 8, 20 * time.Second: 4} {
		c := filled(cost{0.01, 1})
		c.observe(c.running[0], pulse{Booted: true, Cost: cost{0.01, 1}, Starved: waited, Elapsed: time.Minute})
		if c.limit != want {
			t.Errorf("after waiting %v in a minute, the limit is %d, want %d", waited, c.limit, want)
		}
	}
}

func TestARepeatedRunHasTheMachineToItself(t *testing.T) {
	c, cheap := newCapacity(cost{Cores: 8, Memory: 1000}, 8), pulse{Booted: true, Cost: cost{0.01, 1}, Starved: time.Second}
	first, alone, last := c.request(0, false), c.request(0, true), c.request(0, false)
	for i, s := range []*seat{first, alone, last} {
		if c.observe(s, cheap); c.active() != 1 || c.running[0] != s || c.release(s) {
			t.Fatalf("run %d was not alone", i+1)
		}
	}
}

func TestOnlyAStarvedInconclusiveRunIsRepeated(t *testing.T) {
	for first, want := range map[reports.Outcome]reports.Outcome{reports.Inconclusive: reports.Passed, reports.Failed: reports.Failed} {
		var script bytes.Buffer
		for _, a := range []response{{Pulse: &pulse{Starved: time.Second}}, {Record: &result.Record{Outcome: first}}, {Record: &result.Record{Outcome: reports.Passed}}} {
			if err := send(&script, a); err != nil {
				t.Fatal(err)
			}
		}
		file, err := os.Create(filepath.Join(t.TempDir(), "jobs"))
		if err != nil {
			t.Fatal(err)
		}
		f := &fleet{Options: Options{Scenarios: []Source{{}}}, capacity: newCapacity(cost{}, 2), bounds: []time.Duration{time.Hour}}
		s := f.capacity.request(0, false)
		s.shared = true
		done := make(chan jobResult, 2)
		f.runOn(t.Context(), &worker{stdin: file, log: file, lines: bufio.NewReader(&script)}, job{}, s, done)
		close(done)
		file.Close()
		for attempt := range done {
			f.Enter(*attempt.record)
		}
		if got := f.Records[0].Outcome; got != want {
			t.Errorf("after a starved run that is %v: %v, want %v", first, got, want)
		}
		if repeated := len(f.Attempts) == 1; repeated != (first != want) {
			t.Errorf("after a starved run that is %v, the attempts are %v", first, f.Attempts)
		}
	}
}
