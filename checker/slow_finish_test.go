package checker

import "testing"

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
		pending = "+ 530 o1 finish-pending p1-1 @1 attempts=1"
		again   = "+ 6000 o1 consume p1-1 @1 attempts=2"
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
		{"it was taken after the timeout", prompt, []string{pending, "+ 5700 o1 finish-taken p1-1 @1 attempts=1", again}, false},
		{"it was slow, but in time", prompt, []string{pending, "+ 900 o1 finish-taken p1-1 @1 attempts=1", again}, true},
		{"no timeout can have passed", prompt, []string{pending, "+ 900 o1 consume p1-1 @1 attempts=2"}, true},
		{"only the next finish was slow", prompt, []string{again, "+ 6030 o1 finish-pending p1-1 @1 attempts=2"}, true},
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
