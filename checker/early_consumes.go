package checker

import "pestle/history"

// earlyConsumes buffers deliveries of message IDs that have not been attempted yet. If no
// attempt follows, they are phantoms. Otherwise they are checked as normal deliveries, but
// the history's timestamps are inconsistent and the run cannot pass.
type earlyConsumes struct {
	held []heldConsume
	byID map[string][]int // indices into held
	met  int64            // Number of buffered deliveries whose attempt arrived later.
}

type heldConsume struct {
	event     history.Event
	attempted bool
}

// maxHeld is the maximum number of buffered early deliveries. Any further ones are reported
// as phantoms immediately.
const maxHeld = 1000

// hold buffers e until its ID is attempted. It returns false if the buffer is full.
func (c *earlyConsumes) hold(e *history.Event) bool {
	if len(c.held) == maxHeld {
		return false
	}
	c.byID[e.ID] = append(c.byID[e.ID], len(c.held))
	c.held = append(c.held, heldConsume{event: *e})
	return true
}

// take returns the buffered deliveries of an ID that has just been attempted.
func (c *earlyConsumes) take(id string) []history.Event {
	if len(c.byID) == 0 {
		return nil
	}
	var events []history.Event
	for _, i := range c.byID[id] {
		c.held[i].attempted = true
		c.met++
		events = append(events, c.held[i].event)
	}
	delete(c.byID, id)
	return events
}

// holds reports whether a delivery of id is buffered, or may have been dropped because the
// buffer is full.
func (c *earlyConsumes) holds(id string) bool { return len(c.held) == maxHeld || c.byID[id] != nil }
