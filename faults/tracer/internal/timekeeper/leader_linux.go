//go:build amd64 || arm64

package timekeeper

import (
	"encoding/json"
	"maps"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"pestle/faults/tracer/internal/tracee"
	"pestle/faults/tracer/internal/wake"
	"pestle/internal/runclock"
)

// This file decides when and how far the clock jumps.

const (
	// smallestJump leaves a timer that is about to fire to the kernel, so that no thread wakes
	// during a jump.
	smallestJump = 300 * microsecond
	// retryAfter is the real time between two attempts while something other than a thread is in the way.
	retryAfter = 2 * millisecond
	// heldRetryAfter takes its place during a hold, when a survey only looks for peers outside the run.
	heldRetryAfter = 100 * millisecond
	// confirmWithin is the real time after which timers fire although a follower has not confirmed a jump.
	confirmWithin = 500 * millisecond
)

// leader is the part of a Keeper that decides.
type leader struct {
	*Keeper
	members  []*member
	expected map[string]*expectation // by the follower's name

	holds      int
	exactUntil int64
	coarse     int                 // number of jumps that made a timer late
	late       int                 // number of those that made a timer of the service under test noticeably late
	retryAt    int64               // the machine's time before which no jump is attempted
	inside     map[connection]bool // the connections whose two ends have been seen in the run
	unmatched  map[connection]bool // the outgoing connections that had no other end in the previous survey

	servers map[netip.AddrPort]bool // the addresses at which a process of the run has been seen to listen

	round      int    // number of the latest survey that the followers were asked for
	asking     bool   // that survey is in progress
	confirming bool   // it is to confirm the one before it
	checkedAt  int64  // the machine's time at which the connections were last checked
	askedAt    int64  // the machine's time at which it began
	own        report // the leader's part of it
	cpuTime    int64  // the sum in the previous survey
	stillSince int64  // the machine's time at which that sum was first seen
	confirmBy  int64  // the machine's time until which the followers may confirm a jump, or 0

	obstacles  map[string]int64 // for how long each has prevented jumps since the latest status
	lastTry    int64
	retriedFor string // the obstacle for which the next attempt waits, or ""
}

// connection is a TCP connection, as one of its ends sees it.
type connection struct{ local, peer netip.AddrPort }

// Lead returns the Keeper that decides the jumps. Followers connect to the listening socket, unless
// that is -1.
func Lead(loop *wake.Loop, listener int) (*Keeper, error) {
	k, err := newKeeper(loop)
	if err != nil {
		return nil, err
	}
	k.leader = &leader{Keeper: k, expected: map[string]*expectation{}, obstacles: map[string]int64{}, lastTry: realNow()}
	k.leader.servers = map[netip.AddrPort]bool{}
	if listener >= 0 {
		err = loop.AddListener(listener, k.leader.admit)
	}
	return k, err
}

func (l *leader) advance() {
	if !l.finishJump() || l.endDueWaits() || l.stopped != "" || realNow() < l.retryAt {
		return
	}
	if l.retriedFor != "" { // the wait before this attempt
		l.blame(l.retriedFor)
		l.retriedFor = ""
	}
	if absent := l.findAbsent(); absent != "" {
		l.blame(absent + " was not on the clock")
		return
	}
	if !l.asking && !l.beginSurvey() {
		return
	}
	if i := slices.IndexFunc(l.members, func(m *member) bool { return m.report == nil }); i >= 0 {
		l.blame(l.members[i].obstacle())
		return
	}
	l.asking = false
	l.backoff = 0
	reports := []report{l.own}
	for _, m := range l.members {
		reports = append(reports, *m.report)
	}
	l.decide(reports)
	if l.confirming { // a real timer may fire during any pause
		l.beginSurvey()
	}
}

// beginSurvey asks the followers for their reports, and reports whether the leader's own threads sleep.
func (l *leader) beginSurvey() bool {
	l.setQuiet(max(l.Now()-l.exactUntil, 0))
	relist := len(l.unmatched) > 0
	if relist {
		l.network.listedAt = 0
	}
	own, awake, idle := l.survey(!l.confirming)
	if !idle {
		l.blame(keptRunning(awake))
		return false
	}
	l.own = own
	l.round++
	l.askedAt = realNow()
	l.asking = true
	for _, m := range l.members {
		m.report = nil
		m.send(message{Kind: askReport, Round: l.round, Pace: l.pace, First: !l.confirming, Relist: relist})
	}
	return true
}

// setQuiet records for how long the jumps have not had to be exact.
func (l *leader) setQuiet(quiet int64) {
	changed := l.pace
	changed.Quiet = quiet
	l.setPace(changed)
}

func keptRunning(process string) string {
	if process == "" {
		return ""
	}
	return process + " hardly ever slept"
}

// blame attributes the real time since the previous attempt to an obstacle, unless that is "".
func (l *leader) blame(obstacle string) {
	now := realNow()
	if obstacle != "" {
		l.obstacles[obstacle] += now - l.lastTry
	}
	l.lastTry = now
}

// decide makes the clock jump, if the reports of all tracers allow it.
func (l *leader) decide(reports []report) {
	all := report{Next: noTimers}
	for _, r := range reports {
		all.CPUTime += r.CPUTime
		all.Partial = all.Partial || r.Partial
		all.Next = all.Next.earlier(r.Next)
		all.Ends = append(all.Ends, r.Ends...)
		if r.Obstacle != "" {
			all.Obstacle = r.Obstacle
		}
		if r.Stopped != "" {
			l.stop(r.Stopped)
		}
	}
	// The tracers report at different moments. All slept at once if two surveys in a row agree.
	unchanged := all.CPUTime == l.cpuTime
	l.cpuTime = all.CPUTime
	if !unchanged {
		l.stillSince = realNow()
	}
	l.confirming = all.Partial || len(reports) > 1 && !unchanged
	if l.confirming {
		l.skipUselessSurvey(all.Next)
		return
	}
	l.checkedAt = realNow()
	if obstacle := l.checkConnections(all.Ends); obstacle != "" {
		all.Obstacle = obstacle
	}
	l.blame(all.Obstacle)
	l.retriedFor = all.Obstacle
	switch {
	case l.holds > 0 && len(l.members) > 0 && len(l.unmatched) == 0:
		l.retryAt = realNow() + heldRetryAfter
	case all.Obstacle != "" || l.stopped != "" || l.holds > 0 || all.Next.Any == never:
		l.retryAt = realNow() + retryAfter
	default:
		l.jumpToNext(all.Next)
	}
}

// skipUselessSurvey waits for a timer that is too near for a jump, unless the connections are due for a check.
func (l *leader) skipUselessSurvey(next timers) {
	if next.Any-l.Now() < l.shortestJump(0) && realNow()-l.checkedAt < heldRetryAfter {
		l.confirming = false
		l.retryAt = next.Any - l.offset
	}
}

// jumpToNext jumps to the next timer, or by the grain if only short timers come before that.
func (l *leader) jumpToNext(next timers) {
	const noticeable = 100 * millisecond
	now := l.Now()
	if next.Any-now < l.shortestJump(realNow()-l.askedAt) {
		l.retryAt = next.Any - l.offset
		return
	}
	to := l.pace.target(next, now)
	// The kernel would give the files from before and after a long jump the same time.
	settled := l.stillSince + stampLag
	if to-now > max(2*largestGrain, l.pace.wideGrain(now)) && realNow() < settled {
		l.retryAt = settled
		return
	}
	if to > next.Any {
		l.coarse++
	}
	if to-noticeable > next.UnderTest {
		l.late++
	}
	l.jumpBy(to - now)
}

// shortestJump returns how far ahead the next timer must be. The kernel must not fire it before every
// follower has made the jump, which takes about as long as the survey that has just ended. A
// long quiet wait has no work whose times could disagree, and a wide margin would prevent most of its jumps.
func (l *leader) shortestJump(surveyTook int64) int64 {
	const withFollowers, surveys = 15 * millisecond, 4
	switch {
	case len(l.members) == 0:
		return smallestJump
	case l.pace.Quiet > 0:
		return withFollowers
	}
	return max(withFollowers, surveys*surveyTook)
}

// checkConnections returns a clause about a connection that forbids a jump now, or "". It stops the
// skipping if a process has connected to a peer that is not on the clock. A follower learns of a
// connection that its program has yet to accept only from a new listing, so that takes a second survey.
func (l *leader) checkConnections(ends []end) (obstacle string) {
	byConnection := make(map[connection]end, len(ends))
	full := map[netip.AddrPort]bool{}
	for _, e := range ends {
		byConnection[connection{e.Local, e.Peer}] = e
		if e.QueueFull {
			full[e.Local] = true
		}
	}
	inside := make(map[connection]bool, len(ends))
	unmatched := map[connection]bool{}
	for _, e := range ends {
		c := connection{e.Local, e.Peer}
		other, seen := byConnection[connection{e.Peer, e.Local}]
		inside[c] = seen || l.inside[c]
		if seen && e.Dialer != "" {
			l.servers[e.Peer] = true
		}
		isTurnedAway := full[e.Peer] && (!seen || other.Handshaking)
		switch {
		case isTurnedAway && e.OwnClient:
			// TCP's retries achieve nothing until the server wakes up. The next one comes in real time, so a
			// jump can delay the connection. That must not happen to a process under test.
		case e.Sending || seen && e.Established && other.Received < e.Sent:
			obstacle = "data to " + e.Peer.String() + " was in transit"
		case inside[c] || !e.Established:
		case e.Dialer != "" && l.servers[e.Peer]: // the server has dropped the handshake, or has died
			obstacle = "a connection to " + e.Peer.String() + " had no other end"
		case e.Dialer != "" && len(l.members) > 0 && !l.unmatched[c]:
			unmatched[c] = true
			obstacle = outsidePeer(e.Dialer, e.Peer.String())
		case e.Dialer != "":
			l.stop(outsidePeer(e.Dialer, e.Peer.String()))
		default:
			obstacle = "a client outside the run was connected to " + e.Local.String()
		}
	}
	l.inside = inside
	l.unmatched = unmatched
	return obstacle
}

// jumpBy sets the clock of every tracer. No timer fires until all have confirmed it, because a
// process must not get a request from its future.
func (l *leader) jumpBy(length int64) {
	j := jump{At: machineTime(unix.CLOCK_REALTIME), Offset: l.offset + length}
	for _, m := range l.members {
		m.confirmed = false
		m.send(message{Kind: setClock, Jumps: []jump{j}})
	}
	l.setOffset(j)
	l.confirmBy = realNow() + confirmWithin
	if l.finishJump() {
		l.endDueWaits()
	}
}

// finishJump lets the followers go on once all have confirmed a jump. It reports whether no jump
// is in progress any more.
func (l *leader) finishJump() bool {
	if l.confirmBy == 0 {
		return true
	}
	if slices.ContainsFunc(l.members, func(m *member) bool { return !m.confirmed }) && realNow() < l.confirmBy {
		return false
	}
	l.confirmBy = 0
	for _, m := range l.members {
		m.send(message{Kind: goOn})
	}
	return true
}

// enterRequest answers a request of package runclock. Only the leader's processes steer the clock.
func (k *Keeper) enterRequest(th *thread, args Arguments) {
	result := 0
	switch l, request := k.leader, runclock.Request(args[1]); {
	case request == runclock.AskWatch: // the tracer answers it
		return
	case request == runclock.AskPatience:
		th.process.patient = true
	case l == nil:
	case request == runclock.AskHold:
		l.holds++
	case request == runclock.AskRelease:
		l.holds--
		l.retryAt = 0
	case request == runclock.AskExpect:
		l.expect(th.process.readName(args), 1)
	case request == runclock.AskDismiss:
		l.expect(th.process.readName(args), -1)
	case request == runclock.AskExact:
		l.exactUntil = l.Now() + min(int64(args[2]), longestWait)
		l.setQuiet(0)
		l.asking = false // a survey in progress may count on late timers
	case request == runclock.AskLeeway:
		l.setPace(pace{Leeway: runclock.Leeway(args[2]), Since: l.Now()})
		l.asking = false
	case request == runclock.AskStatus:
		text, _ := json.Marshal(l.status()) // it has only numbers and strings
		result = min(len(text), int(args[3]))
		th.process.write(args[2], text[:result])
	}
	k.Answer(th.tid, result)
}

// Answer completes the request of package runclock at which a thread is stopped.
func (k *Keeper) Answer(tid, result int) { tracee.SetResult(tid, int64(runclock.Answered+result)) }

func (l *leader) status() runclock.Status {
	s := runclock.Status{
		Skipped: time.Duration(l.offset), Jumps: len(l.files.jumps), CoarseJumps: l.coarse, LateJumps: l.late,
		Stopped: l.stopped, Privileged: l.privileged,
	}
	for _, obstacle := range slices.Sorted(maps.Keys(l.obstacles)) {
		if l.obstacles[obstacle] > l.obstacles[s.Obstacle] {
			s.Obstacle = obstacle
		}
	}
	clear(l.obstacles)
	for _, m := range l.members {
		if m.name != "" {
			s.Members = append(s.Members, m.name)
		}
	}
	return s
}
