package history

import (
	"fmt"
	"slices"
	"strings"
)

// Moment is one event inside a simulated run. Programs should use its typed fields, such as
// Code, and not parse its description.
type Moment struct {
	Event uint64 // sequence number in the trace
	T     int64  // virtual time, ns
	Who   string // name of the process in which the event happened
	What  string // a description, whose wording may change
	From  uint64 // for arriving data, the number of the event that sent it; otherwise 0

	Code     MomentCode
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

// MomentCode is the stable code of a kind of event in a simulated run (Moment).
type MomentCode string

// Codes of the events in a simulated run. A trailing comment lists the fields of Moment
// that are set for that code.
const (
	MomentProcessStarted  MomentCode = "process-started"
	MomentProcessEnded    MomentCode = "process-ended"
	MomentFileRecovered   MomentCode = "file-recovered"
	MomentFaultEffective  MomentCode = "fault-effective"
	MomentFaultEnded      MomentCode = "fault-ended"
	MomentPhase           MomentCode = "phase"
	MomentInvariantBroken MomentCode = "invariant-broken"
	MomentLogLine         MomentCode = "log-line"
	MomentLeaderElected   MomentCode = "leader-elected" // sets Moment.Group
	MomentChannelLost     MomentCode = "channel-lost"   // sets Moment.Channel

	MomentPublishSent  MomentCode = "publish-sent"
	MomentDataSent     MomentCode = "data-sent"     // sets Moment.Conn
	MomentDataReceived MomentCode = "data-received" // sets Moment.Conn
	MomentPeerSent     MomentCode = "peer-sent"     // sets Moment.Peer and Moment.Size
	MomentPeerReceived MomentCode = "peer-received" // sets Moment.Size
	MomentDelivered    MomentCode = "delivered"     // sets Moment.Position
	MomentHistoryLine  MomentCode = "history-line"  // sets Moment.Position if the line has one

	MomentWriteRequested MomentCode = "write-requested" // sets Moment.File and Moment.Offset
	MomentSyncRequested  MomentCode = "sync-requested"  // sets Moment.Token
	MomentDiskSynced     MomentCode = "disk-synced"
	MomentSyncFinished   MomentCode = "sync-finished" // sets Moment.Token and Moment.Failed

	// Fallback codes for simulator events that have no more specific code.
	MomentBrokerEvent  MomentCode = "broker-event"
	MomentBrokerEffect MomentCode = "broker-effect"
	MomentClientEvent  MomentCode = "client-event"
	MomentClientEffect MomentCode = "client-effect"
	MomentNetwork      MomentCode = "network"
	MomentDisk         MomentCode = "disk"
)

// Locate returns the message, the channel, the position and the time of the event.
func (e *Event) Locate() (id, channel, pos string, t int64) { return e.ID, e.Channel, e.Pos, e.T }

// Harness is the source of the events that the harness itself records.
const Harness = "harness"
