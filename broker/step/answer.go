package step

// Action is what a consumer does with a message that it holds. Nodes exchange these numbers.
type Action uint8

// The actions, each with its NSQ command.
const (
	Retry    Action = iota // REQ
	Postpone               // POSTPONE
	Reject                 // REJECT
	Finish                 // FIN
	Extend                 // TOUCH
)

// Answer is a consumer's answer to a message.
type Answer struct {
	Action  Action
	DelayMS int64  // For Retry and Postpone.
	Reason  string // For Reject.
	InPlace bool   // For Postpone without a delay: the message keeps its place in line.
}
