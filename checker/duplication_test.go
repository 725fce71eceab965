package checker

import (
	"testing"
	"time"
)

func TestARetryIsStoredAgainOnlyIfItsKeyMayBeForgotten(t *testing.T) {
	const retried script = `
		0    h  phase boot
		100  p1 attempt 1
		110  p1 unknown 1
		3000 p1 attempt 1
		3100 p1 ack 1 pos=0/2`
	const early, late = "+ 500 o1 consume p1-1 @1 pos=0/1", "+ 9000 o1 consume p1-1 @1 pos=0/1"
	const killed, back = "+ 1000 h fault kill broker-1 effective 1", "+ 1100 h fault kill broker-1 ended 1"
	short, long := Duplication{KeyWindow: int64(2 * time.Second)}, Duplication{KeyWindow: int64(5 * time.Second)}
	for name, c := range map[string]struct {
		rules Duplication
		edits []string
		fails bool
	}{
		"keys last for ever":                  {Duplication{}, []string{early, killed, back}, true},
		"after the window":                    {short, []string{early}, false},
		"within the window":                   {long, []string{early}, true},
		"within the window, read after it":    {long, []string{late}, true},
		"the clock jumped":                    {long, []string{early, "+ 1000 h fault clock-jump broker-1 effective 1"}, false},
		"the clock of the window cannot jump": {Duplication{KeyWindow: long.KeyWindow, IgnoresWallClock: true}, []string{early, "+ 1000 h fault clock-jump broker-1 effective 1"}, true},
		"more copies than sends":              {short, []string{early, "+ 4000 o1 consume p1-1 @3 pos=0/3"}, true},
		"consumed before a restart":           {Duplication{ForgetsConsumed: true}, []string{early, killed, back}, false},
		"consumed after a restart":            {Duplication{ForgetsConsumed: true}, []string{late, killed, back}, true},
		"removable, with a restart":           {Duplication{ForgetsAny: true}, []string{late, killed, back}, false},
		"removable, without a restart":        {Duplication{ForgetsAny: true, ForgetsConsumed: true}, []string{early}, true},
	} {
		cfg := testConfig()
		cfg.Idempotent, cfg.Duplication = true, c.rules
		v := verdictOf(t, cfg, retried.edit(t, c.edits...).events(t))
		if p := v.property(t, DeliveryGuarantee); (p.Status == Fail) != c.fails || !c.fails && p.Obligations.Excused["key-forgotten"] != 1 {
			t.Errorf("%s: want a failure: %t\n%s", name, c.fails, explain(v))
		}
	}
}

func TestForwardingExcusesOnlyRedeliveries(t *testing.T) {
	const twice script = `
		0     h  phase boot
		100   p1 attempt 1
		500   o1 consume p1-1 @1
		600   o1 consume p1-1 @1
		60000 h  phase end`
	for _, c := range []struct {
		forwards bool
		outcome  string
		want     Status
	}{{false, "ack", Fail}, {true, "ack", Pass}, {true, "fail", Fail}} {
		cfg := testConfig()
		cfg.Duplication.Forwards = c.forwards
		if v := verdictOf(t, cfg, twice.edit(t, "+ 200 p1 "+c.outcome+" 1").events(t)); v.property(t, DeliveryGuarantee).Status != c.want {
			t.Errorf("%+v\n%s", c, explain(v))
		}
	}
}

func TestALateReadDoesNotExcuseACopyThatWasStoredWithinTheWindow(t *testing.T) {
	const retried script = `
		0    h  phase boot
		100  p1 attempt 1
		110  p1 unknown 1
		1000 p1 attempt 1
		1100 p1 ack 1
		9000 o1 consume p1-1 @1
		9001 o1 consume p1-1 @2`
	pause := []string{"+ 90 h fault pause broker-1 effective 1", "+ 8000 h fault pause broker-1 ended 1"}
	for name, c := range map[string]struct {
		edits []string
		fails bool
	}{
		"without a fault":                    {nil, true},
		"a paused broker held the first try": {pause, false},
	} {
		cfg := testConfig()
		cfg.Idempotent, cfg.Duplication = true, Duplication{KeyWindow: int64(5 * time.Second)}
		v := verdictOf(t, cfg, retried.edit(t, c.edits...).events(t))
		if (v.property(t, DeliveryGuarantee).Status == Fail) != c.fails {
			t.Errorf("%s: want a failure: %t\n%s", name, c.fails, explain(v))
		}
	}
}
