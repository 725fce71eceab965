package run

import "slices"

// This file follows the consumer that an episode strikes, until the others have taken over and it has joined
// its group again.

// rejoinWithin bounds the wait for a member that is ready. A group with few partitions may give it none.
const rejoinWithin = 12 * second

// rejoin is the state of that wait.
type rejoin struct {
	began int64 // when the episode's faults had ended, or 0
	since int64 // when the member was last seen to start, on the clock of Machine.activeTime
	over  bool
}

// releaseOtherMembers lets the consumers that must take over answer again. They would otherwise run out of room.
func (m *Machine) releaseOtherMembers() {
	e := &m.episodes.current
	others := slices.DeleteFunc(m.consumersOf(e.Channel), func(p *process) bool { return p == e.holder })
	m.tellForEpisode(others, Effect{Kind: Release})
}

// awaitRejoin reports whether the wait for the member's join is over. The others hold their messages meanwhile.
func (m *Machine) awaitRejoin() (over bool) {
	e := &m.episodes.current
	r := &e.rejoin
	if !e.Rebalances() || e.holder == nil || r.over || m.broken || m.abandoned {
		return true
	}
	if len(m.actions) > 0 {
		return false
	}
	if r.began == 0 {
		r.began, r.since = m.now, m.activeTime()
		m.tellForEpisode([]*process{e.holder}, Effect{Kind: Release}) // after a pause, it goes on with its old messages
	}
	if e.holder.running && !e.holder.ready {
		r.since = m.activeTime()
	}
	r.over = m.episodes.messages.HasJoined(e.holder.Name, r.began) || m.timedOut(r.since, rejoinWithin)
	return r.over
}

// watchedChannel returns the channel whose leader is the faults.ChannelLeader now.
func (m *Machine) watchedChannel() string {
	if e := &m.episodes.current; e.Rebalances() {
		return e.Channel
	}
	return m.plan.WatchedChannel()
}
