package checker

import "pestle/history"

// longestLoad limits loading.allowance, so that no flood is slow enough to switch the checks off. It is in ns.
const longestLoad = 60_000_000_000

// loading gives a restarted broker time to read what an episode's flood has stored. It may take as long
// as the broker took to accept the flood. A broker need not delete the messages that were consumed,
// so this holds for all later restarts.
//
// Some brokers load before they are ready, and others after. So the workload's excuse lasts until a
// message that was sent after the restart has been delivered.
type loading struct {
	run        *run
	floodBegan int64   // Start of the flood in progress; 0 if there is none.
	allowance  int64   // Total duration of the floods that have ended; 0 in simulated time.
	excuse     *excuse // The workload's excuse since the latest restart.
}

func (l *loading) note(e *history.Event) {
	switch e.What {
	case history.NoteFlood:
		if !l.run.cfg.Exact {
			l.floodBegan = e.T
		}
	case history.NoteSettling, history.NoteEpisodeEnded:
		l.endFlood()
	}
}

// endFlood is called when a broker goes down, or the episode has had its last fault.
func (l *loading) endFlood() {
	if l.floodBegan > 0 {
		l.allowance = min(l.allowance+l.run.now-l.floodBegan, longestLoad)
		l.floodBegan = 0
	}
}

func (l *loading) restarted() {
	if l.allowance > 0 {
		l.excuse.end(l.run.now)
		l.excuse = l.run.onWorkload.open(slowStart, l.run.now)
	}
}

// delivered handles the delivery of a message that was first sent at the given time.
func (l *loading) delivered(sent int64) {
	if l.excuse.isOpen() && sent > l.excuse.from {
		l.excuse.end(l.run.now)
	}
}

// limit ends an excuse that has lasted for the whole allowance.
func (l *loading) limit() {
	if l.excuse.isOpen() && l.run.now > l.excuse.from+l.allowance {
		l.excuse.end(l.excuse.from + l.allowance)
	}
}
