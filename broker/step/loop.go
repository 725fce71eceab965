package step

// Loop is the state that all layers of a node share: the configuration, the lifecycle
// phase, the current time and the pending deadlines.
type Loop struct {
	Config     Config
	Now        Time // Time of the current step.
	Deadlines  Deadlines
	Spares     Spares
	Recovered  bool   // Recovery is complete: the whole journal is durable and clients are served.
	Ticks      uint64 // Number of Config.Tick intervals so far. It advances only if the node has peers.
	Stopping   Phase
	Quarantine string // Why the node is quarantined (excluded from Raft); empty if it is not.
	Exited     bool
	Witness    func(Fact) // Observes the node for the simulator; nil in a real server.

	lastToken uint64
	progress  uint64 // Number of calls of Progressed.
}

// Phase is the progress of a graceful stop.
type Phase uint8

// The phases of a graceful stop, in order.
const (
	Serving  Phase = iota
	Draining       // Publishes and deliveries have stopped; delivery progress and pending proposals are still being committed.
	Closing        // The journal's last batch, which records the clean shutdown, is being synced.
	Stopped
)

// Token returns a number that is unique since the node started.
func (l *Loop) Token() uint64 {
	l.lastToken++
	return l.lastToken
}

// Exit requests that the node's process terminate. The node ignores all later events.
func (l *Loop) Exit(fx *Effects, reason string) {
	l.Exited = true
	fx.Add(Effect{Kind: FxExit, Text: reason})
}
