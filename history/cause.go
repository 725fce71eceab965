package history

import "strings"

// Values of Event.What in a Fail or Unknown event. They say why the send was not acknowledged.
const (
	CauseErrorCode       = "error-code"        // the target answered with an error code
	CauseAborted         = "aborted"           // the send's transaction was not committed
	CauseAbortedByTarget = "aborted-by-target" // the target ended the send's transaction with an error code
	CauseIDInUse         = "id-in-use"         // the target answered that it is still storing an earlier try of the message
	CauseNotWaitedFor    = "not-waited-for"    // the producer repeats the send on purpose, before it has taken the answer
	CauseOther           = "other"             // anything else, such as a timeout or a lost connection
)

// IsAbort reports whether e is a Fail event of a send whose transaction was not committed.
func (e *Event) IsAbort() bool {
	return e.Ev == Fail && (e.What == CauseAborted || e.What == CauseAbortedByTarget)
}

// HasErrorCode reports whether e is the outcome of a send that the target answered with an
// error code.
func (e *Event) HasErrorCode() bool {
	return e.What == CauseErrorCode || e.What == CauseAbortedByTarget
}

// CompleteCause gives a cause to a Fail or Unknown line that has none. Until release
// 0.10.0, only the text said it. No other code reads the text of an outcome.
func (e *Event) CompleteCause() {
	if e.What != "" || e.Ev != Fail && e.Ev != Unknown {
		return
	}
	word, _, _ := strings.Cut(e.Text, " ")
	isCode := len(word) >= 3 && word != "EOF" && strings.Trim(word, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_") == ""
	text := strings.ToLower(e.Text)
	namesAbort := strings.Contains(text, "transaction") && strings.Contains(text, "abort")
	isAbort := e.Ev == Fail && (text == "aborted" || strings.HasPrefix(text, "not committed") || namesAbort)
	switch {
	case isAbort && isCode:
		e.What = CauseAbortedByTarget
	case isAbort:
		e.What = CauseAborted
	case isCode:
		e.What = CauseErrorCode
	case e.Ev == Unknown && e.Text == "not waited for":
		e.What = CauseNotWaitedFor
	default:
		e.What = CauseOther
	}
}
