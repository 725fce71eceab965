package checker

import (
	"fmt"
	"strings"
	"testing"
)

func TestSlowFinishExplainsOnlyAPossibleTimeout(t *testing.T) {
	const published = `
		0   h  phase boot
		100 p1 attempt 1
		200 p1 ack 1`
	// The message timeout is 5 s.
	const prompt script = published + `
		500 o1 consume p1-1 @1
		510 o1 finish p1-1 @1`
	const delayed script = published + `
		5900 o1 consume p1-1 @1
		5910 o1 finish p1-1 @1`
	const (
		pending    = "+ 530 o1 finish-pending p1-1 @1 attempts=1"
		uncounted  = "+ 6000 o1 consume p1-1 @1 attempts=1"
		again      = "+ 6000 o1 consume p1-1 @1 attempts=2"
		summarised = "+ 4000 p1 attempt 2" // any event after the finish has settled
	)
	forgetful := testConfig()
	forgetful.Unpromised = map[string]string{AckFinality: "the system does not promise it"}
	for _, test := range []struct {
		name   string
		script script
		edits  []string
		fails  bool
	}{
		{"the finish was taken at once", prompt, []string{again}, true},
		{"it was never taken", prompt, []string{pending, again}, false},
		{"it was never taken, and only a summary is left", prompt, []string{pending, summarised, again}, false},
		{"the same without a count", prompt, []string{pending, summarised, uncounted}, false},
		{"it was taken at once, and only a summary is left", prompt, []string{summarised, again}, true},
		{"it was slow but in time, and only a summary is left", prompt, []string{pending, "+ 900 o1 finish-taken p1-1 @1 attempts=1", summarised, again}, true},
		{"it explains only one redelivery of a summary", prompt, []string{pending, summarised, uncounted, "+ 11000 p1 attempt 3", "+ 12000 o1 consume p1-1 @1 attempts=1"}, true},
		{"it was taken after the timeout", prompt, []string{pending, "+ 5700 o1 finish-taken p1-1 @1 attempts=1", again}, false},
		{"it was slow, but in time", prompt, []string{pending, "+ 900 o1 finish-taken p1-1 @1 attempts=1", again}, true},
		{"no timeout can have passed", prompt, []string{pending, "+ 900 o1 consume p1-1 @1 attempts=2"}, true},
		{"only the next finish was slow", prompt, []string{again, "+ 6030 o1 finish-pending p1-1 @1 attempts=2"}, true},
		{"the next finish was slow, with the same count", prompt, []string{uncounted, "+ 6030 o1 finish-pending p1-1 @1 attempts=1"}, true},
		{"both finishes were slow, with the same count", prompt, []string{pending, uncounted, "+ 6030 o1 finish-pending p1-1 @1 attempts=1"}, false},
		{"an earlier finish was slow, with the same count", prompt, []string{pending, uncounted, "+ 12000 o1 consume p1-1 @1 attempts=1"}, true},
		{"a late delivery's finish crossed the next", delayed, []string{"+ 5930 o1 finish-pending p1-1 @1 attempts=1", again}, false},
		{"a late delivery's finish was taken well before", delayed, []string{"+ 5931 o1 finish-taken p1-1 @1 attempts=1", "+ 6400 o1 consume p1-1 @1 attempts=2"}, true},
		{"a late delivery's finish was taken at once", delayed, []string{again}, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			for _, cfg := range []Config{forgetful, testConfig()} {
				v := verdictOf(t, cfg, test.script.edit(t, test.edits...).events(t))
				if fails := v.property(t, DeliveryGuarantee).Status == Fail; fails != test.fails {
					t.Errorf("fails is %v, want %v\n%s", fails, test.fails, explain(v))
				}
				if !test.fails && v.property(t, AckFinality).Status == Fail {
					t.Errorf("the finish counts as durable\n%s", explain(v))
				}
			}
		})
	}
}

func TestLaterDeliveriesDoNotProveAFinishThatTheBrokerHasNotTaken(t *testing.T) {
	base := script("0 h phase boot\n1 o1 connected target=broker-1\n6000 o1 consume p1-1 @1 attempts=2 target=broker-1")
	for n := 1; n <= 8; n++ {
		at := 100 * n
		base += script(fmt.Sprintf("\n%d p1 attempt %d\n%d p1 ack %[2]d\n%[4]d o1 consume p1-%[2]d @%[2]d target=broker-1", at, n, at+1, at+2))
	}
	for name, c := range map[string]struct {
		edits []string
		fails bool
	}{
		"it was taken at once":     {fails: true},
		"it was refused":           {edits: []string{"+ 103 o1 finish-pending p1-1 @1 attempts=1"}},
		"the note came late":       {edits: []string{"+ 900 o1 finish-pending p1-1 @1 attempts=1"}},
		"it was slow, but in time": {edits: []string{"+ 122 o1 finish-pending p1-1 @1 attempts=1", "+ 130 o1 finish-taken p1-1 @1 attempts=1"}, fails: true},
	} {
		v := verdictOf(t, testConfig(), base.edit(t, c.edits...).events(t))
		for _, slug := range []string{AckFinality, DeliveryGuarantee} {
			if fails := v.property(t, slug).Status == Fail; fails != c.fails {
				t.Errorf("%s: %s fails is %v, want %v\n%s", name, slug, fails, c.fails, explain(v))
			}
		}
	}
}

func TestAViolationGivesNoTimeThatASummaryLacks(t *testing.T) {
	const redelivered script = `
		0 h phase boot
		1 o1 connected
		100 p1 attempt 1
		102 p1 ack 1
		500 o1 consume p1-1 @1
		510 o1 finish p1-1 @1`
	for want, edits := range map[string][]string{
		"its previous delivery at 0.500000 s": {"+ 600 o1 consume p1-1 @1 attempts=2"},
		"its previous delivery":               {"+ 4500 o1 consume p1-1 @1 attempts=2"}, // after the finish has settled
	} {
		cfg := testConfig()
		cfg.Streams = cfg.Streams[:1]
		v := verdictOf(t, cfg, redelivered.edit(t, edits...).events(t))
		if list := v.property(t, DeliveryGuarantee).Violations; len(list) != 1 || !strings.HasSuffix(list[0].Detail, want) {
			t.Errorf("want one violation that ends with %q, got %+v", want, list)
		}
		for _, violation := range v.property(t, AckFinality).Violations {
			if strings.HasSuffix(violation.Detail, "by 0.100000 s") {
				t.Errorf("the time of the send stands for that of the finish: %s", violation.Detail)
			}
		}
	}
}
