package process

import (
	"pestle/faults"
	"pestle/faults/proxy"
	"pestle/history/stream"
	"pestle/run/driver"
)

// injector injects, samples and heals faults that are not signals. Each method returns the
// fault's effects so far.
type injector interface {
	inject(f faults.Fault, seed uint64) (effect, error)
	sample(f faults.Fault) (effect, error)
	heal(f faults.Fault) (effect, error)
}

// effect lists the processes and links on which a fault took effect, with human-readable
// evidence.
type effect struct {
	on       []driver.Link
	evidence string
}

// injector returns the injector for f: the proxy for external brokers, the agents for
// network faults, or else the target's clock or disk.
func (h *Host) injector(f faults.Fault) injector {
	switch spec, _ := faults.Find(f.Kind); {
	case len(h.external) > 0:
		return byProxy{h.proxy}
	case spec.Class == faults.OfNetwork:
		return byAgents{h.ctx, h.network}
	case spec.Class == faults.OfClock:
		return clockInjector{h, h.children[f.Target]}
	}
	return h.volumes[f.Target]
}

// inject injects a fault and samples its effects until it is healed.
func (h *Host) inject(f faults.Fault) {
	by := h.injector(f)
	e, err := by.inject(f, h.layout.Plan.SeedOf(f))
	h.reportEdge(f, driver.Imposed, e, err)
	if spec, _ := faults.Find(f.Kind); spec.MaxFor > 0 {
		h.watches.Watch(h.ctx, f.Ref, func() ([]driver.Link, error) {
			e, err := by.sample(f)
			return e.on, err
		}, h.report)
	}
}

// heal stops sampling a fault, heals it and reports the result.
func (h *Host) heal(f faults.Fault) {
	h.watches.End(h.ctx, f.Ref)
	e, err := h.injector(f).heal(f)
	h.reportEdge(f, driver.Lifted, e, err)
}

func (h *Host) reportEdge(f faults.Fault, edge driver.Edge, e effect, err error) {
	h.report(driver.Actuation{Ref: f.Ref, On: e.on, At: stream.Now()})
	h.report(driver.Actuation{Ref: f.Ref, Edge: edge, Evidence: e.evidence, Err: err})
}

// reportDiskEffects reports the disk faults that had taken effect on a broker when it
// exited. They may be the cause of the exit.
func (h *Host) reportDiskEffects(broker string) {
	v := h.volumes[broker]
	if v == nil || v.disk == nil {
		return
	}
	for _, f := range v.disk.Faults() {
		if f.Bites > 0 {
			h.report(driver.Actuation{Ref: f.Ref, On: []driver.Link{{Process: broker}}, At: stream.Now()})
		}
	}
}

func (h *Host) report(a driver.Actuation) {
	select {
	case h.actuations <- a:
	case <-h.ctx.Done():
	}
}

// byProxy injects network faults through the proxy.
type byProxy struct{ *proxy.Proxy }

func (p byProxy) inject(f faults.Fault, seed uint64) (effect, error) {
	p.Impose(f, seed)
	return p.sample(f)
}

func (p byProxy) sample(f faults.Fault) (effect, error) {
	links, hits := p.Met(f)
	return effect{driver.Links(links), "proxy: " + hits.Words()}, nil
}

func (p byProxy) heal(f faults.Fault) (effect, error) {
	e, _ := p.sample(f)
	return e, p.Lift(f)
}
