package hazards

import "slices"

// cuts holds the active faults that sever a link between two brokers.
type cuts []*Fault

// add reports whether the fault is such a cut.
func (c *cuts) add(f *Fault) bool {
	severs := f.Spec.Severs && f.Peer != ""
	if severs {
		*c = append(*c, f)
	}
	return severs
}

// remove reports whether the fault was such a cut.
func (c *cuts) remove(f *Fault) bool {
	before := len(*c)
	*c = slices.DeleteFunc(*c, func(cut *Fault) bool { return cut == f })
	return len(*c) < before
}

// isolate reports whether a broker and the brokers that it can reach are no majority of a cluster.
func (c cuts) isolate(broker, size int) bool { return 2*(size-len(c.lostBy(broker))) <= size }

// separate reports whether a broker can reach none of some others, of which there is at least one.
func (c cuts) separate(broker int, others []int) bool {
	lost := c.lostBy(broker)
	isReachable := func(other int) bool { return !slices.Contains(lost, other) }
	return len(others) > 0 && !slices.ContainsFunc(others, isReachable)
}

// lostBy returns the brokers that a broker cannot reach.
func (c cuts) lostBy(broker int) (lost []int) {
	for _, cut := range c {
		if cut.Broker == broker {
			lost = append(lost, cut.OtherEnd)
		} else if cut.OtherEnd == broker {
			lost = append(lost, cut.Broker)
		}
	}
	slices.Sort(lost)
	return slices.Compact(lost)
}
