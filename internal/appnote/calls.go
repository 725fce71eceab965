package appnote

// Medium says what a step writes to, and so how the write can fail.
type Medium string

// The media. A step that changes the name of a file has none.
const (
	TCPConnection  Medium = "tcp"
	HTTPRequest    Medium = "http" // the write begins a request of plain HTTP/1 on a TCP connection
	UnixConnection Medium = "unix"
	Caller         Medium = "caller" // a connection that the service has accepted
	FileData       Medium = "file"
)

// Peer names something that the instances connect to. All brokers are one peer.
type Peer struct {
	isNote
	Name string
	Key  string // identifies the peer across runs
}

// Impaired says that calls of an instance have been made to fail, or why they could not be.
type Impaired struct {
	isNote
	Instance string
	Count    int    // the number of connections or files
	Why      string // a clause, if the fault is impossible
}

// Restored says that no fault is left on the calls of an instance.
type Restored struct {
	isNote
	Instance string
	TCPLimit int64 // if a silence was ended in TCP's place, the time after which TCP would have ended it
}

// ErrorStep describes a write that a service makes only after a failed call, such as a retry.
type ErrorStep struct {
	isNote
	Number int    // its position among such writes after that call, from 1
	Name   string // a noun phrase, such as "the retry of the write to Redis"
	Keeps  bool   // the write contains the input, or records it as failed
}

// Attempted says that an instance has tried an input that cannot succeed: its call was made to fail once
// more, or it has read a malformed input.
type Attempted struct {
	isNote
	Instance string
	Input    string // "" for a malformed input
}

// Copied says that an instance has written a malformed input, or data that may hide it. The input may
// therefore return after the broker has dropped it.
type Copied struct {
	isNote
	Instance string
}

// Watched says that the attempts at such an input are no longer counted. A valid input can succeed from now on.
type Watched struct {
	isNote
	Input  string // "" for a malformed input
	For    int64
	Others int  // the inputs that were sent while a valid input kept failing
	HeldUp int  // those of them whose effects did not come in time
	Done   bool // the valid input has had its effect all the same

	Dropped bool // the count has ended because the broker no longer has the malformed input
}

// Hung says that the service did not work for as long as a connection was silent, which was for the
// whole time that it has to recover. It went on when the connection was reset. After a QuietKill, it says
// that the input had its effect only when further inputs came. After a malformed input, it says that the
// service kept exiting.
type Hung struct {
	isNote
	Instance, Input string // "" if the silence was not aimed at a step
	For             int64
	OnlyInput       bool // the instance went on with other inputs
}
