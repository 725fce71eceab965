package run

import (
	"slices"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/testsize"
	"pestle/scenarios"
	"pestle/services"
	"pestle/services/trials"
)

// evidenceModel says what the host of a serviceModel can see beside the effects.
type evidenceModel struct {
	blockedAfter int64 // the time in a hold after which the broker takes the input back from the blocked instance, or 0
	sweepsAfter  int64 // the time in a hold after which another thread stores the held input, or 0
	hiddenQueue  bool  // no broker reports the backlog
	searchable   bool  // a search of the brokers' data shows that queue

	listsPending bool  // the scenario sends the inputs itself, and has application.pending
	blindFor     int64 // the time after each kill in which every look at the backlog but the first fails
	needsLooks   bool  // an empty backlog is known only after looks that are close together, as RabbitMQ's is

	readsMalformed bool  // the tracer recognises a malformed input
	copiesIt       bool  // the service stores that input, and acknowledges it
	keepsIt        bool  // the service never acknowledges it
	diesAfter      int64 // the time after which that input stops all instances, or 0
	rereads        rereadModel

	malformedAt int64
	tested      []string // the steps before which the views of the queue were tested
	killedAt    int64
	looks       int // since then

	emptySince, lookedAt int64
}

// rereadModel says when the service reads a malformed input again.
type rereadModel struct {
	pause  int64 // the time between two attempts, or 0 if there is only one
	growth int64 // the factor by which that pause grows, or 0
	limit  int   // the number of attempts after which the service gives up, or 0

	attempts int
	lastAt   int64
}

func (r *rereadModel) tick(s *serviceModel) {
	isDue := r.attempts > 0 && r.pause > 0 && s.now >= r.lastAt+r.pause
	if isDue && r.attempts != r.limit {
		r.pause *= max(r.growth, 1)
		r.read(s)
	}
}

func (r *rereadModel) read(s *serviceModel) {
	r.attempts++
	r.lastAt = s.now
	s.note(history.AppNote(appnote.Attempted{Instance: "application-1"}))
}

func (e *evidenceModel) declare(a *scenarios.Application) {
	if e != nil && e.listsPending {
		a.Send = &services.Send{Command: []string{"send"}}
		a.Pending = []string{"pending"}
	}
}

// knowsBacklog reports whether a look at the backlog succeeds.
func (e *evidenceModel) knowsBacklog(s *serviceModel, backlog int) bool {
	const window = 3 * second
	if struck := s.timesOf(history.NoteAppStruck); e.blindFor > 0 && len(struck) > 0 && slices.Max(struck) > e.killedAt {
		e.killedAt = slices.Max(struck)
		e.looks = 0
	}
	e.looks++
	if backlog > 0 || s.now-e.lookedAt > window {
		e.emptySince = s.now
	}
	e.lookedAt = s.now
	isBlind := e.looks > 1 && s.now < e.killedAt+e.blindFor
	isTooEarly := e.needsLooks && backlog == 0 && s.now < e.emptySince+window
	return !isBlind && !isTooEarly
}

func (e *evidenceModel) instruct(s *serviceModel, c *trials.Command) {
	switch {
	case e == nil:
	case c.Kind == trials.InspectHold:
		for _, in := range s.up {
			if e.blockedAfter > 0 && in.heldAt > 0 && s.now >= in.heldAt+e.blockedAfter {
				s.note(history.AppNote(appnote.Blocked{Instance: in.name}))
			}
		}
	case c.Kind == trials.TestViews:
		held := s.up[slices.IndexFunc(s.up, func(in *modelInstance) bool { return in.heldAt > 0 })]
		e.tested = append(e.tested, s.steps[held.next])
	case c.Kind == trials.SendMalformed && e.readsMalformed:
		e.malformedAt = s.now
		e.rereads.read(s)
		if e.copiesIt {
			s.note(history.AppNote(appnote.Copied{Instance: "application-1"}))
		}
	}
}

func (e *evidenceModel) tick(s *serviceModel) {
	if e == nil {
		return
	}
	e.rereads.tick(s)
	for _, in := range s.up {
		if e.sweepsAfter > 0 && in.heldAt > 0 && s.now == in.heldAt+e.sweepsAfter {
			s.note(history.Event{What: history.NoteEffect, ID: in.input})
		}
		in.hung = in.hung || e.diesAfter > 0 && e.malformedAt > 0 && s.now >= e.malformedAt+e.diesAfter
	}
}

// outlook returns the answer to the command Assess.
func (s *serviceModel) outlook() appnote.Outlook {
	o := appnote.Outlook{Backlog: len(s.leased), BacklogKnown: true}
	e := s.evidence
	if e == nil {
		return o
	}
	if e.keepsIt && e.malformedAt > 0 {
		o.Backlog++
	}
	if !e.knowsBacklog(s, o.Backlog) {
		o = appnote.Outlook{}
	}
	if e.hiddenQueue {
		o = appnote.Outlook{Vacant: e.searchable && len(s.leased)+len(s.queue) == 0}
	}
	if s.timesOf(history.NoteAppOverdue) == nil && s.timesOf(history.NoteAppStalled) == nil { // a verdict is slow
		return o
	}
	o.Failed = slices.ContainsFunc(s.verdictOn(s.lines).Properties, func(p checker.Property) bool { return p.Status == checker.Fail })
	return o
}

// lengthOf returns the time from the beginning of the first trial with a name until it was closed.
func (s *serviceModel) lengthOf(trial string) int64 {
	rest := s.lines[len(s.before(trial)):]
	closed := slices.IndexFunc(rest, func(e history.Event) bool { return e.What == history.NoteAppClosed })
	return rest[closed].T - rest[0].T
}

func violatedCauses(v checker.Verdict) (codes []string) {
	for _, p := range v.Properties {
		for _, each := range p.Violations {
			codes = append(codes, each.Code)
		}
	}
	return codes
}

var noRepeatInCrashes = map[string][]string{"crash": {"no-loss", "no-repeat", "recovery"}}

func TestAHoldEndsOnlyWhenItsOnlyConsumerIsBlocked(t *testing.T) {
	const longHold = 5 * minute
	for name, test := range map[string]struct {
		evidence         evidenceModel
		instances        int
		isShort, repeats bool
	}{
		"blocked":                    {evidenceModel{blockedAfter: 20 * second}, 1, true, false},
		"no evidence":                {evidenceModel{}, 1, false, false},
		"another thread sweeps late": {evidenceModel{sweepsAfter: 4 * minute}, 1, false, true},
		"a standby sweeps late":      {evidenceModel{blockedAfter: 20 * second, sweepsAfter: 4 * minute}, 2, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			plan := withParts("hold/store", services.StandardSteps)
			plan.Long.Hold = longHold
			s := serviceModel{steps: storeThenAck, clock: allSkipped, instances: test.instances, standby: true, evidence: &test.evidence, promises: noRepeatInCrashes}
			causes := violatedCauses(s.run(t, plan))
			if got := s.lengthOf("hold/store"); got < minute != test.isShort {
				t.Errorf("the trial took %d s", got/second)
			}
			if slices.Contains(causes, "effect-repeated") != test.repeats {
				t.Errorf("got the violations %q", causes)
			}
		})
	}
}

func TestAMalformedInputIsWatchedWhileItCanReturn(t *testing.T) {
	testsize.Slow(t)
	const stopped = "application-stopped-working"
	for name, test := range map[string]struct {
		evidence evidenceModel
		isShort  bool
		want     string
	}{
		"the broker has dropped it":      {evidenceModel{}, true, ""},
		"the broker says so slowly":      {evidenceModel{needsLooks: true}, true, ""},
		"the broker's timeout is fatal":  {evidenceModel{keepsIt: true, diesAfter: 30 * minute}, false, stopped},
		"the service's own copy is":      {evidenceModel{copiesIt: true, diesAfter: 30 * minute}, false, stopped},
		"a queue that cannot be seen is": {evidenceModel{hiddenQueue: true, diesAfter: 30 * minute}, false, stopped},
	} {
		t.Run(name, func(t *testing.T) {
			test.evidence.readsMalformed = true
			s := serviceModel{steps: storeThenAck, clock: allSkipped, evidence: &test.evidence}
			plan := withParts("", services.StandardInputs, services.StandardPoison)
			if got := strings.Join(slices.Compact(violatedCauses(s.run(t, plan))), " "); got != test.want {
				t.Errorf("got the violations %q, want %q", got, test.want)
			}
			if got := s.lengthOf("input/damaged"); got < minute != test.isShort {
				t.Errorf("the trial took %d s", got/second)
			}
		})
	}
}

func TestAMalformedInputMustBeGivenUp(t *testing.T) {
	testsize.Large(t)
	const endless = "malformed-input-never-given-up"
	for name, test := range map[string]struct {
		rereads rereadModel
		hours   int64 // the length of the trial
		want    string
	}{
		"five attempts":            {rereadModel{pause: minute, limit: 5}, 1, ""},
		"a growing back-off":       {rereadModel{pause: 15 * second, growth: 2}, 1, ""},
		"a generous limit":         {rereadModel{pause: 2 * minute, limit: 100}, 6, ""},
		"a few slow attempts":      {rereadModel{pause: 20 * minute}, 6, ""},
		"a sweep every 10 minutes": {rereadModel{pause: 10 * minute}, 6, endless},
		"a loop":                   {rereadModel{pause: second}, 0, endless},
	} {
		t.Run(name, func(t *testing.T) {
			evidence := evidenceModel{readsMalformed: true, copiesIt: true, rereads: test.rereads}
			s := serviceModel{steps: storeThenAck, clock: allSkipped, evidence: &evidence}
			verdict := s.run(t, withParts("input/damaged", services.StandardInputs, services.StandardPoison))
			if got := strings.Join(violatedCauses(verdict), " "); got != test.want {
				t.Errorf("got the violations %q, want %q", got, test.want)
			}
			if got := s.lengthOf("input/damaged") / (60 * minute); got != test.hours {
				t.Errorf("the trial took %d hours, want %d", got, test.hours)
			}
		})
	}
}

func TestASearchEndsTheWaitForARepeatOnlyWhenTheInputHasLeftItsQueue(t *testing.T) {
	for _, searchable := range []bool{false, true} {
		s := serviceModel{
			steps: storeThenAck, clock: allSkipped, lease: 40 * second, promises: noRepeatInCrashes,
			evidence: &evidenceModel{hiddenQueue: true, searchable: searchable},
		}
		s.run(t, withParts("", services.StandardSteps))
		if got := rowOf(s.verdictOn(s.before("kill-after/")), appnote.Crash).NoRepeat.Violations; got != 1 {
			t.Errorf("searchable: %v; the kill before the ack has shown %d repeats when it is closed, want 1", searchable, got)
		}
		if got := s.lengthOf("kill-after/ack"); got < s.lease != searchable {
			t.Errorf("searchable: %v; the kill after the ack took %d s", searchable, got/second)
		}
	}
}

func TestAFailedLookAtTheBacklogEndsNoWaitForARepeat(t *testing.T) {
	s := serviceModel{
		steps: storeThenAck, clock: allSkipped, lease: 40 * second, promises: noRepeatInCrashes,
		evidence: &evidenceModel{blindFor: 20 * second},
	}
	s.run(t, withParts("kill/ack", services.StandardSteps))
	if got := s.lengthOf("kill/ack"); got < s.lease {
		t.Errorf("the trial was closed after %d s, before the input's lease was over", got/second)
	}
}

func TestThePendingListIsTestedInEveryRun(t *testing.T) {
	for _, only := range []string{"", "kill/ack"} {
		s := serviceModel{steps: storeThenAck, clock: allSkipped, evidence: &evidenceModel{listsPending: true}}
		s.run(t, withParts(only, services.StandardSteps))
		if got := s.evidence.tested; !slices.Equal(got, []string{"store"}) {
			t.Errorf("with only %q, the list was tested before %q", only, got)
		}
	}
}

// lastWait returns the time from the end of the last trial to the end of the run.
func (s *serviceModel) lastWait() int64 {
	return s.now - slices.Max(s.timesOf(history.NoteAppClosed))
}

func TestASecondLossOfAFailedRunGetsOneWholeWaitInAll(t *testing.T) {
	for name, test := range map[string]struct {
		parts    []string
		promises map[string][]string
		isShort  bool
	}{
		"long outages have followed": {[]string{services.StandardSteps, services.StandardOutages}, nil, true},
		"little has followed":        {[]string{services.StandardSteps}, nil, false},
		"the run has not failed":     {[]string{services.StandardSteps, services.StandardOutages}, map[string][]string{"crash": {"recovery"}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			plan := withParts("", test.parts...)
			plan.Long = services.LongWaits{Outage: 3 * minute, Drain: 6 * minute}
			s := serviceModel{steps: ackThenStore, clock: allSkipped, evidence: &evidenceModel{}, promises: test.promises}
			verdict := s.run(t, plan)
			if got := s.lastWait(); got < 3*minute != test.isShort {
				t.Errorf("the last wait took %d s", got/second)
			}
			if got := rowOf(verdict, appnote.Crash).NoLoss.Violations; got != 2 {
				t.Errorf("%d losses were found, want 2", got)
			}
		})
	}
}

func TestAServiceThatHasStoppedForGoodGetsNoFurtherLongWait(t *testing.T) {
	const long = 10 * minute
	for promises, isShort := range map[string]bool{"no-loss recovery": true, "no-loss": false} {
		plan := withParts("", services.StandardSteps, services.StandardOutages)
		plan.Long = services.LongWaits{Recovery: long, Drain: long}
		s := serviceModel{steps: storeThenAck, clock: allSkipped, locked: true, evidence: &evidenceModel{}, promises: map[string][]string{"crash": strings.Fields(promises)}}
		verdict := s.run(t, plan)
		if got := s.now - s.timesOf(history.NoteAppStalled)[0]; got < long != isShort {
			t.Errorf("%s: the run went on for %d s after the stall", promises, got/second)
		}
		if got := rowOf(verdict, appnote.Crash).Recovery.Violations; got == 0 {
			t.Errorf("%s: the stall was not reported", promises)
		}
	}
}

func TestTheFaultsGoOnIfTheRestartHelpsAFailedRun(t *testing.T) {
	s := serviceModel{steps: storeThenAck, clock: allSkipped, displaced: true, evidence: &evidenceModel{}}
	s.run(t, withParts("", services.StandardJoins, services.StandardOutages))
	if len(s.timesOf(history.NoteAppStalled)) == 0 {
		t.Fatal("the application did not stall")
	}
	if !slices.Contains(s.struck(), "outage/long-idle") {
		t.Errorf("only these faults took effect: %q", s.struck())
	}
}
