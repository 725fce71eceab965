package sim

import (
	"fmt"
	"slices"
	"strings"

	"pestle/history"
)

// Moment is one event inside a simulated run. Programs should use its typed fields, such as
// Code, and not parse its description. It must stay in this package because the public
// reports.Run refers to it.
type Moment struct {
	Event uint64 // sequence number in the trace
	T     int64  // virtual time, ns
	Who   string // name of the process in which the event happened
	What  string // a description, whose wording may change
	From  uint64 // for arriving data, the number of the event that sent it; otherwise 0

	Code     history.MomentCode
	Messages string // ids of the messages involved, separated by spaces
	Position string // position (partition and offset) of the delivered message
	Peer     string // the broker that data is sent to
	Conn     uint64 // connection number
	Size     int    // bytes
	File     uint64 // journal file number
	Offset   int64  // byte offset in File
	Token    uint64 // pairs a sync request with its result
	Group    uint32 // Raft group that holds the topic
	Failed   bool
	Channel  string // the channel that a broker has lost
}

// Involves reports whether the event involves the message with this id.
func (m Moment) Involves(id string) bool {
	return strings.Contains(m.Messages, id) && slices.Contains(strings.Fields(m.Messages), id)
}

// String formats the event as a debug log line: number, time, process and description.
func (m Moment) String() string {
	const second = 1_000_000_000
	return fmt.Sprintf("%d %d.%09d %s %s", m.Event, m.T/second, m.T%second, m.Who, m.What)
}
