package trials

import (
	"slices"
	"strconv"
	"strings"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services"
)

// schedule runs the trials of "faults: standard", one after another.
type schedule struct {
	*bench
	budget   budget
	claims   *claims
	renewal  renewal
	current  *trial   // nil before the first trial
	upcoming []*trial // the trials that have yet to get their turn
	last     []*trial // the trials that follow those, once the effects have settled

	invariant invariant

	stalledBy []appnote.Class // the classes of faults on instances after which the application needed a restart

	resting       bool // the next trial waits for World.MayInject
	aimed         bool // a trial at a step has begun
	needsRestarts bool // the application has stalled after trouble with a peer, so it gets no more of that
}

func newSchedule(b *bench) *schedule {
	return &schedule{bench: b, budget: budget{bench: b}, claims: newClaims(b), renewal: renewal{bench: b}}
}

// list returns the trials of the parts that the plan does not skip, apart from the malformed inputs.
// Crashes find most losses, and leave fresh instances, so they come before the trouble with peers.
func (s *schedule) list() []*trial {
	part := func(name string, list func() []*trial) []*trial {
		if !s.plan.Standard.Has(name) {
			return nil
		}
		return list()
	}
	c, d, o := &crashes{s.bench}, &deployments{s.bench}, &outages{s.bench}
	calls := &failedCalls{bench: s.bench}
	b, p, r := &backlogs{s.bench}, &poisons{s.bench}, &races{s.bench}
	onInstances := slices.Concat(
		part(services.StandardSteps, c.stepTrials),
		part(services.StandardBacklogs, b.crashTrials),
		part(services.StandardRaces, r.heldRaces),
		part(services.StandardDeployments, d.deploymentTrials),
		part(services.StandardJoins, d.joinTrials),
		part(services.StandardRestarts, c.restartTrials),
	)
	onPeers := slices.Concat(
		part(services.StandardOutages, o.outageTrials),
		part(services.StandardStores, o.storeTrials),
		part(services.StandardCalls, calls.callTrials),
		part(services.StandardBacklogs, b.errorTrials),
		part(services.StandardRaces, r.delayedRaces),
		part(services.StandardPoison, p.poisonTrials),
	)
	return slices.Concat(onInstances, s.renewal.requested(), onPeers)
}

// choose sets the trials of this seed.
func (s *schedule) choose() {
	if s.plan.Standard.Has(services.StandardInputs) {
		s.last = (&badInputs{s.bench}).badInputTrials()
	}
	all := s.list()
	others := s.budget.leaveToOtherSeeds(s.pending(all, s.last))
	s.upcoming = slices.DeleteFunc(all, func(t *trial) bool { return slices.Contains(others, t) })
}

// runFaults returns the task that runs all trials apart from the malformed inputs.
func (s *schedule) runFaults() task {
	return inOrder(s.testPendingList(), s.closeWarmUp(), do(s.choose), repeat(s.next), decide(s.repeatInput), do(s.budget.noteLeftOut), do(s.reportGaps))
}

// reportGaps records why the run has not done what its plan says, if it has not.
func (s *schedule) reportGaps() {
	switch only := s.plan.Standard.Only; {
	case only != "" && s.current == nil && !s.hasBadInputs():
		s.world.LeaveOut("this run has no fault " + strconv.Quote(only) + " (standard.only); if the application's steps have changed, run all faults" + s.namesLike(only))
	case s.recovery.stalled:
		s.world.LeaveOut("the remaining faults were not injected, because the application or a broker had not recovered")
	case s.needsRestarts:
		s.world.LeaveOut("the remaining outages and failed calls were not injected, because the application had needed a restart after one")
	case len(s.stalledBy) > 0:
		s.world.LeaveOut("some faults on the instances were not injected, because the application had needed a restart after " + s.stalledBy[0].Noun())
	case s.aimed && len(s.tracer.covered) == 0:
		s.world.LeaveOut("no fault reached a step of the application, which no longer made the writes that it made at first")
	}
}

// namesLike returns a clause that lists this run's trials of the same kind as a name, such as all kills.
// If there are none, it lists the kinds.
func (s *schedule) namesLike(name string) string {
	wanted, _, _ := strings.Cut(name, "/")
	var alike, kinds []string
	for _, t := range slices.Concat(s.list(), s.last) {
		kind, _, _ := strings.Cut(t.name, "/")
		if kind == wanted {
			alike = append(alike, t.name)
		}
		if !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	switch {
	case len(alike) > 0:
		return "; this run has " + strings.Join(alike, ", ")
	case len(kinds) > 0:
		return "; the names in this run begin with " + strings.Join(kinds, ", ")
	}
	return ""
}

func (s *schedule) hasBadInputs() bool { return len(s.pending(s.last)) > 0 }

// repeatInput returns the task that sends one input twice, or nil. The drain does that too, but a
// malformed input may have stopped the service by then.
func (s *schedule) repeatInput() task {
	w := s.plan.Workload
	if !s.hasBadInputs() || s.plan.Application.Guarantee == history.EffectsAtLeastOnce || w.Tries == 1 {
		return nil
	}
	return inOrder(s.command(SendTwice, w.Producers[0].Name), s.traffic.untilAccepted(s.traffic.slowInput()))
}

// runBadInputs returns the task that sends the malformed inputs.
func (s *schedule) runBadInputs() task {
	s.upcoming = s.last
	s.last = nil
	for _, in := range s.inputs.Awaited() {
		in.GivenUp = true
	}
	return inOrder(s.note(appnote.Drained{}), s.command(ResumeInputs, ""), repeat(s.next), do(func() {
		if s.recovery.stalled {
			s.world.Do(Command{Kind: ExpectNothing})
		}
	}))
}

// skips reports whether a trial would be left out if its turn came now.
func (s *schedule) skips(t *trial) bool {
	switch only := s.plan.Standard.Only; {
	case s.recovery.stalled:
		return true
	case only != "":
		return only != t.name
	case s.needsRestarts && t.troublesPeers, slices.Contains(s.stalledBy, t.class):
		return true
	}
	return t.needless != nil && t.needless()
}

// pending returns those of some trials that would not be skipped if their turn came now.
func (s *schedule) pending(lists ...[]*trial) []*trial {
	return slices.DeleteFunc(slices.Concat(lists...), s.skips)
}

// countLeft returns the number of trials that are expected to follow the current one.
func (s *schedule) countLeft() int { return len(s.pending(s.upcoming, s.last)) }

// next returns the task of the next trial that is not left out, or nil.
func (s *schedule) next(int) task {
	i := slices.IndexFunc(s.upcoming, func(t *trial) bool { return !s.skips(t) })
	if i < 0 {
		s.upcoming = nil
		return nil
	}
	t := s.upcoming[i]
	if restart := s.renewal.before(t); restart != nil && !slices.Contains(s.stalledBy, restart.class) {
		return s.run(restart)
	}
	s.upcoming = s.upcoming[i+1:]
	return s.run(t)
}

// run returns the task that runs a trial from its first note to its last.
func (s *schedule) run(t *trial) task {
	previous := s.recovery.class
	s.current = t
	s.aimed = s.aimed || t.step > 0
	if t.reword != nil {
		t.reword()
	}
	return inOrder(s.traffic.idle(), s.separate(previous, t.class), s.rest, decide(func() task {
		s.recovery.class = t.class
		s.world.Note(appnote.TrialBegan{Trial: t.describe(), Following: s.countLeft()})
		s.renewal.begin()
		return inOrder(t.run, s.ending(t, s.fleet.allExits), do(func() { s.addSequels(t) }))
	}))
}

func (s *schedule) rest() bool {
	s.resting = !s.world.MayInject()
	return !s.resting
}

// addSequels puts the trials that a finished one calls for at the front.
func (s *schedule) addSequels(t *trial) {
	sequels := slices.DeleteFunc(t.sequels, s.budget.leavesOut)
	if s.renewal.needsRepeat(t) {
		again := slices.DeleteFunc(s.list(), func(other *trial) bool { return other.name != t.name })
		sequels = append(again, sequels...)
	}
	s.upcoming = append(sequels, s.upcoming...)
}
