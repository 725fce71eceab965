package run

// Once a cluster is known to be broken, each later operation would wait for a minute, only to
// report the same failure. The run therefore waits briefly, and blames nobody when that is not
// enough. Its faults and its drain are unchanged, because they can still show a loss.

// brokenWithin replaces the timeouts of operations in a broken cluster.
const brokenWithin = 5 * second

// patience returns the timeout that is in force in place of the usual one.
func (m *Machine) patience(usual int64) int64 {
	if m.broken {
		return min(usual, brokenWithin)
	}
	return usual
}

// noteShortWait makes the verdict say that an operation did not get its usual time.
func (m *Machine) noteShortWait() {
	m.noteSkipped("the run had already failed, so it did not wait for slow operations")
}
