// Package check checks what a service under test has done with its inputs. It follows their effects
// and the trials, and holds each anomaly against the fault that may have caused it. It learns of the brokers
// only through a Run and its Deadlines. The checker declares the properties and builds the verdict.
//
//	checks := check.New(cfg, run, deadlines)
//	err := checks.Observe(&event) // for each line of the history
//	lost := checks.LostEffects()
package check

import "pestle/history"

// Checks checks the service of one history.
type Checks struct {
	run *run
	app application
}

// New returns the checks for one history.
func New(cfg Config, r Run, deadlines Deadlines) *Checks {
	shared := &run{r, deadlines, cfg}
	c := &Checks{run: shared}
	c.app.lost.run = shared
	c.app.repeated.run = shared
	c.app.phantoms.run = shared
	c.app.order.run = shared
	c.app.progress.run = shared
	c.app.invariant.run = shared
	return c
}

// Observe takes in the next event. An error means that the history is impossible.
func (c *Checks) Observe(e *history.Event) error { return c.app.observe(c.run, e) }

// Declared reports whether the history has a service.
func (c *Checks) Declared() bool { return c.app.declared }

// Startup returns the time from the start of the first instance to the first effect, in ns.
func (c *Checks) Startup() int64 { return c.app.startup }

// LostEffects returns the result of no-lost-effects so far.
func (c *Checks) LostEffects() Result { return c.app.lost.result(&c.app) }

// RepeatedEffects returns the result of no-repeated-effects so far.
func (c *Checks) RepeatedEffects() Result { return c.app.repeated.result(&c.app) }

// PhantomEffects returns the result of no-phantom-effects so far.
func (c *Checks) PhantomEffects() Result { return c.app.phantoms.result(&c.app) }

// EffectOrder returns the result of effect-order so far.
func (c *Checks) EffectOrder() Result { return c.app.order.result(&c.app) }

// Progress returns the result of application-progress so far.
func (c *Checks) Progress() Result { return c.app.progress.result(&c.app) }

// Invariant returns the result of application-invariant so far.
func (c *Checks) Invariant() Result { return c.app.invariant.result(&c.app) }
