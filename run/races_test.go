package run

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"pestle/history"
	"pestle/scenarios"
	"pestle/services"
	"pestle/services/trials"
	"pestle/workload"
)

const modelKeys = 8

// dedupModel makes a serviceModel promise exactly-once, and look for an earlier effect before it stores one.
type dedupModel struct {
	checksEarly bool // it looks when it takes the input, and not atomically with the write
	neverResent bool // the producer makes one try

	stored  map[string]bool
	waiting []string // the inputs whose second copy is still to be sent
	copies  int
}

func (d *dedupModel) declare(plan *scenarios.Plan) {
	if d == nil {
		return
	}
	d.stored = map[string]bool{}
	plan.Workload.Application.Guarantee = history.EffectsExactlyOnce
	plan.Workload.Application.Input = workload.Input{Keys: modelKeys}
	plan.Workload.Tries = 3
	if d.neverResent {
		plan.Workload.Tries = 1
	}
}

func (d *dedupModel) isNew(id string) bool { return d == nil || !d.stored[id] }

// stores reports whether the step "store" of an instance has an effect.
func (d *dedupModel) stores(in *modelInstance) bool {
	if d == nil {
		return true
	}
	isNew := d.isNew(in.input)
	if d.checksEarly {
		isNew = in.isNew
	}
	d.stored[in.input] = true
	return isNew
}

func (d *dedupModel) instruct(s *serviceModel, c *trials.Command) {
	outcome := func(ev history.Kind, id string, try int) {
		s.write("producer-1", history.Event{Ev: ev, ID: id, Try: try, Topic: "orders"})
	}
	switch c.Kind {
	case trials.SendFirstCopy:
		d.waiting = append(d.waiting, s.attempt())
		s.queue = append(s.queue, d.waiting[len(d.waiting)-1])
	case trials.SendSecondCopy:
		for _, id := range d.waiting {
			outcome(history.Unknown, id, 1)
			outcome(history.Attempt, id, 2)
			outcome(history.Ack, id, 2)
			s.queue = append(s.queue, id)
			d.copies++
		}
		d.waiting = nil
	case trials.SkipIDs:
		for range c.Count {
			outcome(history.Fail, s.attempt(), 1)
		}
	}
}

func racing(only string) *scenarios.Standard {
	return withParts(only, services.StandardSteps, services.StandardRaces)
}

func TestARaceShowsACheckThatIsNotAtomic(t *testing.T) {
	for seed := range uint64(5) {
		s := serviceModel{steps: storeThenAck, instances: 2, clock: allSkipped, seed: seed, dedup: &dedupModel{checksEarly: true}}
		if got := blamedTrials(s.run(t, racing(""))); !slices.Equal(got, []string{"race/store"}) {
			t.Errorf("seed %d: the blamed faults are %q", seed, got)
		}
	}
}

func TestAnAtomicCheckSurvivesTheRaces(t *testing.T) {
	s := serviceModel{steps: storeThenAck, instances: 2, clock: allSkipped, dedup: &dedupModel{}}
	if got := blamedTrials(s.run(t, racing(""))); got != nil {
		t.Errorf("the blamed faults are %q", got)
	}
	if missing := without(strings.Fields("race/store key-race/store race/ack key-race/ack"), s.struck()); len(missing) > 0 {
		t.Errorf("%q did not run", missing)
	}
}

func TestALoneInstanceGetsARaceAtARead(t *testing.T) {
	for instances, want := range map[int]bool{1: true, 2: false} {
		s := serviceModel{
			steps: []string{"get", "store", "ack"}, tcp: true, instances: instances, clock: allSkipped,
			calls: &callModel{timeout: second}, dedup: &dedupModel{},
		}
		s.run(t, withParts("", services.StandardSteps, services.StandardCalls, services.StandardRaces))
		if got := slices.Contains(s.struck(), "race/get"); got != want {
			t.Errorf("with %d instances, race/get ran: %t", instances, got)
		}
	}
}

func TestASenderThatNeverRetriesSendsNoSecondCopy(t *testing.T) {
	dedup := &dedupModel{checksEarly: true, neverResent: true}
	s := serviceModel{steps: storeThenAck, instances: 2, clock: allSkipped, dedup: dedup}
	s.run(t, racing(""))
	if dedup.copies > 0 {
		t.Errorf("%d second copies were sent", dedup.copies)
	}
}

func TestTheRivalOfAKeyRaceHasTheSameKey(t *testing.T) {
	s := serviceModel{steps: storeThenAck, instances: 2, clock: allSkipped, dedup: &dedupModel{}}
	s.run(t, racing("key-race/store"))
	held := slices.IndexFunc(s.lines, func(e history.Event) bool { return e.What == history.NoteAppHeld })
	first, err := workload.ParseID(s.lines[held].ID)
	if err != nil {
		t.Fatal(err)
	}
	overtaker := held + slices.IndexFunc(s.lines[held:], func(e history.Event) bool { return e.What == history.NoteEffect })
	if got, want := s.lines[overtaker].ID, "producer-1-"+strconv.Itoa(int(first.Counter)+modelKeys); got != want {
		t.Errorf("%s was overtaken by %s, want %s", first, got, want)
	}
}
