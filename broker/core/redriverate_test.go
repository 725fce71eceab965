package core

import (
	"testing"

	"pestle/broker/step"
)

func TestRedriveKeepsItsRateFromTheStart(t *testing.T) {
	c := withDeadLetters(t, 12)
	c.must(1, redrive(step.ReqSet, `{"rate": 1}`))
	c.pass(second / 2)
	for want := int64(1); want <= 8; want++ {
		if got := c.nodes[1].stats("t", "ch").Redriven; got != want {
			t.Fatalf("%d messages have returned in second %d", got, want)
		}
		c.pass(second)
	}
}

func TestSeeksDoNotSpeedUpARedrive(t *testing.T) {
	c := newPolicyRig(t, 1, step.Config{}, `{"max_attempts": 1}`)
	c.kills("a", "b", "c")
	c.must(1, redrive(step.ReqSet, `{"rate": 1}`))
	for range 3 {
		c.pass(50 * step.Millisecond)
		c.must(1, seekTo(step.AtEarliest, 0))
	}
	c.wantStored("t.dead", "b", "c")
	c.pass(3 * second)
	c.wantConsumed("a", "b", "c")
}
