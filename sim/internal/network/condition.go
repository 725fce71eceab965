package network

// Condition is the effect of a fault on a directed link. When several faults overlap, their
// delays are summed and the worst value of every other field applies. A field affects both
// streams and datagrams unless its comment says otherwise.
type Condition struct {
	Cut            bool  // no packet arrives
	Refused        bool  // new connections are refused, and datagrams are lost
	HeldUntil      int64 // packets are held until this virtual time and then leave in one burst; 0 means no hold
	Delay          int64 // latency added to each packet, in ns
	Jitter         int64 // maximum of a further uniform random delay, in ns
	LossPermille   int64 // share of packets lost; in a stream, each loss costs a retransmission timeout
	BytesPerSecond int64 // bandwidth limit; 0 means unlimited

	ReorderPermille   int64 // share of packets delayed so that others overtake them; a stream stalls instead
	ReorderBy         int64 // delay of a reordered packet, in ns
	DuplicatePermille int64 // share of datagrams that arrive twice; streams hide duplicates
	CorruptPermille   int64 // share of datagrams with a flipped bit; streams are not corrupted
}

// effectSet is a bit set of the ways in which faults can affect packets: loss, delay and so
// on.
type effectSet uint16

const (
	cutting effectSet = 1 << iota
	refusing
	holding
	delaying
	losing
	narrowing
	reordering
	doubling
	corrupting
)

// effects returns the effects that c can have on packets.
func (c *Condition) effects() (list effectSet) {
	for way, has := range [...]bool{
		c.Cut, c.Refused, c.HeldUntil > 0, c.Delay > 0 || c.Jitter > 0, c.LossPermille > 0,
		c.BytesPerSecond > 0, c.ReorderPermille > 0, c.DuplicatePermille > 0, c.CorruptPermille > 0,
	} {
		if has {
			list |= 1 << way
		}
	}
	return list
}

func (c *Condition) add(o Condition) {
	c.Cut = c.Cut || o.Cut
	c.Refused = c.Refused || o.Refused
	c.HeldUntil = max(c.HeldUntil, o.HeldUntil)
	c.Delay += o.Delay
	c.Jitter += o.Jitter
	c.LossPermille = max(c.LossPermille, o.LossPermille)
	if o.BytesPerSecond > 0 && (c.BytesPerSecond == 0 || o.BytesPerSecond < c.BytesPerSecond) {
		c.BytesPerSecond = o.BytesPerSecond
	}
	c.ReorderPermille = max(c.ReorderPermille, o.ReorderPermille)
	c.ReorderBy = max(c.ReorderBy, o.ReorderBy)
	c.DuplicatePermille = max(c.DuplicatePermille, o.DuplicatePermille)
	c.CorruptPermille = max(c.CorruptPermille, o.CorruptPermille)
}
