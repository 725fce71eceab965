package generatordriver

import (
	"maps"
	"math"
	"slices"
	"time"

	"pestle/history"
	"pestle/internal/brokerapi"
)

const (
	pollEvery = int64(100 * time.Millisecond)
	// slowAfter is how long a poll, or the replication of a log entry, may take. The checker
	// assumes that an answer is committed within a second, and a delay is noticed at the
	// latest when it is twice as long as this.
	slowAfter = int64(400 * time.Millisecond)
	// repeatEvery is the interval between the notes about one disturbance. The checker lets
	// each note last for longer than that.
	repeatEvery = int64(time.Second)
	// longestSlowness is how long one broker's lag, or a series of slow polls, is recorded.
	// A longer one is no passing disturbance but may be a defect, which must not excuse itself.
	longestSlowness = int64(10 * time.Second)
	// noTopic is a topic that does not exist, which keeps the monitor's polls small.
	noTopic = "side-none"
)

// monitor finds the disturbances that no fault announces: changes of leader, and brokers or
// a harness that run slowly. It learns of them only from the next poll, so it backdates its
// notes to the start of the previous one.
type monitor struct {
	latest           map[string]brokerapi.Stats // result of the previous poll
	askedAt, endedAt int64                      // start and end of the previous poll

	replicas  map[string]*replica // by broker
	slowPolls slowness
}

// replica tracks how quickly one broker applies the leaders' entries.
type replica struct {
	marks    map[uint32]uint64 // by group, a log index that the broker should soon have applied
	markedAt int64
	slowness
}

// slowness is an uninterrupted period in which something is slow.
type slowness struct {
	slow  bool
	since int64
}

// update records whether the thing is slow now, and reports whether that counts as a
// disturbance.
func (s *slowness) update(slow bool, now int64) bool {
	if slow && !s.slow {
		s.since = now
	}
	s.slow = slow
	return slow && now-s.since <= longestSlowness
}

// leadership is one broker's term as the leader of a group.
type leadership struct {
	node, term uint64
	group      uint32
}

func leaderships(all map[string]brokerapi.Stats) map[leadership]bool {
	set := map[leadership]bool{}
	for _, s := range all {
		for _, g := range s.Groups {
			if g.Role == brokerapi.RoleLeader {
				set[leadership{s.Node, g.Term, g.Group}] = true
			}
		}
	}
	return set
}

// observe takes a poll with the times of its start and end, and returns the notes about the
// disturbances since the start of the previous poll.
func (m *monitor) observe(all map[string]brokerapi.Stats, askedAt, now int64) (notes []history.Event) {
	cover := func(what, broker string) {
		for t := m.askedAt; t < now; t += repeatEvery {
			notes = append(notes, history.Event{T: t, Ev: history.Note, What: what, Target: broker})
		}
		notes = append(notes, history.Event{T: now, Ev: history.Note, What: what, Target: broker})
	}
	elected := m.latest != nil && !maps.Equal(leaderships(m.latest), leaderships(all))
	if elected {
		cover(history.NoteLeaderChanged, "")
	}
	if elected || m.replicas == nil { // a new leader may have discarded the marked entries
		m.replicas = map[string]*replica{}
	}
	for _, broker := range slices.Sorted(maps.Keys(all)) {
		if m.replicas[broker] == nil {
			m.replicas[broker] = &replica{}
		}
		if m.replicas[broker].lags(all[broker], lastEntries(all), now) {
			cover(history.NoteSideSlow, broker)
		}
	}
	if m.slowPolls.update(now-m.endedAt > pollEvery+slowAfter, now) {
		cover(history.NoteSideSlow, "")
	}
	m.latest, m.askedAt, m.endedAt = all, askedAt, now
	return notes
}

// lastEntries returns the index of each group's last entry, as its leader has it.
func lastEntries(all map[string]brokerapi.Stats) map[uint32]uint64 {
	last := map[uint32]uint64{}
	for _, s := range all {
		for _, g := range s.Groups {
			if g.Role == brokerapi.RoleLeader {
				last[g.Group] = g.Last
			}
		}
	}
	return last
}

// lags reports whether a voter is overdue in applying an entry that a leader had, and has not
// been for too long. The lag ends when the broker next applies the marked entries in time.
func (r *replica) lags(s brokerapi.Stats, last map[uint32]uint64, now int64) bool {
	late := now-r.markedAt > slowAfter
	if slices.ContainsFunc(s.Groups, func(g brokerapi.GroupStatus) bool { return g.Role != "learner" && g.Applied < r.marks[g.Group] }) {
		return late && r.update(true, now)
	}
	if !late {
		r.update(false, now)
	}
	r.marks, r.markedAt = last, now
	return false
}

func (r *Runner) startMonitor() {
	r.monitor.askedAt, r.monitor.endedAt = r.Now(), r.Now()
	r.o.Hold(r.monitor.askedAt)
	r.pollMonitor()
}

func (r *Runner) pollMonitor() {
	askedAt := r.Now()
	r.poll(func(all map[string]brokerapi.Stats) {
		for _, e := range r.monitor.observe(all, askedAt, r.Now()) {
			r.Note(e)
		}
		r.o.Hold(askedAt)
		r.After(pollEvery, r.pollMonitor)
	})
}

func (r *Runner) stopMonitor() { r.o.Hold(math.MaxInt64) }
