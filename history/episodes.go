package history

import "strings"

// Values of Event.What in the notes about the episodes of a plan. They excuse nothing.
const (
	// NoteEpisodeBegan says that the episode with the number Ref has begun.
	NoteEpisodeBegan = "episode-began"
	// NoteEpisodeEnded says that the episode with the number Ref is over; see EpisodeEnd.
	NoteEpisodeEnded = "episode-ended"
)

// EpisodeEnd is the content of a NoteEpisodeEnded.
type EpisodeEnd struct {
	Number    int   // the episode's number in the plan, from 1
	Struck    bool  // its blow took effect
	Messages  int   // how many messages were then in the episode's state; for an empty queue, how many were left
	Recovered bool  // the brokers served again
	Recovery  int64 // the time from the end of its last fault until then, or until the run stopped waiting, in ns
}

// The texts of a NoteEpisodeEnded. The text of an episode that struck and recovered is empty.
const (
	episodeMissed      = "its blow had no effect"
	episodeUnrecovered = "the brokers did not serve again"
)

// Note returns the line of the history.
func (x EpisodeEnd) Note() Event {
	e := Event{Ev: Note, What: NoteEpisodeEnded, Ref: x.Number, Size: x.Messages, Defer: x.Recovery}
	switch {
	case !x.Struck && !x.Recovered:
		e.Text = episodeMissed + ", and " + episodeUnrecovered
	case !x.Struck:
		e.Text = episodeMissed
	case !x.Recovered:
		e.Text = episodeUnrecovered
	}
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
	}, true
}
