package delivery

import "pestle/broker/step"

// latencyWindow holds a channel's recent times from publish to FIN. As in nsqd, the window
// consists of two halves, and the older half is discarded whenever a new one begins.
type latencyWindow struct {
	current, previous *step.Latencies
	half              int64 // number of the current half, counted from monotonic time 0
}

// advance discards the halves that have left the window at monotonic time now.
func (w *latencyWindow) advance(now, window int64) {
	switch half := now / max(1, window/2); half - w.half {
	case 0:
	case 1:
		*w = latencyWindow{previous: w.current, half: half}
	default:
		*w = latencyWindow{half: half}
	}
}

// noteLatency records the age of a message that was just finished.
func (c *Delivery) noteLatency(now step.Time, it *item) {
	if c.Config.LatencyWindow == 0 {
		return
	}
	w := &it.ch.latency
	if w.advance(now.Mono, c.Config.LatencyWindow); w.current == nil {
		w.current = &step.Latencies{}
	}
	w.current.Observe(c.clock(it.ch).At(now) - it.logTime)
}

// recentLatencies returns a copy of the times in the channel's window, or nil if it has none.
func (ch *Channel) recentLatencies() *step.Latencies {
	w := ch.latency
	w.advance(ch.core.Now.Mono, ch.core.Config.LatencyWindow)
	return w.current.Plus(w.previous)
}
