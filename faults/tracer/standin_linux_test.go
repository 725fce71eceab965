package tracer

import (
	"testing"
	"time"
)

// The peer acknowledges the request at which a silence began, however late a busy machine delivers it.
// Otherwise TCP's limit would end the silence, and rescue a service that has no timeout.
func TestOnlyDataAfterTheRequestLimitsASilence(t *testing.T) {
	const sending = 15 * time.Minute
	for name, test := range map[string]struct {
		awaitsRequest bool
		writes        []time.Duration
		limit         time.Duration
	}{
		"a prompt request":            {true, []time.Duration{0}, 0},
		"a late request":              {true, []time.Duration{5 * time.Second}, 0},
		"a late request in two parts": {true, []time.Duration{5 * time.Second, 5*time.Second + requestTime/2}, 0},
		"data after a late request":   {true, []time.Duration{5 * time.Second, 8 * time.Second}, 8*time.Second + sending},
		"data on an idle connection":  {false, []time.Duration{0}, sending},
	} {
		s := silence{limits: tcpLimits{sending: sending}, awaitsRequest: test.awaitsRequest}
		for _, at := range test.writes {
			s.wrote(int64(at))
		}
		if s.limit != test.limit {
			t.Errorf("%s: the limit is %v, want %v", name, s.limit, test.limit)
		}
	}
}

// The default keepalive of Linux ends a silence after 131 minutes, which is no recovery.
func TestASilenceEndsEarlyOnlyIfTCPWouldEndItInTime(t *testing.T) {
	for name, test := range map[string]struct {
		limit, inTime time.Duration
		isOver        bool
	}{
		"no limit":              {0, time.Hour, false},
		"a limit in time":       {15 * time.Minute, time.Hour, true},
		"a limit that is late":  {131 * time.Minute, time.Hour, false},
		"the same, but unbound": {131 * time.Minute, 0, true},
	} {
		s := silence{limit: test.limit, longest: 6 * time.Minute, inTime: test.inTime}
		if got := s.isOver(int64(10 * time.Minute)); got != test.isOver {
			t.Errorf("%s: the silence is over: %v, want %v", name, got, test.isOver)
		}
	}
}
