package invariant

// bodies tracks the published and the stored messages of a run by checksum.
type bodies struct {
	sent   map[string]uint32 // checksum of each published message, by message id
	stored map[uint32]bool
	older  map[uint32]bool // the checksums in stored at the time when sent was last emptied
}

// remembered bounds the memory of a long run: the messages, and the log indexes of a group, beyond
// which a Watch forgets the older ones.
const remembered = 1 << 13

func newBodies() bodies { return bodies{sent: map[string]uint32{}, stored: map[uint32]bool{}} }

// Sends records the id and checksum of a message that a client is about to publish.
func (w *Watch) Sends(id string, sum uint32) {
	b := &w.bodies
	if len(b.sent) == remembered {
		clear(b.sent)
		b.older, b.stored = b.stored, map[uint32]bool{}
	}
	b.sent[id] = sum
}

// Stores records the checksum of a message that a broker has applied.
func (w *Watch) Stores(sum uint32) { w.bodies.stored[sum] = true }

// Acked checks an acknowledgement that a client has received. It returns a violation if no
// broker has applied the message yet.
func (w *Watch) Acked(id string) *Breach {
	if sum, sent := w.bodies.sent[id]; sent && !w.bodies.stored[sum] && !w.bodies.older[sum] {
		return violation(Acknowledged, "%s was acknowledged before any broker applied it, so it would be lost if the leader failed now", id)
	}
	return nil
}
