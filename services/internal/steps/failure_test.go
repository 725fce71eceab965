package steps

import (
	"slices"
	"testing"

	"pestle/faults/tracer"
	"pestle/internal/appnote"
)

const (
	idlePolls = "> queue POLL jobs; < queue NONE"
	charging  = "< queue JOB $; !> api CHARGE card $; < api DONE; !> queue ACK receipt"
)

// failFirstStep makes the first step of charging fail for a new input, and plays what follows.
func (p *player) failFirstStep(steps []Step, holdAt int, reached func(Hit), handling string) {
	id := p.nextInput()
	p.Arm(steps[0].Key, func(Hit) {})
	p.play(charging, id)
	p.FailHeld(Impairment{Fault: tracer.Reset}, holdAt, reached)
	p.play(handling, id)
	p.EndFailure()
}

func (p *player) errorStepNames() (names []string) {
	for _, n := range p.notes {
		if step, ok := n.(appnote.ErrorStep); ok {
			names = append(names, step.Name)
		}
	}
	return names
}

func TestOnlyTheWritesThatAFailureCausesAreStepsOfItsPath(t *testing.T) {
	for name, c := range map[string]struct {
		handling string
		want     []string
	}{
		"retries":      {"> api CHARGE card $; > api CHARGE card $; < api DONE; > queue ACK receipt", []string{"the retry of the write to api"}},
		"dead letter":  {"> queue ACK receipt; > queue PUBLISH later jobs $", []string{"the write to queue"}},
		"redelivery":   {"> queue+ HELLO worker; " + idlePolls + "; " + charging, nil},
		"another file": {"> /data/retry.log $", []string{"the change of the file retry.log"}},
	} {
		p := newPlayer()
		steps := p.learn(idlePolls, charging)
		p.failFirstStep(steps, 0, nil, c.handling)
		p.failFirstStep(steps, 0, nil, c.handling) // a step is noted once
		if got := p.errorStepNames(); !slices.Equal(got, c.want) {
			t.Errorf("%s: got the steps %q, want %q", name, got, c.want)
		}
	}
}

func TestAThreadIsHeldOnAnErrorPath(t *testing.T) {
	p := newPlayer()
	steps := p.learn(idlePolls, charging)
	var got Hit
	p.failFirstStep(steps, 2, func(hit Hit) { got = hit }, "> api CHARGE card $; > queue ACK receipt; > queue PUBLISH later jobs $")
	if want := (Hit{Instance: "app-1", Input: "order-6", Name: "the write to queue"}); got != want {
		t.Errorf("got the hit %+v, want %+v", got, want)
	}
}

func TestSignsThatAnInputIsSetAside(t *testing.T) {
	for _, c := range []struct {
		usual, handling string
		where           string // "" if the input is not set aside
	}{
		{charging, "< queue JOB 8edf40be-453f-465a-95d8 $; > queue ZADD jobs:failed 8edf40be-453f-465a-95d8", "queue"},
		{charging, "< queue JOB $; > queue INCR stats:failed; > queue ACK receipt", ""},
		{charging, "< queue JOB $; > queue UPDATE $ SET failed_attempts = 1", ""},
		{charging, "< queue JOB $; > queue PUBLISH jobs.DLT $", "queue"},
		{charging, "< queue JOB $; > queue PUBLISH jobs.DLT $; < queue OK; < queue -ERR later", "queue"},
		{charging, "< queue JOB $; > queue LPUSH jobs:failed $; < queue -WRONGTYPE Operation", ""},
		{charging, "< queue JOB $; > queue POST /dlq $; < queue HTTP/1.1 403 Forbidden", ""},
		{charging, "< queue JOB $; > /data/dead-letters.txt $", "the file dead-letters.txt"},
		{charging, "< queue JOB $; > /data/service.log failed to charge $", ""},
		{charging, "< queue JOB $; > sentry failed to charge $", ""},
		{charging, "< queue JOB $; > queue EXTEND deadline $", ""},
		{charging + " failed 0", "< queue JOB $; > queue ACK $ receipt failed 0", ""},
		{charging + " failed 0", "< queue JOB $; > queue SET $ status failed", "queue"},
		{charging, "< queue JOB $; > queue SET $ status failed; < queue JOB $", ""},
	} {
		p := newPlayer()
		p.learn(idlePolls, c.usual)
		id := p.nextInput()
		p.play(c.handling, id)
		where := ""
		for _, aside := range p.Trace().Signs {
			if aside.Input == id {
				where = aside.Where
			}
		}
		if where != c.where {
			t.Errorf("%q sets the input aside in %q, want %q", c.handling, where, c.where)
		}
	}
}
