package sim

import (
	"fmt"
	"slices"
	"strings"

	"pestle/history"
)

// Moment is one event inside a simulated run. Programs go by Code and the other typed
// fields; What is only for people. The type stays in this package because the public
// reports.Run names it.
type Moment struct {
	Event uint64 // its number in the trace
	T     int64  // virtual time, ns
	Who   string // the process it happened in
	What  string // a description, whose wording may change
	From  uint64 // number of the event that sent what arrives here; 0 if unknown or nothing arrives

	Code     history.MomentCode
	Messages string // ids of the messages involved, separated by spaces
	Position string // of a delivered message
	Peer     string // the broker that data is sent to
	Conn     uint64 // connection number
	Size     int    // bytes
	File     uint64 // journal file number
	Offset   int64  // in File
	Token    uint64 // pairs a sync request with its result
	Group    uint32 // data group
	Failed   bool
}

// Involves reports whether the moment involves the message with this id.
func (m Moment) Involves(id string) bool {
	return strings.Contains(m.Messages, id) && slices.Contains(strings.Fields(m.Messages), id)
}

// String is the moment as a line of the debug log: number, time, process, description.
func (m Moment) String() string {
	const second = 1_000_000_000
	return fmt.Sprintf("%d %d.%09d %s %s", m.Event, m.T/second, m.T%second, m.Who, m.What)
}
