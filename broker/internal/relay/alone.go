package relay

// A leader sends a message that may crash its consumer only while the consumer holds no other
// message of that partition. The home extends that to all partitions. It limits the subscription
// to one message at a time, and so drops the announced message if another one is in flight. The
// limit lasts until the single credit has been round all hungry partitions. In a pool, the limit
// applies to each pull.

// isolate handles a leader's announcement that the tap's next message must be held alone.
func (r *Relay) isolate(t *tap) {
	t.sub.singly = 2*len(t.sub.taps) + 1 // the announced message is one of these
	r.change(t.sub)
	if p := t.sub.servedPull(); p != nil && p.batch != nil && p.messages > 0 {
		r.EndPull(p)
	}
}
