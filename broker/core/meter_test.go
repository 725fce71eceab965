package core

import (
	"runtime/metrics"
	"time"

	"pestle/broker/nsq"
	"pestle/broker/step"
)

// meter adds up the cost of the events that one or more test nodes process. A test node
// with a meter skips the consistency checks that visit every channel or client after each
// event.
type meter struct {
	work, largest    int64         // Units of work (see Core.TakeWork) in total, and for the most expensive event.
	entries          int64         // Entries applied, on all nodes together.
	bytes            int64         // Bytes allocated. The runtime reports them with a lag of a few pages.
	elapsed, longest time.Duration // For the log only.

	sample [1]metrics.Sample
}

func (m *meter) allocated() int64 {
	m.sample[0].Name = "/gc/heap/allocs:bytes"
	metrics.Read(m.sample[:])
	return int64(m.sample[0].Value.Uint64())
}

// measure runs a function that starts the test node or passes it one event, and adds the
// cost.
func (m *meter) measure(r *rig, do func()) {
	bytes, began := m.allocated(), time.Now()
	do()
	took := time.Since(began)
	m.elapsed, m.longest = m.elapsed+took, max(m.longest, took)
	m.bytes += m.allocated() - bytes
	work := r.core.TakeWork()
	m.work, m.largest = m.work+work, max(m.largest, work)
}

func (m *meter) step(r *rig, ev step.Event) {
	m.entries -= appliedEntries(r.core)
	m.measure(r, func() { r.core.Step(r.now, ev, &r.fx) })
	m.entries += appliedEntries(r.core)
}

func appliedEntries(c *Core) (n int64) {
	for _, s := range c.consensus.Replicas {
		n += int64(s.Applied)
	}
	return n
}

// send queues the client's output for the node. Tests that measure cost must call it,
// because their nodes do not poll the clients.
func (c *connection) send() {
	for out := c.TakeOutput(); len(out) > 0; {
		n := min(len(out), 16<<10)
		c.r.arrived = append(c.r.arrived, step.Event{Kind: step.EvData, Conn: c.id, Data: out[:n]})
		out = out[n:]
	}
}

// countNotices returns how many responses or messages of a kind the clients have received.
func countNotices(kind nsq.NoticeKind, clients ...*connection) (n int) {
	for _, c := range clients {
		for _, notice := range c.notices {
			if notice.Kind == kind {
				n++
			}
		}
	}
	return n
}
