package history

import "strings"

// Values of Event.What in the notes about the episodes of a plan.
const (
	// NoteEpisodeBegan says that the episode with the number Ref has begun.
	NoteEpisodeBegan = "episode-began"
	// NoteFlood says that the producers begin to send as fast as they can, with messages that may exceed the
	// target's size limit. The target may refuse them until it serves again after the episode.
	NoteFlood = "flood"
	// NoteUnread says that the harness stops the consumers of Channel, which keeps its backlog until one starts again.
	NoteUnread = "channel-unread"
	// NoteFailover says that one broker stays down in the episode with the number Ref until the others serve
	// every producer and channel; see Failover.
	NoteFailover = "failover"

	// NoteSettling says that the episode with the number Ref has had its last fault, and that no other
	// follows until every channel with a consumer has delivered the messages that were acked before this
	// note. See Settling.
	NoteSettling = "settling"
	// NoteEpisodeEnded says that the episode with the number Ref is over; see EpisodeEnd.
	NoteEpisodeEnded = "episode-ended"
)

// EpisodeEnd is the content of a NoteEpisodeEnded.
type EpisodeEnd struct {
	Number    int   // the episode's number in the plan, from 1
	Struck    bool  // its blow took effect
	Messages  int   // how many messages were then in the episode's state; for an empty queue, how many were left
	Recovered bool  // the brokers served again
	Unsettled bool  // a channel did not deliver all the messages that were due
	Recovery  int64 // the time from the end of its last fault until then, or until the run stopped waiting, in ns
}

// The texts of a NoteEpisodeEnded. The text of an episode that struck and recovered is empty.
const (
	episodeMissed      = "its blow had no effect"
	episodeUnrecovered = "the brokers did not serve again"
	episodeUnsettled   = "messages were missing"
)

// Note returns the line of the history.
func (x EpisodeEnd) Note() Event {
	e := Event{Ev: Note, What: NoteEpisodeEnded, Ref: x.Number, Size: x.Messages, Defer: x.Recovery}
	var clauses []string
	if !x.Struck {
		clauses = append(clauses, episodeMissed)
	}
	if !x.Recovered {
		clauses = append(clauses, episodeUnrecovered)
	}
	if x.Unsettled {
		clauses = append(clauses, episodeUnsettled)
	}
	e.Text = strings.Join(clauses, ", and ")
	return e
}

// EpisodeEnd returns the content of a NoteEpisodeEnded, and false for any other event.
func (e *Event) EpisodeEnd() (EpisodeEnd, bool) {
	if e.Ev != Note || e.What != NoteEpisodeEnded {
		return EpisodeEnd{}, false
	}
	return EpisodeEnd{
		Number: e.Ref, Messages: e.Size, Recovery: e.Defer,
		Struck:    !strings.Contains(e.Text, episodeMissed),
		Recovered: !strings.Contains(e.Text, episodeUnrecovered),
		Unsettled: strings.Contains(e.Text, episodeUnsettled),
	}, true
}

// Settling is the content of a NoteSettling.
type Settling struct {
	Episode int   // the episode's number in the plan, from 1
	Returns int64 // how long a broker may keep a message for a lost consumer, in ns
	// Frozen is a consumer that stays paused during the wait, or "". Its channel has another consumer.
	Frozen string
}

// Note returns the line of the history.
func (x Settling) Note() Event {
	return Event{Ev: Note, What: NoteSettling, Ref: x.Episode, Defer: x.Returns, Target: x.Frozen}
}

// Settling returns the content of a NoteSettling.
func (e *Event) Settling() Settling {
	return Settling{Episode: e.Ref, Returns: e.Defer, Frozen: e.Target}
}

// Failover is the content of a NoteFailover.
type Failover struct {
	Episode int   // the episode's number in the plan, from 1
	Within  int64 // the time in which every client must be served, in ns
}

// Note returns the line of the history.
func (x Failover) Note() Event {
	return Event{Ev: Note, What: NoteFailover, Ref: x.Episode, Defer: x.Within}
}

// Failover returns the content of a NoteFailover.
func (e *Event) Failover() Failover { return Failover{Episode: e.Ref, Within: e.Defer} }
