package checker

import (
	"fmt"
	"slices"
	"testing"
)

// checkerAfter returns a checker that has observed a script, and was asked about its brokers as a harness does.
func checkerAfter(t *testing.T, cfg Config, s script) *Checker {
	t.Helper()
	c := New(cfg)
	for _, e := range s.events(t) {
		if err := c.Observe(&e); err != nil {
			t.Fatal(err)
		}
	}
	c.Overdue("broker-1")
	return c
}

func TestTheBrokersAreDownOnlyOnceThatIsCertain(t *testing.T) {
	const restarted script = `
		1 h phase boot
		2 h ready broker-1
		3 h phase warm-up
		4 h phase chaos
		1000 h fault kill broker-1 effective 1
		2000 h restarted broker-1
		2001 h fault kill broker-1 ended 1
		2100 p1 attempt 1
	`
	const later = "+ 20000 h replayed"
	for name, test := range map[string]struct {
		edits        []string
		down, failed bool
	}{
		"within the bound":      {[]string{"+ 11000 h replayed"}, false, false},
		"not ready":             {[]string{later}, true, true},
		"waiting for a CPU":     {[]string{"+ 12000 h starved broker-1 defer=9000", later}, false, false},
		"the others serve":      {[]string{"+ 19000 p1 ack 1", later}, false, true},
		"ready, in a window":    {[]string{"+ 2500 h ready broker-1", "+ 3000 h phase quiet", later}, true, false},
		"ready, with no bound":  {[]string{"+ 2500 h ready broker-1", later}, false, false},
		"under a further fault": {[]string{"+ 19000 h fault pause broker-1 effective 2", later}, false, true},
	} {
		cfg := testConfig()
		cfg.Recovery = 10e9
		c := checkerAfter(t, cfg, restarted.edit(t, test.edits...))
		if c.Down() != test.down {
			t.Errorf("%s: down is %v", name, c.Down())
		}
		if failed := slices.ContainsFunc(c.Certain(), func(p Property) bool { return p.Slug == ComesBack }); failed != test.failed {
			t.Errorf("%s: the certain violations are %+v", name, c.Certain())
		}
	}
}

func TestAViolationThatMayStillBeExcusedIsNotCertain(t *testing.T) {
	const exited script = `
		1 h phase boot
		2 h ready broker-1
		1000 h exited broker-1
	`
	cfg := testConfig()
	cfg.Exact = false
	if got := checkerAfter(t, cfg, exited).Certain(); got != nil {
		t.Errorf("at once, the certain violations are %+v", got)
	}
	later := exited.edit(t, "+ 2500 h replayed")
	if got := checkerAfter(t, cfg, later).Certain(); len(got) != 1 {
		t.Errorf("later, the certain violations are %+v", got)
	}
	cfg.Unpromised = map[string]string{ComesBack: "it is not promised"}
	if got := checkerAfter(t, cfg, later).Certain(); got != nil {
		t.Errorf("without a promise, the certain violations are %+v", got)
	}
}

func TestOnlyAReadThatLacksAnAckedMessageProvesALoss(t *testing.T) {
	const draining script = `
		1 h phase boot
		100 p1 attempt 1
		101 p1 ack 1
		110 o1 consume p1-1 @1
		111 s1 consume p1-1 @1
		200 p1 attempt 2
		201 p1 ack 2
		300 p1 attempt 3
		8000 h phase drain
	`
	c := checkerAfter(t, testConfig(), draining)
	for lacking, want := range map[int]bool{1: true, 2: true, 3: false} {
		read := map[string]bool{}
		for n := 1; n <= 3; n++ {
			read[fmt.Sprint("producer-1-", n)] = n != lacking
		}
		if got := c.WouldMiss(testTopic, read); got != want {
			t.Errorf("without message %d: %v", lacking, got)
		}
	}
}

func TestADrainThatWasEndedEarlyProvesNothingByItsEnd(t *testing.T) {
	events := clean.edit(t, "- 8501 h drained shared", "+ 8900 h backlog shared text=x",
		"+ 7600 p1 attempt 70", "+ 7601 p1 ack 70", "+ 7602 o1 consume p1-70 @50", "+ 7603 o1 finish p1-70 @50").events(t)
	for text, want := range map[string]Status{"x": Fail, BacklogNotAwaited: Inconclusive} {
		events := slices.Clone(events)
		for i := range events {
			if events[i].Text == "x" {
				events[i].Text = text
			}
		}
		for slug, want := range map[string]Status{Drain: want, NoDataLoss: Inconclusive} {
			if p := verdictOf(t, testConfig(), events).property(t, slug); p.Status != want {
				t.Errorf("after the note %q, %s is %s", text, slug, p.Status)
			}
		}
	}
}
