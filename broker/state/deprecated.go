package state

import "math"

// SpareDelayed completes a seek backwards in one call.
//
// Deprecated: Use Sparing, which can spread the work over several steps.
func (p *Partition) SpareDelayed(ch *Channel, e Seek) Seek {
	quota := math.MaxInt
	new(Sparing).Continue(p, ch, &e, &quota)
	return e
}
