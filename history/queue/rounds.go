package queue

// RoundEnded follows the last step of a round, which ends like a run, except that faults may go on.
// No later record is about the topics so far. The next round starts like a run: with a Level, with
// the number 1 for its first request, message and connection, and with no known leader or delay.
type RoundEnded struct{}

func (*RoundEnded) fields(*codec) string { return "round-ended" }

// EndsRound reports whether the What of a note names a RoundEnded.
func EndsRound(what string) bool { return what == prefix+"round-ended" }
