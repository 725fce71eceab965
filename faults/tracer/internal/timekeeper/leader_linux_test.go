//go:build amd64 || arm64

package timekeeper

import (
	"net/netip"
	"testing"
)

func TestAJumpLeavesFollowersTimeToMakeIt(t *testing.T) {
	for name, test := range map[string]struct {
		followers               int
		quiet, surveyTook, want int64
	}{
		"alone":                    {0, 0, 50 * millisecond, smallestJump},
		"with quick followers":     {2, 0, millisecond, 15 * millisecond},
		"with slow followers":      {2, 0, 50 * millisecond, 200 * millisecond},
		"the same in a quiet wait": {2, second, 50 * millisecond, 15 * millisecond},
	} {
		l := &leader{Keeper: &Keeper{pace: pace{Quiet: test.quiet}}, members: make([]*member, test.followers)}
		if got := l.shortestJump(test.surveyTook); got != test.want {
			t.Errorf("%s: the next timer must be %d ns ahead, want %d", name, got, test.want)
		}
	}
}

func TestOnlyAFullQueueLetsTheClockPassAConnectionAttempt(t *testing.T) {
	server := netip.MustParseAddrPort("10.0.0.1:80")
	client := netip.MustParseAddrPort("10.0.0.2:1000")
	queued := end{Local: server, Peer: netip.MustParseAddrPort("10.0.0.2:999")}
	full := queued
	full.QueueFull = true
	dialing := end{Local: client, Peer: server, Sending: true, OwnClient: true}
	sending := end{Local: client, Peer: server, Established: true, Sent: 10, OwnClient: true}
	for name, test := range map[string]struct {
		ends    []end
		mayJump bool
	}{
		"a SYN to a server with room":    {[]end{queued, dialing}, false},
		"a SYN to a full queue":          {[]end{full, dialing}, true},
		"the same from the service":      {[]end{full, {Local: client, Peer: server, Sending: true}}, false},
		"a handshake that cannot finish": {[]end{full, sending, {Local: server, Peer: client, Handshaking: true}}, true},
		"data on a complete connection":  {[]end{full, sending, {Local: server, Peer: client, Established: true}}, false},
	} {
		l := &leader{Keeper: &Keeper{}}
		if obstacle := l.checkConnections(test.ends); (obstacle == "") != test.mayJump {
			t.Errorf("%s: the obstacle is %q", name, obstacle)
		}
	}
}

func TestOnlyAPeerThatNeverServedInTheRunStopsTheSkipping(t *testing.T) {
	server := netip.MustParseAddrPort("10.0.0.1:80")
	client := netip.MustParseAddrPort("10.0.0.2:1000")
	for peer, wantsStop := range map[netip.AddrPort]bool{server: false, netip.MustParseAddrPort("10.0.0.1:81"): true} {
		l := &leader{Keeper: &Keeper{}, servers: map[netip.AddrPort]bool{}}
		l.checkConnections([]end{
			{Local: client, Peer: server, Established: true, Dialer: "client"},
			{Local: server, Peer: client, Established: true},
		})
		halfOpen := end{Local: netip.MustParseAddrPort("10.0.0.2:1001"), Peer: peer, Established: true, Dialer: "client"}
		obstacle := l.checkConnections([]end{halfOpen})
		if hasStopped := l.stopped != ""; hasStopped != wantsStop {
			t.Errorf("a half-open connection to %s: the reason to stop is %q", peer, l.stopped)
		}
		if !wantsStop && obstacle == "" {
			t.Errorf("a half-open connection to %s allows a jump", peer)
		}
	}
}
