package shrink

import (
	"context"
	"slices"

	"pestle/faults"
	"pestle/scenarios"
)

// simplifyNumbers makes the plan's numbers small and round.
func (s *search) simplifyNumbers(ctx context.Context) {
	s.edit(ctx, func(p *scenarios.Plan) { p.Features = nil }) // these names of optional scenario features are only labels; their settings are in other fields
	s.flatNetwork(ctx)
	s.edit(ctx, func(p *scenarios.Plan) {
		p.Target.Knobs = nil
		for i := range p.Workload.Producers {
			p.Workload.Producers[i].Largest = 0 // with its size limit back at the default, the broker would accept messages meant to be too large
		}
	})
	s.simplifySimulation(ctx)
	s.simplifyWorkload(ctx)
	for i := range s.best.plan.Faults {
		s.simplifyFault(ctx, i)
	}
	for _, chaos := range []int64{1, 2, 3, 5, 10, 20, 30, 60} {
		if chaos*second >= s.best.plan.Phases.Chaos || s.edit(ctx, func(p *scenarios.Plan) { p.Phases.Chaos = chaos * second }) {
			break
		}
	}
}

// flatNetwork gives every packet the same latency.
func (s *search) flatNetwork(ctx context.Context) {
	for _, latency := range []int64{millisecond, 0} {
		if s.edit(ctx, func(p *scenarios.Plan) { p.Network = &scenarios.Network{Latency: latency} }) {
			return
		}
	}
	if s.best.plan.Network == nil {
		return
	}
	for _, flat := range []func(*scenarios.Network){
		func(n *scenarios.Network) { n.Asymmetry, n.SlowerBy = 0, 0 },
		func(n *scenarios.Network) { n.Spread = 0 },
	} {
		s.edit(ctx, func(p *scenarios.Plan) { flat(p.Network) })
	}
}

// plainPayload is an unremarkable payload size, in bytes.
const plainPayload = 100

// payloads gives every payload the same size.
func (s *search) payloads(ctx context.Context, size int) {
	s.edit(ctx, func(p *scenarios.Plan) {
		for i := range p.Workload.Producers {
			p.Workload.Producers[i].MinSize, p.Workload.Producers[i].MaxSize = size, size
		}
	})
}

func (s *search) simplifyWorkload(ctx context.Context) {
	s.payloads(ctx, plainPayload)
	for _, plain := range []func(*scenarios.Producer){
		func(x *scenarios.Producer) { x.Pending = 1 },
		func(x *scenarios.Producer) { x.DeferPermille, x.DeferMin, x.DeferMax, x.DeferTogether = 0, 0, 0, 0 },
		func(x *scenarios.Producer) { x.FarPermille = 0 },
		func(x *scenarios.Producer) { x.BatchPermille, x.BatchMax = 0, 0 },
		func(x *scenarios.Producer) { x.EdgePermille = 0 },
		func(x *scenarios.Producer) { x.MistakePermille = 0 },
		func(x *scenarios.Producer) { x.AsidePermille = 0 },
		func(x *scenarios.Producer) { x.Mute = false },
	} {
		s.edit(ctx, func(p *scenarios.Plan) {
			for i := range p.Workload.Producers {
				plain(&p.Workload.Producers[i])
			}
		})
	}
	for _, plain := range []func(*scenarios.Consumer){
		func(x *scenarios.Consumer) { x.RequeuePermille, x.RequeueDelay = 0, 0 },
		func(x *scenarios.Consumer) { x.ForgetPermille, x.ForgetsTwice = 0, false },
		func(x *scenarios.Consumer) { x.Again = 0 },
		func(x *scenarios.Consumer) { x.WorkPermille, x.WorkMax = 0, 0 },
		func(x *scenarios.Consumer) { x.TouchPermille = 0 },
		func(x *scenarios.Consumer) { x.LatePermille = 0 },
		func(x *scenarios.Consumer) { x.ReadyEvery = 0 },
		func(x *scenarios.Consumer) { x.HangUpPermille = 0 },
		func(x *scenarios.Consumer) { x.BreakEvery, x.BreakFor = 0, 0 },
		func(x *scenarios.Consumer) { x.DeafEvery, x.DeafFor = 0, 0 },
		func(x *scenarios.Consumer) { x.Reconnect = 0 },
		func(x *scenarios.Consumer) { x.Late = 0 },
	} {
		s.edit(ctx, func(p *scenarios.Plan) {
			for i := range p.Workload.Consumers {
				plain(&p.Workload.Consumers[i])
			}
		})
	}
	for _, kind := range slices.Clone(s.best.plan.Workload.SideTopics) {
		s.edit(ctx, func(p *scenarios.Plan) {
			p.Workload.SideTopics = slices.DeleteFunc(slices.Clone(p.Workload.SideTopics), func(k string) bool { return k == kind })
		})
	}
	for _, n := range []int{0, 1} {
		if s.best.plan.Workload.Tenants > n {
			s.edit(ctx, func(p *scenarios.Plan) { p.Workload.Tenants = n })
		}
	}
	s.edit(ctx, func(p *scenarios.Plan) { p.Workload.Neighbours.Backlog = 0 })
	s.edit(ctx, func(p *scenarios.Plan) { p.Workload.Neighbours.Stalled = 0 })
	s.edit(ctx, func(p *scenarios.Plan) { p.Workload.Neighbours.Regular = false })
	s.edit(ctx, func(p *scenarios.Plan) { p.Workload.Neighbours.BulkSize = 0 })
	s.edit(ctx, func(p *scenarios.Plan) { p.Workload.Neighbours.Idle, p.OpenFiles = 0, 0 })
	s.edit(ctx, func(p *scenarios.Plan) { p.Workload.Neighbours.CrashLoop = false })
	s.edit(ctx, func(p *scenarios.Plan) { p.Workload.LateChannels = false })
	s.edit(ctx, func(p *scenarios.Plan) { p.Phases.Silence = 0 })
	for _, n := range []int{1, 2, 3, 5, 10} {
		fewer := s.edit(ctx, func(p *scenarios.Plan) {
			for i := range p.Workload.Consumers {
				p.Workload.Consumers[i].InFlight = min(n, p.Workload.Consumers[i].InFlight)
			}
		})
		if fewer {
			break
		}
	}
}

// simplifyFault makes the numbers of fault i small and round.
func (s *search) simplifyFault(ctx context.Context, i int) {
	spec, _ := faults.Find(s.best.plan.Faults[i].Kind)
	s.number(ctx, i, rounder, func(f *faults.Fault) *int64 { return &f.Anchor.At })
	if s.best.plan.Faults[i].Anchor.After != nil {
		s.number(ctx, i, smaller(0), func(f *faults.Fault) *int64 { return &f.Anchor.After.Delay })
	}
	s.number(ctx, i, smaller(spec.MinFor), func(f *faults.Fault) *int64 { return &f.For })
	for _, param := range spec.Params {
		// A shorter timeout or fewer replicas would make another fault, not a simpler one.
		if param.Unit == faults.NoNumber || spec.Kind == faults.Command || spec.Kind == faults.SetReplicas {
			continue
		}
		least := max(param.Min, 0)
		if param.Optional {
			least = 0
		}
		s.param(ctx, i, param.Name, least)
	}
}

// number tries simpler values for one numeric field of fault i, simplest first.
func (s *search) number(ctx context.Context, i int, plainer func(v int64) []int64, of func(*faults.Fault) *int64) {
	f := s.best.plan.Faults[i]
	for _, v := range plainer(*of(&f)) {
		if s.edit(ctx, func(p *scenarios.Plan) { *of(&p.Faults[i]) = v }) {
			return
		}
	}
}

// param tries smaller values for the named parameter of fault i.
func (s *search) param(ctx context.Context, i int, name string, least int64) {
	f := s.best.plan.Faults[i]
	for _, v := range smaller(least)(f.Value(name)) {
		if s.edit(ctx, func(p *scenarios.Plan) { p.Faults[i].Set(name, v) }) {
			return
		}
	}
}

// units returns the round numbers used for nanoseconds, permille and counts alike, largest
// first.
func units() []int64 {
	return []int64{second, 100 * millisecond, 10 * millisecond, millisecond, 100 * microsecond, 1000, 100, 10, 1}
}

// rounder returns round times near v, roundest first, excluding v itself.
func rounder(v int64) []int64 {
	var list []int64
	for _, unit := range units()[:4] {
		near := (v + unit/2) / unit * unit
		list = append(list, near, v/unit*unit)
	}
	return except(list, v)
}

// smaller returns a function that lists simpler replacements for a number v: the given
// minimum, then the powers of ten between the minimum and v, then v truncated to one
// significant digit. A negative v is treated by its magnitude.
func smaller(least int64) func(v int64) []int64 {
	return func(v int64) []int64 {
		size, sign := v, int64(1)
		if v < 0 {
			size, sign = -v, -1
		}
		list := []int64{least}
		for _, unit := range slices.Backward(units()) {
			if unit > least && unit < size {
				list = append(list, sign*unit)
			}
		}
		for _, unit := range units() {
			if digit := size / unit * unit; size >= unit && size < 10*unit && digit >= least {
				list = append(list, sign*digit)
			}
		}
		return except(list, v)
	}
}

// except returns the values of a list that are not v, each once.
func except(list []int64, v int64) []int64 {
	var out []int64
	for _, x := range list {
		if x != v && !slices.Contains(out, x) {
			out = append(out, x)
		}
	}
	return out
}

// startEarlier moves faults and messages towards the start of the chaos phase. It tries the
// largest possible shift, then half of it, a quarter, and so on. A fault that lasts until
// the messages are sent may end up starting with the chaos phase.
func (s *search) startEarlier(ctx context.Context) {
	for _, first := range []int64{s.firstOf(func(f faults.Fault) int64 { return f.Anchor.At + f.For }), s.firstOf(func(f faults.Fault) int64 { return f.Anchor.At })} {
		for by := (first - leadIn) / millisecond * millisecond; by > leadIn; by /= 2 {
			if s.try(ctx, shiftEarlier(s.best.plan, by)) {
				return
			}
		}
	}
}

// leadIn is the time kept between the start of the chaos phase and its first event.
const leadIn = 100 * millisecond

// firstOf returns the earliest time among the messages' send times and moment(f) for each
// fault with a fixed time.
func (s *search) firstOf(moment func(faults.Fault) int64) int64 {
	first := s.best.plan.Phases.Chaos
	for _, f := range s.best.plan.Faults {
		if f.Anchor.After == nil {
			first = min(first, moment(f))
		}
	}
	for _, x := range s.best.plan.Workload.Producers {
		switch {
		case x.Only == nil:
			return 0
		case len(x.Only) > 0:
			first = min(first, int64(x.Only[0][0]-1)*x.Interval)
		}
	}
	return first
}
