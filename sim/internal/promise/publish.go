package promise

import (
	"slices"

	"pestle/broker/state"
	"pestle/sim/invariant"
)

func newMessage(logTime int64, stored []byte, sum uint32) *message {
	return &message{logTime: logTime, size: int64(len(stored)), ttl: state.TimeToLive(stored, sum)}
}

// store appends a message for the channel with the given ID, or for all if that is 0.
func (e *entry) store(p *partition, m *message, channel uint32) {
	m.legacy = channel != 0 && e.after.Level < state.Level3
	p.store(m, p.channels.get(uint64(channel)))
}

// publish stores the commands of a publish entry, and checks why the broker has skipped the others.
func (e *entry) publish(p *partition) {
	x, err := state.DecodePublish(e.fact.Payload)
	if err != nil || e.result.Full {
		return
	}
	p.keys.expire(x.LogTime)
	number := 0
	for run, messages := range x.Commands {
		var got state.Skipped
		if i := slices.IndexFunc(e.result.Skipped, func(s state.Skipped) bool { return s.Run == number }); i >= 0 {
			got = e.result.Skipped[i]
		}
		if e.checkCommand(p, run, got); got.Reason == 0 {
			p.keys.add(key{run.Sequence.Producer, x.LogTime, p.next, run.Count})
			for _, published := range messages {
				m := newMessage(x.LogTime, published.Body, published.Sum)
				if run.Delay != 0 {
					m.due = e.dueAt(later(x.LogTime, run.Delay))
				}
				e.store(p, m, run.Channel)
			}
		}
		number++
	}
	e.shedKeys()
}

func (e *entry) checkCommand(p *partition, run state.Run, got state.Skipped) {
	want := state.Skipped{Run: got.Run, Count: got.Count, Reason: e.refusal(p, run)}
	first, known := p.keys.byName[run.Sequence.Producer]
	if known && (got.Reason == state.Duplicate || p.keys.rules.Window != 0 || e.after.Level >= state.Level5 || e.sharedKeys() <= e.tracker.maxKeys) {
		want.Reason, want.Offset, want.Stored = state.Duplicate, first.offset, first.count
	}
	// A broker may also doubt a retry that began before the group reached feature level 5.
	if want.Reason == 0 && run.Since != 0 && (p.keys.forgotUpTo >= run.Since || got.Reason == state.Forgotten && run.Since <= e.group.doubtsUpTo) {
		want.Reason = state.Forgotten
	}
	// Below feature level 3, a message for one channel uses up room in all until the entry ends.
	if got != want && (got.Reason != state.TooLong || e.after.Level >= state.Level3 || len(e.result.Reserved) == 0) {
		e.fail(invariant.EntryEffect, "a publish of %d messages to %s has the outcome %q (original at %d), and must have %q (original at %d)",
			run.Count, p.topic, outcomeName(got.Reason), got.Offset, outcomeName(want.Reason), want.Offset)
	}
}

func outcomeName(r state.SkipReason) string {
	return [...]string{"stored", "duplicate", "fenced", "out of order", "topic full", "no such channel", "topic paused", "never fits", "topic has grown", "key forgotten"}[r]
}

// refusal returns why a command that is no duplicate must not be stored, or 0.
func (e *entry) refusal(p *partition, run state.Run) state.SkipReason {
	only := p.channels.get(uint64(run.Channel))
	switch {
	case run.Sequence.Producer != "" && run.Width < p.width:
		return state.Rerouted
	case run.Channel != 0 && only == nil:
		return state.NoChannel
	case run.Channel != 0 && p.paused:
		return state.TopicPaused
	case e.after.Level < state.Level3:
		only = nil
	}
	switch {
	case p.fits(int64(run.Count), only):
		return 0
	case int64(run.Count) > p.limits.MaxLength:
		return state.NeverFits
	}
	return state.TooLong
}

// fits reports whether max_length admits n more messages for one channel, or for all if that is nil.
func (p *partition) fits(n int64, only *channel) bool {
	return p.limits.MaxLength == 0 || p.limits.DropOldest || p.length(only)+n <= p.limits.MaxLength
}
