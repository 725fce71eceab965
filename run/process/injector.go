package process

import (
	"context"

	"pestle/faults"
	"pestle/faults/clock/vdso"
	"pestle/faults/proxy"
	"pestle/history/stream"
	"pestle/run/driver"
	"pestle/run/inject"
)

// injector returns the component that injects f: the proxy for external brokers, the
// per-namespace helper processes for network faults, or else the target's clock or disk.
func (h *Host) injector(f faults.Fault) inject.Injector {
	switch spec, _ := faults.Find(f.Kind); {
	case len(h.external) > 0:
		return proxyInjector{h.proxy}
	case spec.Class == faults.OfNetwork:
		return inject.Network{Agents: h.network}
	case spec.Class == faults.OfClock:
		return inject.Clock{Find: h.clocksOf}
	}
	return h.volumes[f.Target]
}

// clocksOf returns the clock state and the pid of a process, for inject.Clock.
func (h *Host) clocksOf(ctx context.Context, process string) (*vdso.Clocks, int, error) {
	return &h.children[process].clocks, h.Pid(ctx, process), nil
}

// reportDiskEffects reports the disk faults that had taken effect on a broker when it
// exited. They may be the cause of the exit.
func (h *Host) reportDiskEffects(broker string) {
	for _, f := range h.volumes[broker].ActiveFaults() {
		if f.Bites > 0 {
			h.dispatcher.Report(driver.Actuation{Ref: f.Ref, On: []driver.Link{{Process: broker}}, MetMessages: f.MetMessages, At: stream.Now()})
		}
	}
}

// proxyInjector injects network faults through the proxy in front of external brokers.
type proxyInjector struct{ proxy *proxy.Proxy }

func (p proxyInjector) Inject(ctx context.Context, f faults.Fault, seed uint64) (inject.Effect, error) {
	p.proxy.Impose(f, seed)
	return p.Sample(ctx, f)
}

func (p proxyInjector) Sample(_ context.Context, f faults.Fault) (inject.Effect, error) {
	links, hits := p.proxy.Met(f)
	return inject.Effect{On: driver.Links(links), Evidence: "proxy: " + hits.Words()}, nil
}

func (p proxyInjector) Heal(ctx context.Context, f faults.Fault) (inject.Effect, error) {
	e, _ := p.Sample(ctx, f)
	return e, p.proxy.Lift(f)
}
