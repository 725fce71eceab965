package checker

import "pestle/history"

// earlyConsumes buffers deliveries of message IDs that no producer has sent yet, according
// to the history. If no send follows, they are phantom messages. Otherwise they are checked
// as normal deliveries, but the history's timestamps are inconsistent and the run cannot
// pass.
type earlyConsumes struct {
	held []heldConsume
	byID map[string][]int // indices into held
	met  int64            // Number of buffered deliveries whose send was recorded later.
}

type heldConsume struct {
	event     history.Event
	attempted bool
}

// maxHeld is the maximum number of buffered early deliveries. Any further ones are reported
// as phantoms immediately.
const maxHeld = 1000

// hold buffers the delivery e until the send of its message is recorded. It returns false
// if the buffer is full.
func (c *earlyConsumes) hold(e *history.Event) bool {
	if len(c.held) == maxHeld {
		return false
	}
	c.byID[e.ID] = append(c.byID[e.ID], len(c.held))
	c.held = append(c.held, heldConsume{event: *e})
	return true
}

// take returns the buffered deliveries of a message whose send has just been recorded.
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
