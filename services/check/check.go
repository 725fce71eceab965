// Package check checks what a service under test has done with its inputs. It follows their effects
// and the trials, and holds each anomaly against the fault that may have caused it. It learns of the brokers
// only through a Run and its Deadlines. The checker makes the results a part of its verdict.
//
//	checks := check.New(cfg, run, deadlines)
//	err := checks.Observe(&event) // for each line of the history
//	lost := checks.Result(check.Properties()[0])
//	table := checks.Table(lost.Anomalies)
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

// Result returns the result so far of one of the Properties.
func (c *Checks) Result(p Property) Result { return p.result(&c.app) }
