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
func (c cuts) isolate(broker, size int) bool {
	var lost []int
	for _, cut := range c {
		if cut.Broker == broker {
			lost = append(lost, cut.OtherEnd)
		} else if cut.OtherEnd == broker {
			lost = append(lost, cut.Broker)
		}
	}
	slices.Sort(lost)
	return 2*(size-len(slices.Compact(lost))) <= size
}
