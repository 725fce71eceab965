package nsq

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

// Fatal reports whether the server closes the connection after sending this code. Only a
// failed FIN, REQ or TOUCH is not fatal.
func (c Code) Fatal() bool {
	return c != CodeFinFailed && c != CodeReqFailed && c != CodeTouchFailed
}
