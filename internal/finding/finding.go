// Package finding has the terms that the checker shares with the checks in packages of their own:
// violations, excuses and the margins of time. It holds only plain data.
package finding

import "fmt"

// Violation has the fields and the JSON keys of checker.Violation, which documents them. Either converts to the other.
type Violation struct {
	ID         string `json:"id,omitempty"`
	Channel    string `json:"channel,omitempty"`
	Pos        string `json:"pos,omitempty"`
	T          int64  `json:"t"`
	Cause      string `json:"cause"`
	Code       string `json:"code,omitempty"`
	Detail     string `json:"detail"`
	Trial      string `json:"trial,omitempty"`
	Headline   string `json:"headline,omitempty"`
	Effect     string `json:"effect,omitempty"`
	Topic      string `json:"topic,omitempty"`
	Shared     string `json:"shared,omitempty"`
	FaultClass string `json:"fault_class,omitempty"`
}

// Event is a line of the history.
type Event interface {
	// Locate returns the message, the channel, the position and the time of the event.
	Locate() (id, channel, pos string, t int64)
}

// New returns a violation that the event e proves. The code names its cause. The text and args are
// formatted as by fmt.Sprintf to give its Detail.
func New[Code ~string](e Event, code Code, text string, args ...any) Violation {
	id, channel, pos, t := e.Locate()
	return Violation{ID: id, Channel: channel, Pos: pos, T: t, Code: string(code), Detail: fmt.Sprintf(text, args...)}
}

// Excuse is a set of the checker's causes of excuses. 0 is the empty set.
type Excuse uint64

// When returns x if the condition holds, and the empty set otherwise.
func (x Excuse) When(condition bool) Excuse {
	if condition {
		return x
	}
	return 0
}
