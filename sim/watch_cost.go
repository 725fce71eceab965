package sim

// This file samples the checks whose cost grows with the stored data. Each kind may read an initial number
// of bytes, and then costPerEvent more for each event of the run. That keeps it at about a twentieth of a
// long run's CPU time, however much the brokers store.

// costlyCheck is a kind of check with its own share of the run's time.
type costlyCheck int

const (
	ofMajority costlyCheck = iota // all disks, after an entry was applied
	ofRestart                     // the disk of a running broker
	ofExit                        // the disk of a broker that has exited
	ofStart                       // the disk of a broker that has recovered
	ofStates                      // the states of all brokers
	costlyChecks
)

const (
	costPerEvent  = 128
	indexByteCost = 16 // a byte of an index takes about this many times as long to examine as one of a journal
)

// initialCosts leaves the checks that are rare, or cheap with little data, unsampled in most runs.
//
//det:table never written
var initialCosts = [costlyChecks]uint64{ofMajority: 2 << 20, ofRestart: 16 << 20, ofExit: 256 << 20, ofStart: 64 << 20, ofStates: 64 << 20}

// checkCosts counts what the checks have read, in bytes.
type checkCosts struct {
	total  uint64
	byKind [costlyChecks]uint64
}

// sample runs a check unless its kind has used up its share.
func (w *world) sample(kind costlyCheck, check func()) {
	c := &w.watch.costs
	if c.byKind[kind] > initialCosts[kind]+w.trace.events*costPerEvent {
		return
	}
	before := c.total
	check()
	c.byKind[kind] += c.total - before
}
