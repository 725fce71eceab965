package process

import (
	"errors"

	"pestle/faults"
	"pestle/faults/clock/vdso"
	"pestle/run/driver"
)

// clockInjector injects clock faults into a single process.
type clockInjector struct {
	host *Host
	of   *child
}

func (m clockInjector) pid() int { return m.host.Pid(m.host.ctx, m.of.name) }

func (m clockInjector) inject(f faults.Fault, _ uint64) (effect, error) {
	if err := m.of.clocks.Impose(f, m.pid()); err != nil {
		return effect{}, err
	}
	return m.sample(f)
}

func (m clockInjector) sample(f faults.Fault) (effect, error) {
	felt, err := m.of.clocks.Follow(m.pid())
	e := effect{evidence: vdso.Evidence(felt)}
	if felt {
		e.on = []driver.Link{{Process: f.Target}}
	}
	return e, err
}

func (m clockInjector) heal(f faults.Fault) (effect, error) {
	e, unseen := m.sample(f)
	_, err := m.of.clocks.Lift(f.Ref, m.pid())
	return e, errors.Join(unseen, err)
}
