package checker

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// starvedFor returns edits that starve a broker of CPU for the given ms out of every 100
// ms.
func starvedFor(ms int) (edits []string) {
	for at := 99; at < 20_000; at += 100 {
		edits = append(edits, fmt.Sprintf("+ %d h starved broker-1 defer=%d", at, ms))
	}
	return edits
}

// Starvation extends deadlines and timeouts, and excuses nothing else. Without any CPU time, no deadline
// can pass. With nearly all of it, each violation stays.
func TestStarvationExemptsOnlyMissedDeadlines(t *testing.T) {
	for _, row := range violations {
		t.Run(row.name, func(t *testing.T) {
			a := verdictOf(t, testConfig(), clean.edit(t, append(slices.Clone(row.edits), "+ 50 h starved broker-1 defer=50")...).events(t))
			if a.Status != Fail {
				t.Errorf("starved before: %s", explain(a))
			}
			v := verdictOf(t, testConfig(), clean.edit(t, slices.Concat(row.edits, starvedFor(100))...).events(t))
			p := v.property(t, row.slug)
			late := p.Class == Liveness && row.cause != "a broker crashed" && row.cause != "a broker exited unexpectedly"
			late = late || row.name == "consumed-again-in-spite-of-touches" // a starved broker may time out before it reads a touch
			switch {
			case !late && v.Status != Fail, late && v.Status == Fail:
				t.Errorf("starved: %s", explain(v))
			case late && p.Obligations.Extended["cpu-starvation"] == 0 && (v.Status != Inconclusive || !strings.Contains(p.Reason, "was waiting for CPU")):
				t.Errorf("neither met late nor in doubt: %s", explain(v))
			}
		})
	}
}

// The recovery bound is 1 s, and broker-1 is restarted at 1 s.
func TestStarvationExtendsADeadlineByItsLength(t *testing.T) {
	const restart script = `
		0    h phase boot
		1    h ready broker-1
		100  h fault kill broker-1 effective 1
		1000 h fault kill broker-1 ended 1`
	const starved = "+ 4500 h starved broker-1 defer=3000"
	for name, c := range map[string]struct {
		edits []string
		want  Status
	}{
		"ready within the extension":             {[]string{starved, "+ 4900 h ready broker-1"}, Pass},
		"the starvation is recorded afterwards":  {[]string{starved, "+ 4400 h ready broker-1"}, Pass},
		"late, and starved for most of the time": {[]string{starved, "+ 6500 h ready broker-1"}, Inconclusive},
		"late, and starved for less than half":   {[]string{starved, "+ 7100 h ready broker-1"}, Fail},
		"another broker was starved":             {[]string{"+ 4500 h starved broker-2 defer=3000", "+ 4900 h ready broker-1"}, Fail},
		"starved after the deadline":             {[]string{"+ 4500 h starved broker-1 defer=1700", "+ 4600 h ready broker-1"}, Fail},
		"the run ends within the extension":      {[]string{starved, "+ 4900 h phase end"}, Inconclusive},
		"it never returns":                       {[]string{starved, "+ 190000 h phase end"}, Fail},
		"the harness gives up on it":             {[]string{starved, "+ 121000 h absent broker-1"}, Fail},
		"a later fault does not excuse it":       {[]string{starved, "+ 9000 h fault pause broker-2 effective 2", "+ 9500 h fault pause broker-2 ended 2", "+ 9600 h ready broker-1"}, Fail},
	} {
		p := verdictOf(t, testConfig(), restart.edit(t, c.edits...).events(t)).property(t, ComesBack)
		if p.Status != c.want || p.Total > 1 || c.want == Pass && (p.Obligations.Extended["cpu-starvation"] != 1 || p.Bounds[boundLongestExtension] != 3e9) {
			t.Errorf("%s: want %s, got %+v with %s", name, c.want, p, p.Obligations)
		}
	}
}

// The recovery bound is 1 s, broker-1 is restarted at 1 s, and its peer waits for a CPU for 3 s.
func TestAStarvedPeerExtendsTheDeadlineOfAReplica(t *testing.T) {
	const restart script = `
		0    h phase boot
		1    h ready broker-1
		100  h fault kill broker-1 effective 1
		1000 h fault kill broker-1 ended 1
		4500 h starved broker-2 defer=3000`
	for name, c := range map[string]struct {
		end         string
		independent bool
		want        Status
	}{
		"ready within the extension":   {"+ 4900 h ready broker-1", false, Pass},
		"ready after the extension":    {"+ 7100 h ready broker-1", false, Fail},
		"the harness gives up on it":   {"+ 121000 h absent broker-1", false, Fail},
		"the brokers do not replicate": {"+ 4900 h ready broker-1", true, Fail},
	} {
		cfg := testConfig()
		cfg.Hazards = HazardScope{Nodes: 3, Independent: c.independent}
		if p := verdictOf(t, cfg, restart.edit(t, c.end).events(t)).property(t, ComesBack); p.Status != c.want {
			t.Errorf("%s: got %s, want %s", name, p.Status, c.want)
		}
	}
}

// The first start takes 20 s, so a restart may take 41 s. The harness gives up after 120 s.
func TestAnAbsentBrokerGetsTheAllowanceOfASlowStart(t *testing.T) {
	const restart script = `
		0      h phase boot
		19000  h ready broker-1
		20000  h phase warm-up
		20100  h fault kill broker-1 effective 1
		21000  h restarted broker-1
		21001  h fault kill broker-1 ended 1
		141000 h absent broker-1`
	cfg := testConfig()
	cfg.Exact = false
	for starved, want := range map[string]Status{"100000": Inconclusive, "59000": Fail} {
		p := verdictOf(t, cfg, restart.edit(t, "+ 130000 h starved broker-1 defer="+starved).events(t)).property(t, ComesBack)
		if p.Status != want {
			t.Errorf("starved for %s ms: got %s, want %s", starved, p.Status, want)
		}
	}
	hasty := restart.edit(t, "- 141000 h absent broker-1", "+ 51000 h absent broker-1")
	if p := verdictOf(t, cfg, hasty.events(t)).property(t, ComesBack); p.Status != Fail {
		t.Errorf("a slow first start alone makes an absence %s", p.Status)
	}
}

func TestDeadlineMetDuringStarvationPasses(t *testing.T) {
	if v := verdictOf(t, testConfig(), clean.edit(t, starvedFor(100)...).events(t)); v.Status != Pass {
		t.Error(explain(v))
	}
}

func TestARedeliveryAfterATimeoutOnABusyMachineIsInconclusive(t *testing.T) {
	const finished script = `
		0    h  phase boot
		100  p1 attempt 1
		110  p1 ack 1
		2900 o1 consume p1-1 @1
		2901 o1 finish p1-1 @1
		3200 o1 consume p1-1 @1 attempts=2
		9000 h  phase end`
	cfg := testConfig()
	for name, c := range map[string]struct {
		timeout int64
		edits   []string
		want    Status
	}{
		"on a quiet machine":        {3e9, nil, Fail},
		"the broker was starved":    {3e9, []string{"+ 3300 h starved broker-1 defer=3000"}, Inconclusive},
		"the consumer was starved":  {3e9, []string{"+ 3300 o1 client-starved o1 defer=3000"}, Inconclusive},
		"only for a moment":         {3e9, []string{"+ 3300 h starved broker-1 defer=900"}, Fail},
		"before a timeout was near": {60e9, []string{"+ 3300 h starved broker-1 defer=3000"}, Fail},
	} {
		cfg.MsgTimeout = c.timeout
		v := verdictOf(t, cfg, finished.edit(t, c.edits...).events(t))
		if p := v.property(t, DeliveryGuarantee); p.Status != c.want || c.want == Inconclusive && !strings.Contains(p.Reason, "waiting for CPU") {
			t.Errorf("%s: want %s\n%s", name, c.want, explain(v))
		}
	}
}
