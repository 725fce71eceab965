package run

import (
	"fmt"
	"strconv"
	"strings"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/scenarios"
	"pestle/services/inputs"
)

// This file supervises an application under test. The application says nothing about itself,
// so an instance counts as ready once it is started, and its effects show that it works.

// application is the machine's view of the application's effects.
type application struct {
	inputs      *inputs.Record
	startsAfter map[string][]string // Config.StartsAfter

	effects    int64 // number of effects seen, apart from those of an input that still lacked another
	inWindow   int64 // the number of effects when the open quiet window began
	settled    bool  // the host expects no further effect
	earlyExits int   // number of exits before the first effect

	longWaitOver func() bool // reports whether the long wait for an effect has ended; nil if there is none
	waitsLong    bool        // only that wait keeps the run from ending
}

// Inputs returns the record of the application's inputs. It is for Pestle's own packages.
func (m *Machine) Inputs() *inputs.Record { return m.application.inputs }

// effectNames returns the names of the effects that each input must have.
func effectNames(plan scenarios.Plan) (names []string) {
	for _, e := range plan.Effects() {
		names = append(names, e.Name)
	}
	return names
}

// countEffect takes in an effect, which the record of the inputs already has.
func (m *Machine) countEffect(now int64, input string) {
	a := &m.application
	isPartial := a.inputs.Unfinished(input) != nil
	if isPartial || len(a.inputs.Unseen()) > 0 {
		return
	}
	a.effects++
	if a.effects == 1 {
		m.deadline = now
	}
}

// awaitsFirstEffect reports whether the run has an application that has done no work yet.
func (m *Machine) awaitsFirstEffect() bool {
	return m.plan.Workload.Application != nil && m.application.effects == 0
}

// applicationWorksInWindow reports whether the application, if there is one, has had an effect
// in the open quiet window.
func (m *Machine) applicationWorksInWindow() bool {
	return m.plan.Workload.Application == nil || m.application.effects > m.application.inWindow
}

// effectsStage returns the stage after the drain in which the application finishes its work.
func (m *Machine) effectsStage() stage {
	return stage{
		skip: func() bool { return m.application.effects == 0 },
		enter: func() {
			m.application.settled = false
			m.application.waitsLong = false
			if m.plan.Standard != nil {
				m.application.longWaitOver = m.trials.runner.BeginDrain()
			}
			m.do(Effect{Kind: AwaitEffects})
		},
		done: m.effectsAreFinal, timeout: m.plan.Phases.DrainWithin + m.plan.Phases.Recovery,
	}
}

// effectsSettled handles the host's report that the usual wait for effects is over.
func (m *Machine) effectsSettled(mayChange bool) {
	a := &m.application
	a.waitsLong = mayChange && a.longWaitOver != nil && !a.longWaitOver()
	a.settled = !a.waitsLong
}

// effectsAreFinal reports whether no further effect is awaited. The stage's own timeout only begins
// when the long wait has ended.
func (m *Machine) effectsAreFinal() bool {
	a := &m.application
	usualWaitOver := a.waitsLong || m.timedOut(m.entered, m.stages[m.stage].timeout)
	switch {
	case a.settled || a.longWaitOver == nil || !usualWaitOver:
	case !a.longWaitOver():
		a.waitsLong = true
		m.entered = m.activeTime()
	case a.waitsLong:
		a.waitsLong = false
		m.do(Effect{Kind: AwaitEffects})
	}
	if a.settled && a.longWaitOver != nil {
		m.trials.runner.EndDrain()
	}
	return a.settled
}

// warmUpTimedOut ends a run whose application has had no effect, unless the brokers have not
// taken its inputs. Nothing could be learned from the rest of the run.
func (m *Machine) warmUpTimedOut() {
	if m.trials.runner != nil && m.awaitsFirstEffect() && (m.acks > 0 || m.plan.Workload.Application.OwnInputs()) {
		m.fail(m.describeMissingEffects())
	}
}

// firstEffectLimit is the clause that tells the owner of a delayed job why the warm-up has not waited for it.
const firstEffectLimit = "; its first effect must come within phases.warm_up.within, which is real time and at most 10m"

// describeMissingEffects returns the error of a warm-up in which no input has had all its effects.
func (m *Machine) describeMissingEffects() string {
	within := fmt.Sprintf("within %d s, in which %d of its inputs were accepted", m.plan.Phases.WarmUpWithin/second, m.acks)
	switch unseen := m.application.inputs.Unseen(); {
	case len(unseen) == len(m.plan.Effects()):
		return "the application had no effect " + within + firstEffectLimit
	case len(unseen) == 0:
		return "application.effects: the application had each effect " + within + ", but no input had all; list only the effects that every input has"
	default:
		return "application.effects: the application never had the effect " + strings.Join(unseen, " or ") + " " + within +
			", although no fault was active and it had other effects; correct that item of the list, or remove it if not every input has it"
	}
}

// instanceExited records an exit of an instance that no fault caused. Many services exit when
// they lose their broker, and rely on a supervisor, so the instance is restarted.
func (m *Machine) instanceExited(p *process, words string) {
	m.record(history.AppNote(appnote.Exited{Instance: p.Name, How: words}))
	mayNeedOthers := m.phase == history.PhaseBoot && m.startsTogether()
	if !m.awaitsFirstEffect() || mayNeedOthers {
		return
	}
	if m.application.earlyExits++; m.application.earlyExits >= maxFailedStarts*m.plan.Workload.Application.Instances {
		m.fail("the application exited " + strconv.Itoa(m.application.earlyExits) + " times before its first effect; " + p.Name + ": " + words)
	}
}
