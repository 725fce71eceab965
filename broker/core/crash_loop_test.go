package core

import (
	"testing"

	"pestle/broker/step"
)

// crashTwice has two consumers in a row disconnect while they hold message a.
func crashTwice(r *rig) {
	r.dial().publish("t", "a", "b")
	for _, want := range []string{"a/1", "a/2"} {
		c := r.consumer("t", "ch", 1)
		c.want(want)
		c.hangUp()
		r.settle()
	}
}

func TestCrashLoopDoesNotUseUpAttempts(t *testing.T) {
	r := newRig(t, step.Config{})
	crashTwice(r)
	if s := r.stats("t", "ch"); s.InFlight != 1 || s.Depth != 1 {
		t.Errorf("%d messages are in flight and %d wait, want 1 and 1", s.InFlight, s.Depth)
	}
	if wrong := r.core.delivery.Miscounted(); wrong != "" {
		t.Error(wrong)
	}
	c := r.consumer("t", "ch", 2)
	wantBodies(t, finishAll(c), "b")
	r.pass(60*second - 1)
	c.want()
	r.pass(1)
	c.want("a/3")
	c.hangUp()
	r.consumer("t", "ch", 2).want()
}

func TestAbandonedMessageEndsWithItsChannel(t *testing.T) {
	for _, kind := range []step.RequestKind{step.ReqEmpty, step.ReqDelete} {
		r := newRig(t, step.Config{})
		crashTwice(r)
		r.request(step.Request{Kind: kind, Topic: "t", Channel: "ch"})
		c := r.consumer("t", "ch", 2)
		r.pass(61 * second)
		c.want()
		if s := r.stats("t", "ch"); s.InFlight != 0 || s.TimeoutCount != 0 {
			t.Errorf("request %d: %d messages are in flight and %d timed out, want none", kind, s.InFlight, s.TimeoutCount)
		}
	}
}
