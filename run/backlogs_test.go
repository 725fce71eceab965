package run

import (
	"strings"
	"testing"

	"pestle/scenarios"
	"pestle/services"
)

// batchModel makes an instance of a serviceModel take all waiting inputs at once.
type batchModel struct {
	acksOnFailure bool // a failed input makes it acknowledge the whole batch
	acksEarly     bool // its first acknowledgement covers the whole batch
}

// take returns the next input of an instance, or "".
func (s *serviceModel) take(in *modelInstance) (id string) {
	if len(in.batch) == 0 {
		size := len(s.queue)
		if s.batches == nil {
			size = 1
		}
		in.batch = s.queue[:size:size]
		s.queue = s.queue[size:]
	}
	if len(in.batch) == 0 {
		return ""
	}
	id = in.batch[0]
	in.batch = in.batch[1:]
	return id
}

func (b *batchModel) fail(in *modelInstance) {
	if b != nil && b.acksOnFailure {
		in.batch = nil
	}
}

func (b *batchModel) losesRest(how End) bool { return b != nil && b.acksEarly && how == Killed }

// withParts returns the standard faults with only the given parts, in a run that skips time.
func withParts(only string, parts ...string) *scenarios.Standard {
	s := standard(only)
	s.Time = services.TimeSkipped
	s.Long = services.LongWaits{Outage: 15 * minute, Recovery: minute, Drain: minute}
	s.Skip = without(strings.Fields("outages stores calls steps deployments joins restarts inputs backlogs poison races"), parts)
	return s
}

func TestABacklogShowsTheLossOfABatch(t *testing.T) {
	for name, test := range map[string]struct {
		batches batchModel
		part    string
		want    string
	}{
		"a crash":           {batchModel{acksEarly: true}, services.StandardSteps, "backlog-kill/store"},
		"a failed call":     {batchModel{acksOnFailure: true}, services.StandardCalls, "backlog-error/store"},
		"a malformed input": {batchModel{acksOnFailure: true}, services.StandardInputs, "input/backlog"},
	} {
		t.Run(name, func(t *testing.T) {
			blamed := func(batches batchModel, parts ...string) []string {
				s := serviceModel{
					steps: storeThenAck, clock: allSkipped, batches: &batches, calls: &callModel{timeout: second},
					promises: map[string][]string{"bad-input": {"no-loss"}},
				}
				return blamedTrials(s.run(t, withParts("", parts...)))
			}
			if got := blamed(test.batches, test.part, services.StandardBacklogs); len(without([]string{test.want}, got)) > 0 {
				t.Errorf("the blamed faults are %q, want %s", got, test.want)
			}
			if got := blamed(batchModel{}, test.part, services.StandardBacklogs); got != nil {
				t.Errorf("a correct service fails at %q", got)
			}
		})
	}
}

func TestTheFaultHitsAnInputBetweenOthers(t *testing.T) {
	s := serviceModel{steps: storeThenAck, clock: allSkipped, batches: &batchModel{acksEarly: true}, calls: &callModel{}}
	verdict := s.run(t, withParts("backlog-kill/store", services.StandardSteps, services.StandardBacklogs))
	const afterTheThirdOfSix = 3
	if got := rowOf(verdict, "crash").NoLoss.Violations; got != afterTheThirdOfSix {
		t.Errorf("%d inputs were lost, want %d", got, afterTheThirdOfSix)
	}
}

func TestASkippedFaultDoesNotReturnInANewPart(t *testing.T) {
	s := serviceModel{steps: storeThenAck, instances: 2, clock: allSkipped, calls: &callModel{}, dedup: &dedupModel{}}
	s.run(t, withParts("", services.StandardRestarts, services.StandardBacklogs, services.StandardPoison, services.StandardRaces))
	for _, name := range s.struck() {
		if !strings.HasPrefix(name, "restart/") && !strings.HasPrefix(name, "kill-quiet/") {
			t.Errorf("%s ran", name)
		}
	}
}
