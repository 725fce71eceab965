package checker

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// TestWindows checks which quiet (fault-free) windows count for the liveness properties.
func TestWindows(t *testing.T) {
	for _, test := range []struct {
		name   string
		edits  []string
		config func(*Config)
		status Status // expected status of both liveness properties
	}{
		{"no window", []string{"- 2000 h phase quiet", "- 6000 h phase quiet-end"}, nil, Inconclusive},
		{"window not over", []string{"- 6000 h phase quiet-end", "- 7000 h phase heal", "- 8000 h phase drain",
			"- 9000 h phase verify", "- 9100 h phase end"}, nil, Inconclusive},
		{"interrupted in the window", []string{"- 6000 h phase quiet-end", "- 7000 h phase heal", "- 8000 h phase drain",
			"- 9000 h phase verify"}, nil, Inconclusive},
		{"fault inside the window", []string{"+ 2100 h fault kill broker-1 effective 9", "+ 2200 h fault kill broker-1 ended 9"}, nil, Inconclusive},
		{"fault throughout the window", []string{"+ 1900 h fault kill broker-1 effective 9", "+ 6100 h fault kill broker-1 ended 9"}, nil, Inconclusive},
		{"recovery bound not known", nil, func(c *Config) { c.Recovery = 0 }, Inconclusive},
		{"a second window", []string{"+ 6100 h phase quiet", "+ 6900 h phase quiet-end"}, nil, Pass},
	} {
		cfg := testConfig()
		if test.config != nil {
			test.config(&cfg)
		}
		v := verdictOf(t, cfg, clean.edit(t, test.edits...).events(t))
		for _, slug := range []string{ProducerProgress, ConsumerProgress} {
			if p := v.property(t, slug); p.Status != test.status {
				t.Errorf("%s: %s is %s, want %s: %s", test.name, slug, p.Status, test.status, explain(v))
			}
		}
	}
}

func TestWindowBeforeAnyFaultProvesNothing(t *testing.T) {
	const calm script = `
		100 h  phase chaos
		200 h  phase quiet
		300 p1 attempt 1
		301 p1 ack 1
		302 o1 consume p1-1 @1
		303 s1 consume p1-1 @1
		3000 h phase quiet-end`
	v := verdictOf(t, testConfig(), calm.events(t))
	for _, slug := range []string{ProducerProgress, ConsumerProgress} {
		if p := v.property(t, slug); p.Status != Inconclusive || p.Counters["quiet-windows"] != 0 {
			t.Errorf("%s: %s with %v, want inconclusive without a window", slug, p.Status, p.Counters)
		}
	}
}

// A stall violates liveness even if no fault was ever injected.
func TestProgressNeedsNoFault(t *testing.T) {
	const calm script = `
		100  h  phase chaos
		300  p1 attempt 1
		301  p1 ack 1
		302  o1 consume p1-1 @1
		303  s1 consume p1-1 @1`
	for slug, edits := range map[string][]string{
		ConsumerProgress: {"+ 400 h phase quiet", "+ 500 p1 attempt 2", "+ 501 p1 ack 2", "+ 502 o1 consume p1-2 @2", "+ 3000 h phase quiet-end", "+ 3100 s1 consume p1-2 @2"},
		ProducerProgress: {"+ 1000 p1 attempt 2", "+ 1900 p1 unknown 2", "+ 2000 p1 attempt 3", "+ 2900 p1 unknown 3",
			"+ 3000 p1 attempt 4", "+ 3900 p1 unknown 4", "+ 4000 p1 attempt 5", "+ 4900 p1 unknown 5", "+ 5000 p1 attempt 6", "+ 5001 p1 ack 6"},
	} {
		if v := verdictOf(t, testConfig(), calm.edit(t, edits...).events(t)); v.property(t, slug).Total != 1 {
			t.Errorf("%s: %s", slug, explain(v))
		}
	}
}

// A backlog must make progress in every quarter of a fault-free window. The window runs
// from 2 s to 6 s and the target has 1 s to recover, so the first quarter is checked too.
func TestBacklogMustMoveInEachQuarter(t *testing.T) {
	backlog := []string{
		"- 104 s1 consume p1-1 @1", "+ 3100 s1 consume p1-1 @1 attempts=2",
		"- 611 s1 consume p1-2 @3", "- 612 s1 finish p1-2 @3", "+ 4100 s1 consume p1-2 @3",
		"- 1006 s1 consume p1-4 @6", "+ 5500 s1 consume p1-4 @6",
		"- 2512 s1 consume p1-6 @10", "+ 6300 s1 consume p1-6 @10",
	}
	for _, test := range []struct {
		name   string
		edits  []string
		detail string // expected detail of the violation; empty if none
	}{
		{"it moves in each", nil, ""},
		{"nothing in the first", []string{"- 2612 s2 consume p2-6 @11", "+ 3050 s2 consume p2-6 @11"}, "delivered no message between 2.000000 s and 3.000000 s"},
		{"nothing in the third", []string{"- 4100 s1 consume p1-2 @3", "+ 5400 s1 consume p1-2 @3"}, "delivered no message between 4.000000 s and 5.000000 s"},
		{"nothing in the second", []string{
			"- 3012 s1 consume p1-7 @12", "+ 4012 s1 consume p1-7 @12", "- 3100 s1 consume p1-1 @1 attempts=2", "+ 4013 s1 consume p1-1 @1 attempts=2"}, "delivered no message between 3.000000 s and 4.000000 s"},
		{"nothing in the last, but no backlog either", []string{"- 5500 s1 consume p1-4 @6", "+ 4900 s1 consume p1-4 @6", "- 6300 s1 consume p1-6 @10", "+ 4950 s1 consume p1-6 @10"}, ""},
	} {
		s := clean.edit(t, "+ 2999 s1 tick")
		for _, edits := range [][]string{backlog, test.edits} {
			s = s.edit(t, edits...)
		}
		v := verdictOf(t, testConfig(), s.events(t))
		p := v.property(t, ConsumerProgress)
		switch {
		case test.detail == "" && p.Status != Pass:
			t.Errorf("%s: want pass, got %s", test.name, explain(v))
		case test.detail != "" && (p.Total != 1 || !strings.Contains(p.Violations[0].Detail, test.detail)):
			t.Errorf("%s: want one violation that says %q, got %s", test.name, test.detail, explain(v))
		}
	}
}

// A channel must keep delivering only while it has a backlog. Here the backlog ends halfway
// through the fault-free window, so the idle time after it is not a stall. The recovery
// time is long enough that the checker applies its backlog rule.
func TestBacklogIsCheckedUntilItsLastMessage(t *testing.T) {
	cfg := testConfig()
	cfg.Recovery = 2.1e9
	s := clean.edit(t, "- 1006 s1 consume p1-4 @6", "+ 4000 s1 consume p1-4 @6",
		"+ 5490 p1 attempt 60", "+ 5491 p1 ack 60", "+ 5492 o1 consume p1-60 @60", "+ 5500 s1 consume p1-60 @60")
	if p := verdictOf(t, cfg, s.events(t)).property(t, ConsumerProgress); p.Status != Pass || p.Counters["windows-with-backlog"] != 1 {
		t.Errorf("want pass with a backlog that outlasted a window, got %s %v %v", p.Status, p.Counters, p.Violations)
	}
}

// A backlog need not make progress at the start of a fault-free window, while the target is
// still allowed to recover.
func TestBacklogMayWaitForTheRecoveryBound(t *testing.T) {
	cfg := testConfig()
	cfg.Recovery = 1.2e9
	s := clean.edit(t, "- 2612 s2 consume p2-6 @11", "+ 3050 s2 consume p2-6 @11", "- 2512 s1 consume p1-6 @10", "+ 3051 s1 consume p1-6 @10",
		"- 611 s1 consume p1-2 @3", "- 612 s1 finish p1-2 @3", "+ 4100 s1 consume p1-2 @3",
		"- 1006 s1 consume p1-4 @6", "+ 5500 s1 consume p1-4 @6")
	if p := verdictOf(t, cfg, s.events(t)).property(t, ConsumerProgress); p.Status != Pass || p.Counters["windows-with-backlog"] != 1 {
		t.Errorf("want pass with a backlog that outlasted the window, got %s %v %v", p.Status, p.Counters, p.Violations)
	}
}

// Late deliveries are not a violation if the consumer was busy the whole time.
func TestBusyConsumersExemptLateDeliveries(t *testing.T) {
	for work, slow := range map[int]bool{995: false, 5: true} { // work is the processing time per message in ms; one message arrives per second.
		window := []string{"+ 100 h fault reset broker-1 effective 1", "+ 100 h fault reset broker-1 ended 1", "+ 1000 h phase quiet", "+ 9000 h phase quiet-end"}
		for n := 1; n <= 5; n++ {
			window = append(window, fmt.Sprintf("+ %d p1 attempt %d", 1000+n, n), fmt.Sprintf("+ %d p1 ack %d", 1000+n, n), fmt.Sprintf("+ 1010 s1 consume p1-%d @%d", n, n),
				fmt.Sprintf("+ %d o1 consume p1-%d @%d", 10+1000*n, n, n), fmt.Sprintf("+ %d o1 finish p1-%d @%d", 10+1000*n+work, n, n))
		}
		v := verdictOf(t, testConfig(), script("0 h phase boot").edit(t, window...).events(t))
		if p := v.property(t, ConsumerProgress); (p.Total > 0) != slow {
			t.Errorf("each takes %d ms: %s", work, explain(v))
		}
	}
}

// A leader with a hung disk may keep leading, so that publishes are acked but no message is
// delivered. That must be a violation.
func TestNoDeliveryDuringAMinorityFaultFails(t *testing.T) {
	for name, row := range map[string]struct {
		edits       []string
		unavailable bool
		red         bool
	}{
		"one of three hangs":       {red: true},
		"that is not promised":     {unavailable: true},
		"two of three hang":        {edits: []string{"+ 1000 h fault pause broker-2 effective 2"}},
		"another one delivers":     {edits: []string{"+ 5000 o1 consume p1-2 @2"}},
		"the consumer has a break": {edits: []string{"+ 2000 o1 credit size=0 defer=4000"}},
		"the channel is paused":    {edits: []string{"+ 1500 h paused ordered"}},
	} {
		cfg := testConfig()
		cfg.Available = !row.unavailable
		edits := append(row.edits, "+ 1 h ready broker-1", "+ 1 h ready broker-2", "+ 1 h ready broker-3", "+ 10 o1 connected", "+ 1000 h fault disk-stuck broker-1 effective 1")
		for n := 2; n <= 9; n++ {
			edits = append(edits, fmt.Sprintf("+ %d p1 attempt %d", 1000*n, n), fmt.Sprintf("+ %d p1 ack %d", 1000*n+1, n))
		}
		v := verdictOf(t, cfg, script("0 h phase boot").edit(t, edits...).events(t))
		if p := v.property(t, ConsumerProgress); (p.Total > 0) != row.red {
			t.Errorf("%s: %s %v", name, p.Status, p.Violations)
		}
	}
}

// With real processes, the end of a kill is recorded just after the restart. It must not
// count as a new fault that justifies a slow recovery.
func TestRecoveryIsTimedFromTheEndOfTheKill(t *testing.T) {
	for name, row := range map[string]struct {
		edits     []string
		available bool
		want      int64
	}{
		"it is late":                      {want: 1},
		"of an available target":          {available: true, want: 1},
		"it has waited for another":       {edits: []string{"+ 500 h fault pause broker-2 effective 2", "+ 4500 h fault pause broker-2 ended 2"}},
		"the other was back long ago":     {edits: []string{"+ 500 h fault pause broker-2 effective 2", "+ 1500 h fault pause broker-2 ended 2"}, want: 1},
		"it needs no other, and is late":  {edits: []string{"+ 500 h fault pause broker-2 effective 2", "+ 4500 h fault pause broker-2 ended 2"}, available: true, want: 1},
		"the other one is not back again": {edits: []string{"+ 500 h fault pause broker-2 effective 2"}},
	} {
		cfg := testConfig()
		cfg.Available = row.available
		v := verdictOf(t, cfg, script("0 h phase boot").edit(t, append(row.edits, "+ 100 h fault kill broker-1 effective 1",
			"+ 1000 h restarted broker-1", "+ 1004 h fault kill broker-1 ended 1", "+ 5000 h ready broker-1")...).events(t))
		if p := v.property(t, ComesBack); p.Total != row.want {
			t.Errorf("%s: %v", name, p.Violations)
		}
	}
}

// A consumer's deliberate breaks count as busy time and justify late deliveries (found by
// seed 29001295 of scenario swarm).
func TestConsumerBreaksExemptLateDeliveries(t *testing.T) {
	for rest, slow := range map[int]bool{600: false, 10: true} { // rest is the break in ms per second; the consumer works for 200 ms.
		window := []string{"+ 100 h fault reset broker-1 effective 1", "+ 100 h fault reset broker-1 ended 1", "+ 1000 h phase quiet", "+ 9000 h phase quiet-end"}
		for n := 1; n <= 5; n++ {
			window = append(window, fmt.Sprintf("+ %d p1 attempt %d", 1000+n, n), fmt.Sprintf("+ %d p1 ack %d", 1000+n, n), fmt.Sprintf("+ 1010 s1 consume p1-%d @%d", n, n),
				fmt.Sprintf("+ %d o1 consume p1-%d @%d", 10+1000*n, n, n), fmt.Sprintf("+ %d o1 finish p1-%d @%d", 210+1000*n, n, n),
				fmt.Sprintf("+ %d o1 credit size=0 defer=%d", 300+1000*n, rest), fmt.Sprintf("+ %d o1 credit size=1", 300+1000*n+rest))
		}
		cfg := testConfig()
		cfg.Ready = map[string]int{"consumer-ordered-1": 1}
		v := verdictOf(t, cfg, script("0 h phase boot").edit(t, window...).events(t))
		if p := v.property(t, ConsumerProgress); (p.Total > 0) != slow {
			t.Errorf("breaks of %d ms: %s", rest, explain(v))
		}
	}
}

// An unfinished drain is not the target's fault if the consumers were busy throughout.
func TestBusyConsumersMakeTheDrainInconclusive(t *testing.T) {
	p := drain{run: newRun(&Config{Streams: []Stream{{Topic: "t", Channel: "c", Consumers: []string{"slow"}}}, Ready: map[string]int{"slow": 2}})}
	p.emptied, p.left, p.work = make([]bool, 1), make([]string, 1), make([]int64, 1)
	for _, row := range []struct {
		held int64 // processing time of each of two messages, in a drain of length 900
		want int   // expected number of violations
	}{{200, 1}, {350, 0}} {
		p.began, p.ended, p.findings, p.run.suspected = 0, 0, findings{}, nil
		p.begin(100)
		for range 2 {
			p.worked(p.run.streams[0], 50, 100+row.held)
		}
		p.run.now = 1000
		p.end(1000)
		if j := p.result(); len(j.findings.list) != row.want || (row.want == 0) != strings.Contains(strings.Join(j.missing, " "), "still busy") {
			t.Errorf("held for %d of 900 each: %d violations, missing %q; want %d", row.held, len(j.findings.list), j.missing, row.want)
		}
	}
}

// A target that starts slowly gets more time to recover from faults. The time spent setting
// up background clients does not count as its startup time.
func TestBackgroundClientSetupIsNotStartupTime(t *testing.T) {
	cfg := testConfig()
	cfg.Exact = false
	c := New(cfg)
	for _, e := range script("0 h phase boot\n9000 h settled defer=8000\n9000 h phase warm-up").events(t) {
		if err := c.Observe(&e); err != nil {
			t.Fatal(err)
		}
	}
	if c.run.boot != 1e9 {
		t.Errorf("the first start took %d ns", c.run.boot)
	}
}

func TestAHoldExcusesAMissingDeliveryOnlyOnItsChannelAndWhileItLasts(t *testing.T) {
	base := script("0 h phase boot\n1 h ready broker-1\n1 h ready broker-2\n1 h ready broker-3\n2 o1 connected target=broker-1\n100 h fault kill broker-3 effective 1")
	for n := 1; n <= 40; n++ {
		base += script(fmt.Sprintf("\n%d p1 attempt %d\n%d p1 ack %[2]d", 1000*n, n, 1000*n+1))
	}
	for name, c := range map[string]struct {
		edits []string
		fails bool
	}{
		"no hold":                   {fails: true},
		"the hold lasts":            {edits: []string{"+ 50 o1 holding"}},
		"the hold has ended":        {edits: []string{"+ 50 o1 holding", "+ 2500 o1 answering"}, fails: true},
		"a hold on another channel": {edits: []string{"+ 50 s1 holding"}, fails: true},
	} {
		cfg := testConfig()
		cfg.Available = true
		v := verdictOf(t, cfg, base.edit(t, c.edits...).events(t))
		onOrdered := func(x Violation) bool { return x.Channel == "ordered" && x.Code == causeNoDeliveryWhileAvailable }
		if fails := slices.ContainsFunc(v.property(t, ConsumerProgress).Violations, onOrdered); fails != c.fails {
			t.Errorf("%s: fails is %v, want %v\n%s", name, fails, c.fails, explain(v))
		}
	}
}
