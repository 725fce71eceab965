package faults

import "testing"

// The run waits for a broker's only kill, although a consumer has been killed.
func TestAConsumersKillDoesNotStandInForABrokers(t *testing.T) {
	for target, needed := range map[string]bool{"consumer-single-1": true, "broker-2": false} {
		first := at(0, Kill, target, 100)
		late := after(Event{Fault: 1, Delay: 5 * second}, Kill, "broker-1", 100)
		first.Ref, late.Ref = 1, 2
		s := New([]Fault{first, late}, nil, 4*second)
		s.Due(0)
		s.Effective(1, 0)
		if got := s.Needed(2, 3*second); got != needed {
			t.Errorf("after a kill of %s, the triggered kill is needed: %v, want %v", target, got, needed)
		}
	}
}
