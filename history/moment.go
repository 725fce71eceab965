package history

// MomentCode is the stable code of a kind of event in a simulated run (sim.Moment).
type MomentCode string

// Codes of the events in a simulated run. A trailing comment lists the fields of sim.Moment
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
