package delivery

import "pestle/broker/step"

// runBudget is the number of channels visited and messages delivered after which Run leaves
// the rest to the next event loop step.
const runBudget = 2500

// pace spreads the work of Run over event loop steps.
type pace struct {
	spent int           // channels visited and messages delivered in this step
	later step.Deadline // set while woken channels wait for the next step
}

// BeginStep renews the budget of Run.
func (c *Delivery) BeginStep() { c.pace.spent = 0 }

// spend counts one unit against the budget of Run, and reports whether any was left.
func (c *Delivery) spend() bool {
	c.pace.spent++
	return c.pace.spent <= runBudget
}

// postponeFrom leaves the woken channels from the given position on to the next step.
func (c *Delivery) postponeFrom(i int) {
	clear(c.awake[:i])
	c.awake = c.awake[i:]
	c.Deadlines.Set(&c.pace.later, c.Now.Mono+1, step.Wake{})
}
