package history

// MomentCode is the stable code of a kind of event in a simulated run (sim.Moment).
type MomentCode string

// The kinds of moments. Where a field of sim.Moment is named, that kind sets it.
const (
	MomentProcessStarted  MomentCode = "process-started"
	MomentProcessEnded    MomentCode = "process-ended"
	MomentFileRecovered   MomentCode = "file-recovered"
	MomentFaultEffective  MomentCode = "fault-effective"
	MomentFaultEnded      MomentCode = "fault-ended"
	MomentPhase           MomentCode = "phase"
	MomentInvariantBroken MomentCode = "invariant-broken"
	MomentLogLine         MomentCode = "log-line"
	MomentLeaderElected   MomentCode = "leader-elected" // Group

	MomentPublishSent  MomentCode = "publish-sent"
	MomentDataSent     MomentCode = "data-sent"     // Conn
	MomentDataReceived MomentCode = "data-received" // Conn
	MomentPeerSent     MomentCode = "peer-sent"     // Peer, Size
	MomentPeerReceived MomentCode = "peer-received" // Size
	MomentDelivered    MomentCode = "delivered"     // Position
	MomentHistoryLine  MomentCode = "history-line"  // Position, if the line has one

	MomentWriteRequested MomentCode = "write-requested" // File, Offset
	MomentSyncRequested  MomentCode = "sync-requested"  // Token
	MomentDiskSynced     MomentCode = "disk-synced"
	MomentSyncFinished   MomentCode = "sync-finished" // Token, Failed

	// Everything that has no more specific code.
	MomentBrokerEvent  MomentCode = "broker-event"
	MomentBrokerEffect MomentCode = "broker-effect"
	MomentClientEvent  MomentCode = "client-event"
	MomentClientEffect MomentCode = "client-effect"
	MomentNetwork      MomentCode = "network"
	MomentDisk         MomentCode = "disk"
)
