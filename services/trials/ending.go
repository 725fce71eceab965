package trials

import (
	"slices"

	"pestle/internal/appnote"
)

// This file closes a trial, so that no later fault can hide what it has done, or be blamed for it.

// closingRounds limits the waits after a trial's check. Each is followed by new inputs, which may be lost too.
const closingRounds = 2

// ending returns the task that follows a trial's healed fault. It waits for the trial's inputs without
// sending new ones, checks the recovery, and writes the closing note. earlierExits is the number of exits
// before the trial.
func (s *schedule) ending(t *trial, earlierExits int) task {
	began := s.world.Now()
	crashLoop := decide(func() task { return s.recovery.outlastRedeliveries(began, earlierExits) })
	return decide(func() task {
		if !t.done {
			s.world.Note(appnote.Missed{Trial: t.describe()})
		}
		s.recovery.class = t.class // a crash that was not reached leaves only its failed call
		c := s.claims.open(t)
		return inOrder(
			s.recovery.awaitProcesses(),
			c.await(),
			c.awaitRedeliveries(),
			s.recovery.check(t.reachesStandbys(), inOrder(c.report(), s.awaitRest(c))),
			decide(func() task { return s.goOnAfterStall(c) }),
			s.awaitRest(c),
			decide(c.awaitAbsent),
			crashLoop,
			t.epilogue,
			s.closeInvariant(),
			s.note(appnote.Closed{}),
		)
	})
}

// closeWarmUp returns the task that keeps the first trial from being blamed for earlier inputs.
func (s *schedule) closeWarmUp() task {
	return inOrder(s.awaitRest(s.claims.open(s.newTrial("", "", ""))), s.closeInvariant(), s.note(appnote.Closed{}))
}

// awaitRest returns the task that waits for the inputs that have not been reported, such as those of the check.
func (s *schedule) awaitRest(c *claim) task {
	return repeat(func(round int) task {
		if s.recovery.stalled || len(c.owed()) == 0 {
			return nil
		}
		if round == closingRounds {
			c.leaveUndecided(c.owed())
			return nil
		}
		return inOrder(c.await(), c.reportIfWorking())
	})
}

// goOnAfterStall returns the task that checks the instances again after their restart, or nil if no
// further trial is to follow. The trial's inputs may only have waited for that restart.
func (s *schedule) goOnAfterStall(c *claim) task {
	r := s.recovery
	if !r.stalled || s.world.Broken() {
		return nil
	}
	c.reopen()
	switch {
	case r.mayNeedRestart():
	case s.peersMayFollow():
		s.stalledBy = append(s.stalledBy, r.class)
	case s.crashesMayFollow():
		s.needsRestarts = true
	default:
		return nil
	}
	return r.checkAfterRestart(c.trial.reachesStandbys())
}

// crashesMayFollow reports whether the run goes on after the service has not recovered as it promises.
// Many services never reconnect, and that must not hide what their crashes lose.
func (s *schedule) crashesMayFollow() bool {
	hasCrashes := slices.ContainsFunc(s.upcoming, func(t *trial) bool { return !t.troublesPeers })
	return hasCrashes && s.plan.Standard.Only == "" && troublesPeers(s.recovery.class)
}

// peersMayFollow is like crashesMayFollow for a stall after a fault on an instance, which must not hide what
// an outage does.
func (s *schedule) peersMayFollow() bool {
	wasOnInstance := s.recovery.class == appnote.Deployment || s.recovery.class == appnote.Crash
	hasPeers := slices.ContainsFunc(s.upcoming, func(t *trial) bool { return t.troublesPeers })
	return wasOnInstance && hasPeers && s.plan.Standard.Only == ""
}
