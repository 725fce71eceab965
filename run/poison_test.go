package run

import (
	"slices"
	"testing"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services"
	"pestle/services/trials"
)

// retryModel says how a serviceModel handles an input whose step "store" keeps failing.
type retryModel struct {
	pause   int64 // before the second attempt
	growth  int64 // the factor by which that pause grows, or 0
	limit   int   // the number of attempts after which it drops the input, or 0
	inOrder bool  // the instance takes no other input meanwhile

	input    string // the input whose call fails, or ""
	attempts int
	waiting  string // the input that returns to the queue at dueAt, or ""
	dueAt    int64
}

func (r *retryModel) instruct(s *serviceModel, c *trials.Command) {
	switch {
	case r == nil:
	case c.Kind == trials.Poison:
		in := s.up[slices.IndexFunc(s.up, func(in *modelInstance) bool { return in.heldAt > 0 })]
		in.heldAt = 0
		r.input = in.input
	case c.Kind == trials.EndFailure:
		r.input = ""
	}
}

// fails reports whether the next step of an instance fails, and handles that.
func (r *retryModel) fails(s *serviceModel, in *modelInstance) bool {
	if r == nil || in.input != r.input || s.steps[in.next] != "store" {
		return false
	}
	s.note(history.AppNote(appnote.Attempted{Instance: in.name, Input: in.input}))
	r.attempts++
	switch {
	case r.attempts == r.limit:
		in.input = ""
	case r.inOrder:
		in.busyUntil = s.now + r.pause
	default:
		r.waiting = in.input
		r.dueAt = s.now + r.pause
		in.input = ""
	}
	r.pause *= max(r.growth, 1)
	return true
}

func (r *retryModel) tick(s *serviceModel) {
	if r != nil && r.waiting != "" && s.now >= r.dueAt {
		s.queue = append(s.queue, r.waiting)
		r.waiting = ""
	}
}

// blamedTrials returns the faults that the violations name.
func blamedTrials(v checker.Verdict) (names []string) {
	for _, p := range v.Properties {
		for _, each := range p.Violations {
			if each.Trial != "" && !slices.Contains(names, each.Trial) {
				names = append(names, each.Trial)
			}
		}
	}
	return names
}

func runPoisoned(t *testing.T, retries retryModel) (watched appnote.Watched, verdict checker.Verdict) {
	t.Helper()
	s := serviceModel{steps: storeThenAck, clock: allSkipped, calls: &callModel{}, retries: &retries}
	verdict = s.run(t, withParts("poison/store", services.StandardCalls, services.StandardPoison))
	for _, e := range s.lines {
		if n, ok := e.AppNote().(appnote.Watched); ok {
			watched = n
		}
	}
	return watched, verdict
}

func TestAnInputThatKeepsFailingMayWaitButMustNotBeLost(t *testing.T) {
	for name, test := range map[string]struct {
		retries retryModel
		want    string
	}{
		"retries for ever":                        {retryModel{pause: 30 * second}, ""},
		"keeps the order":                         {retryModel{pause: 30 * second, inOrder: true}, ""},
		"backs off beyond the usual wait":         {retryModel{pause: 2 * second, growth: 3}, ""},
		"drops the input after fifty minutes":     {retryModel{pause: 10 * minute, limit: 6}, "input-without-effect: a repeated failure of the store loses"},
		"drops the input after a hundred retries": {retryModel{pause: second, limit: 100}, "input-without-effect: a repeated failure of the store loses"},
	} {
		t.Run(name, func(t *testing.T) {
			_, verdict := runPoisoned(t, test.retries)
			if got := firstFinding(verdict); got != test.want {
				t.Errorf("got  %q\nwant %q", got, test.want)
			}
		})
	}
}

func TestTheInputsThatAFailingOneHoldsUpAreCounted(t *testing.T) {
	free, _ := runPoisoned(t, retryModel{pause: 30 * second})
	if free.Others == 0 || free.HeldUp != 0 {
		t.Errorf("a service that goes on: %+v", free)
	}
	ordered, _ := runPoisoned(t, retryModel{pause: 30 * second, inOrder: true})
	if ordered.Others == 0 || ordered.HeldUp != ordered.Others {
		t.Errorf("a service that keeps the order: %+v", ordered)
	}
}

func TestALoopWithoutAPauseIsNotFollowedForAnHour(t *testing.T) {
	watched, _ := runPoisoned(t, retryModel{inOrder: true})
	if watched.For == 0 || watched.For > minute {
		t.Errorf("the input kept failing for %d s", watched.For/second)
	}
}
