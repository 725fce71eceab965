package consensus

import "testing"

func TestFetchTimeoutForgetsASlowResponseOnceALargeOneIsQuick(t *testing.T) {
	var timeout fetchTimeout
	timeout.noteResponse(40, 32<<10)
	timeout.noteResponse(0, 200)
	timeout.noteResponse(10, 32<<10)
	if got := timeout.ticks(); got != 80 {
		t.Errorf("after a small quick response and a large slow one, the timeout is %d ticks, want 80", got)
	}
	timeout.noteResponse(0, 30<<10)
	if got := timeout.ticks(); got != fetchTicks {
		t.Errorf("after a large quick response, the timeout is %d ticks, want %d", got, fetchTicks)
	}
}
