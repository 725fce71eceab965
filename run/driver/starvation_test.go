package driver

import (
	"context"
	"strings"
	"testing"
	"time"

	"pestle/faults/proctree"
	"pestle/internal/runclock"
)

func TestOnlyTimeWithoutACPUIsStarvation(t *testing.T) {
	for name, c := range map[string]struct{ ran, waited, want time.Duration }{ // in ms of an interval of a second
		"hangs":                            {0, 0, 0},
		"waits a little":                   {300, 100, 0},
		"spins on 16 threads and two CPUs": {1900, 14100, 0},
		"spins on 16 threads and one CPU":  {950, 15050, 0},
		"waits for part of the interval":   {100, 600, 600},
		"waits on many threads at once":    {100, 5000, 900},
	} {
		const ms = time.Millisecond
		if got := proctree.StarvedFor(time.Second, c.ran*ms, c.waited*ms); got != c.want*ms {
			t.Errorf("a broker that %s was starved for %v, want %v", name, got, c.want*ms)
		}
	}
}

func TestBrokersThatSpinAndServeNobodyDoNotExcuseEachOther(t *testing.T) {
	const ms, now = time.Millisecond, int64(time.Minute)
	for name, c := range map[string]struct {
		servedAt  int64
		ran, want time.Duration // of each of five brokers on two CPUs, which wait for the rest of a second
	}{
		"spin":                     {1, 400 * ms, 0},
		"serve":                    {now - int64(ms), 400 * ms, 600 * ms},
		"start for the first time": {0, 400 * ms, 600 * ms},
		"wait for other programs":  {1, 125 * ms, 625 * ms},
	} {
		use := cpuUse{servedAt: c.servedAt}
		var got time.Duration
		for _, broker := range []string{"broker-1", "broker-2", "broker-3", "broker-4", "broker-5"} {
			got = use.starvedFor(broker, now, time.Second, c.ran, time.Second-c.ran, 2)
		}
		if got != c.want {
			t.Errorf("brokers that %s were starved for %v, want %v", name, got, c.want)
		}
	}
}

// servedHost has one broker whose disk it serves. Each pair has the ms of running and of waiting for a CPU.
type servedHost struct {
	Host
	broker, disk [2]time.Duration
}

func (h servedHost) Meter(context.Context, string) (ran, waited time.Duration) {
	return h.broker[0] * time.Millisecond, h.broker[1] * time.Millisecond
}

func (h servedHost) MeterDisk(context.Context, string) (ran, waited time.Duration) {
	return h.disk[0] * time.Millisecond, h.disk[1] * time.Millisecond
}

func TestABrokerIsStarvedWhileItsDiskWaitsForACPU(t *testing.T) {
	type times = [2]time.Duration
	for name, c := range map[string]struct {
		host servedHost
		want time.Duration
	}{
		"waits for a starved disk":         {servedHost{broker: times{50, 100}, disk: times{50, 600}}, 700 * time.Millisecond},
		"is slow on an idle machine":       {servedHost{broker: times{50, 5}, disk: times{50, 5}}, 0},
		"keeps its disk busy all the time": {servedHost{broker: times{400, 300}, disk: times{600, 300}}, 0},
	} {
		m := ProcessMeter{Host: c.host, Process: "broker-1"}
		ran, waited := m.Read(t.Context())
		if got := proctree.StarvedFor(time.Second, ran, waited); got != c.want {
			t.Errorf("a broker that %s was starved for %v, want %v", name, got, c.want)
		}
	}
}

func TestProgressNamesABusyMachineOnceOneBrokerIsStarved(t *testing.T) {
	l := begun(t, newScripted(t))
	var busy string
	l.Progress = func(p Progress) { busy = p.Busy }
	l.began = runclock.Real() - time.Minute
	for _, broker := range []string{"broker-1", "broker-2", "broker-3"} {
		l.observe(starvationNote(broker, 12*time.Second))
	}
	if l.reportProgress(); busy != "" {
		t.Errorf("after short waits, the machine is busy: %s", busy)
	}
	l.observe(starvationNote("broker-2", 18*time.Second))
	if l.reportProgress(); !strings.HasPrefix(busy, "broker-2 waited for a CPU for 30 of ") {
		t.Errorf("after a long wait, the evidence is %q", busy)
	}
}
