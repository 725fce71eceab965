package nsqclient

import "testing"

func states() []State {
	return []State{Disconnected, Connecting, Authenticating, Ready, Streaming, Backoff, Fatal}
}

func TestEveryPairIsDefined(t *testing.T) {
	if len(machine) != len(states())+1 {
		t.Fatalf("the machine has %d states, the test knows %d", len(machine)-1, len(states()))
	}
	for _, from := range states() {
		for s := range closed + 1 {
			next := machine[from][s]
			if next.do == undefined || (next.do == ignore) != (next.to == 0) {
				t.Errorf("state %d, signal %d: %+v", from, s, next)
			}
		}
	}
}

// The connection state machine has no dead end: from every state, it can reach both a
// working state and Disconnected.
func TestNoStateIsASink(t *testing.T) {
	for _, from := range states() {
		reached := map[State]bool{}
		var visit func(State)
		visit = func(at State) {
			for _, next := range machine[at] {
				if next.to != 0 && !reached[next.to] {
					reached[next.to] = true
					visit(next.to)
				}
			}
		}
		visit(from)
		if !reached[Disconnected] || !reached[Ready] || !reached[Streaming] {
			t.Errorf("from state %d only %v can be reached", from, reached)
		}
		if from != Disconnected && machine[from][closed].to != Disconnected {
			t.Errorf("state %d cannot be closed", from)
		}
	}
}
