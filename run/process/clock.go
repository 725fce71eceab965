package process

import (
	"errors"

	"pestle/faults"
	"pestle/faults/clock/vdso"
	"pestle/run/driver"
)

// missetting is the clock of a process of the run, which goes wrong for it alone.
type missetting struct {
	host *Host
	of   *child
}

func (m missetting) pid() int { return m.host.Pid(m.host.ctx, m.of.name) }

func (m missetting) impose(f faults.Fault, _ uint64) (effect, error) {
	if err := m.of.clocks.Impose(f, m.pid()); err != nil {
		return effect{}, err
	}
	return m.look(f)
}

func (m missetting) look(f faults.Fault) (effect, error) {
	felt, err := m.of.clocks.Follow(m.pid())
	e := effect{evidence: vdso.Evidence(felt)}
	if felt {
		e.on = []driver.Link{{Process: f.Target}}
	}
	return e, err
}

func (m missetting) lift(f faults.Fault) (effect, error) {
	e, unseen := m.look(f)
	_, err := m.of.clocks.Lift(f.Ref, m.pid())
	return e, errors.Join(unseen, err)
}
