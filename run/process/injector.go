package process

import (
	"pestle/faults"
	"pestle/faults/proxy"
	"pestle/history/stream"
	"pestle/run/driver"
)

// injector carries out faults that are no signals. Each call tells what the fault has
// changed so far.
type injector interface {
	impose(f faults.Fault, seed uint64) (effect, error)
	look(f faults.Fault) (effect, error)
	lift(f faults.Fault) (effect, error)
}

// effect is what a fault has changed something of, and how people see that.
type effect struct {
	on       []driver.Link
	evidence string
}

// injector returns whose affair a fault is: of a proxy before brokers that run already,
// of the agents, or of the target's clock or disk.
func (h *Host) injector(f faults.Fault) injector {
	switch spec, _ := faults.Find(f.Kind); {
	case len(h.lent) > 0:
		return byProxy{h.proxy}
	case spec.Class == faults.OfNetwork:
		return byAgents{h.ctx, h.network}
	case spec.Class == faults.OfClock:
		return missetting{h, h.children[f.Target]}
	}
	return h.volumes[f.Target]
}

// disturb begins a fault, and looks what it does.
func (h *Host) disturb(f faults.Fault) {
	by := h.injector(f)
	e, err := by.impose(f, h.layout.Plan.SeedOf(f))
	h.reportEdge(f, driver.Imposed, e, err)
	if spec, _ := faults.Find(f.Kind); spec.MaxFor > 0 {
		h.watches.Watch(h.ctx, f.Ref, func() ([]driver.Link, error) {
			e, err := by.look(f)
			return e.on, err
		}, h.report)
	}
}

// calm ends it.
func (h *Host) calm(f faults.Fault) {
	h.watches.End(h.ctx, f.Ref)
	e, err := h.injector(f).lift(f)
	h.reportEdge(f, driver.Lifted, e, err)
}

func (h *Host) reportEdge(f faults.Fault, edge driver.Edge, e effect, err error) {
	h.report(driver.Actuation{Ref: f.Ref, On: e.on, At: stream.Now()})
	h.report(driver.Actuation{Ref: f.Ref, Edge: edge, Evidence: e.evidence, Err: err})
}

// feltBy tells what the faults of a broker's disk had changed when it ended, which may
// be why.
func (h *Host) feltBy(broker string) {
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

// byProxy is a proxy as an injector.
type byProxy struct{ *proxy.Proxy }

func (p byProxy) impose(f faults.Fault, seed uint64) (effect, error) {
	p.Impose(f, seed)
	return p.look(f)
}

func (p byProxy) look(f faults.Fault) (effect, error) {
	links, hits := p.Met(f)
	return effect{driver.Links(links), "proxy: " + hits.Words()}, nil
}

func (p byProxy) lift(f faults.Fault) (effect, error) {
	e, _ := p.look(f)
	return e, p.Lift(f)
}
