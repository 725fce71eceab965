package trials

import (
	"slices"
	"testing"

	"pestle/services"
	"pestle/services/internal/inputs"
	"pestle/workload"
)

// coldProject is a World that only notes the second in which each input is sent.
type coldProject struct {
	World
	record *inputs.Record
	now    int64
	sent   []int64
}

func (p *coldProject) Now() int64           { return p.now }
func (p *coldProject) Reached(t int64) bool { return p.now >= t }
func (p *coldProject) Skips() bool          { return true }

func (p *coldProject) Do(c Command) {
	for range c.Count {
		p.record.Sent++
		p.sent = append(p.sent, p.now/second)
	}
}

func TestAProjectWarmsUpWithOneInputAtATime(t *testing.T) {
	const never = 1000
	for name, c := range map[string]struct {
		acceptedAfter, doneAfter int64
		want                     []int64
	}{
		"after each effect":           {1, 4, []int64{0, 4, 8}},
		"an effect before the answer": {4, 1, []int64{0, 4, 8}},
		"missed inputs":               {1, never, []int64{0, 9, 18}},
		"no answer":                   {never, never, []int64{0, 30, 60}},
	} {
		plan := services.Plan{Compose: &services.Project{}, Standard: &services.Standard{}, Phases: services.Phases{WarmUpAcks: 10, WarmUpWithin: 180 * second}}
		plan.Application = &services.Application{Instances: 1}
		plan.Workload.Producers = make([]workload.ProducerPlan, 1)
		p := &coldProject{record: inputs.New()}
		r := newRunner(plan, p.record, p)
		r.WarmUp(func() bool { return len(p.sent) == len(c.want) })
		for ; r.Busy() && p.now < never*second; p.now += second {
			for i, at := range p.sent {
				if p.now/second >= at+c.acceptedAfter {
					p.record.NewestAccepted = i + 1
				}
				if p.now/second >= at+c.doneAfter {
					p.record.NewestDone = i + 1
				}
			}
			r.Advance()
		}
		if !slices.Equal(p.sent, c.want) {
			t.Errorf("%s: the inputs were sent after %v s, want %v", name, p.sent, c.want)
		}
	}
}

func TestAServiceThatSubscribesLateSoonGetsAnInput(t *testing.T) {
	const subscribesAt = 52
	plan := services.Plan{Standard: &services.Standard{}, Phases: services.Phases{WarmUpAcks: 10, WarmUpWithin: 60 * second}}
	plan.Application = &services.Application{Instances: 1}
	plan.Workload.Producers = make([]workload.ProducerPlan, 1)
	p := &coldProject{record: inputs.New()}
	r := newRunner(plan, p.record, p)
	r.WarmUp(func() bool { return false })
	for ; p.now < plan.Phases.WarmUpWithin; p.now += 100 * millisecond {
		r.Advance()
	}
	if !slices.ContainsFunc(p.sent, func(at int64) bool { return subscribesAt <= at && at <= subscribesAt+1 }) {
		t.Errorf("the inputs were sent after %v s", p.sent)
	}
}
