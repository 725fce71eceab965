package nsq

import (
	"slices"
	"strings"
)

// Code is a machine-readable error code, sent as the first word of an error frame.
type Code string

// The error codes of the NSQ protocol.
const (
	CodeBadProtocol    Code = "E_BAD_PROTOCOL"    // the connection did not start with Magic
	CodeInvalid        Code = "E_INVALID"         // unknown command, wrong state, bad parameter
	CodeBadBody        Code = "E_BAD_BODY"        // invalid body of IDENTIFY, AUTH or MPUB
	CodeBadTopic       Code = "E_BAD_TOPIC"       // invalid topic name; see ValidName
	CodeBadChannel     Code = "E_BAD_CHANNEL"     // invalid channel name; see ValidName
	CodeBadMessage     Code = "E_BAD_MESSAGE"     // invalid message size
	CodePubFailed      Code = "E_PUB_FAILED"      // a valid PUB failed
	CodeMpubFailed     Code = "E_MPUB_FAILED"     // a valid MPUB failed
	CodeDpubFailed     Code = "E_DPUB_FAILED"     // a valid DPUB failed
	CodeSubFailed      Code = "E_SUB_FAILED"      // a valid SUB failed
	CodeFinFailed      Code = "E_FIN_FAILED"      // FIN of a message that is not in flight to this client; not fatal
	CodeReqFailed      Code = "E_REQ_FAILED"      // REQ of a message that is not in flight to this client; not fatal
	CodeTouchFailed    Code = "E_TOUCH_FAILED"    // TOUCH of a message that is not in flight to this client; not fatal
	CodeIdentifyFailed Code = "E_IDENTIFY_FAILED" // the requested features are mutually exclusive
	CodeAuthDisabled   Code = "E_AUTH_DISABLED"   // AUTH was sent, but the server does not use authentication
	CodeAuthFirst      Code = "E_AUTH_FIRST"      // the server requires AUTH before other commands
	CodeAuthFailed     Code = "E_AUTH_FAILED"     // the authentication server could not be queried
	CodeUnauthorized   Code = "E_UNAUTHORIZED"    // the authentication server denied access
	CodeAuthError      Code = "E_AUTH_ERROR"      // the server could not build the AUTH response
)

// CodeBadJSONHeader rejects a PUB_EXT whose JSON object is invalid. It comes from youzan/nsq.
const CodeBadJSONHeader Code = "E_INVALID_JSON_HEADER"

// The error frames that NSQ does not have.
const (
	CodeRejectFailed       Code = "E_REJECT_FAILED"
	CodePostponeFailed     Code = "E_POSTPONE_FAILED"
	CodePullFailed         Code = "E_PULL_FAILED"
	CodeTooManyConnections Code = "E_TOO_MANY_CONNECTIONS"
)

// Some of the causes. A cause is the second word of an error frame, or the message of an HTTP
// error. Errors lists and explains them all.
const (
	CodeLeaseLost         Code = "LEASE_LOST"
	CodeNoDeadLetterTopic Code = "NO_DEAD_LETTER_TOPIC"
	CodeChannelOrdered    Code = "CHANNEL_ORDERED"
	CodeLevelTooLow       Code = "FEATURE_LEVEL_TOO_LOW"
	CodeBatchIncomplete   Code = "BATCH_INCOMPLETE"
	CodeForbidden         Code = "FORBIDDEN"
	CodeNeedsToken        Code = "UNAUTHORIZED"
	CodeNoAnswer          Code = "NO_ANSWER"
)

// Closing says whether the server closes the connection after an error frame.
type Closing uint8

// The values of Closing.
const (
	ClosesNever           Closing = iota // also for a cause, because the frame's code decides
	ClosesAlways                         // the error is fatal
	ClosesWithoutReceipts                // the error is fatal unless the client has CapReceipts
)

// ErrorInfo describes an error code.
type ErrorInfo struct {
	Code    Code // a final * stands for any text
	Status  int  // HTTP status of a cause; 0 for the code of an error frame
	Unknown bool // the request may have taken effect, or may still; otherwise it stored nothing
	Retry   bool // the same request may succeed later, or at another node
	Closes  Closing
	Meaning string // empty if the code is not in the table
}

// Errors returns the table of all error codes: first those of error frames, and then the causes.
func Errors() []ErrorInfo { return slices.Clone(errorTable) }

// Info returns the code's row in the table. A code without a row is fatal, and its outcome is
// unknown.
func (c Code) Info() ErrorInfo {
	for _, row := range errorTable {
		if prefix, family := strings.CutSuffix(string(row.Code), "*"); row.Code == c || family && strings.HasPrefix(string(c), prefix) {
			row.Code = c
			return row
		}
	}
	return ErrorInfo{Code: c, Unknown: true, Closes: ClosesAlways}
}

// Fatal reports whether the server closes the connection of a client without CapReceipts after
// an error frame with this code.
func (c Code) Fatal() bool {
	info := c.Info()
	return info.Closes != ClosesNever || info.Status != 0 // no valid frame starts with a cause
}

// Failure is the content of an error frame.
type Failure struct {
	Code  Code
	Cause Code      // empty unless the text starts with a cause that is in the table
	ID    MessageID // the message of a failed FIN, REQ, TOUCH, REJECT or POSTPONE; otherwise zero
	Text  string    // what follows the code and the cause
}

// ParseFailure splits the body of an error frame. It accepts any input.
func ParseFailure(frame string) Failure {
	code, text, _ := strings.Cut(frame, " ")
	f := Failure{Code: Code(code), Text: text}
	word, rest, _ := strings.Cut(text, " ")
	if Code(word).Info().Status != 0 {
		f.Cause, f.Text = Code(word), rest
	}
	if id, _, _ := strings.Cut(rest, " "); len(id) == idSize && !f.Code.Fatal() && f.Code != CodePullFailed {
		copy(f.ID[:], id)
	}
	return f
}

// Info returns the row of the cause if there is one, and otherwise that of the code. Closes is
// always the code's.
func (f Failure) Info() ErrorInfo {
	frame := f.Code.Info()
	if f.Cause == "" || frame.Meaning == "" {
		return frame
	}
	info := f.Cause.Info()
	info.Closes = frame.Closes
	return info
}
