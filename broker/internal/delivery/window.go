package delivery

// A client that prefetches more than it can handle within the timeout lets healthy messages
// fail. On a channel with a policy, a connection whose messages time out therefore gets fewer
// than its RDY count. The node that holds the connection keeps that limit, so it covers all
// partitions together.

// window limits the number of messages in flight to a connection.
type window struct {
	size   int64 // 0 if only the RDY count limits them
	growth int64 // progress toward the next size, which is reached at twice the present one
}

// Allowed returns the number of messages that may be in flight to a connection with the given
// RDY count.
func (cn *Consumer) Allowed(ready int64) int64 {
	if cn.window.size == 0 {
		return ready
	}
	return min(ready, cn.window.size)
}

// TimedOut halves the window of a connection with the given RDY count.
func (cn *Consumer) TimedOut(ready int64) {
	size := max(1, cn.Allowed(ready)/2)
	if cn.window = (window{}); cn.Channel != nil && cn.Channel.Policy.IsSet() && cn.Relay == nil {
		cn.window.size = size
	}
}

// Answered widens the window after the connection has answered a message that it held for the
// given time, in ns. A whole window of answers adds half of its size if they came within half
// of the timeout, and otherwise one message. The effect of a larger window shows only one window
// later, so faster growth would overshoot the timeout.
func (cn *Consumer) Answered(ready, held int64) {
	w := &cn.window
	if w.size == 0 || cn.Skipping {
		return
	}
	if w.growth += 2; held < cn.Client.Timeout()/2 {
		w.growth += max(0, w.size-2)
	}
	if w.growth >= 2*w.size {
		*w = window{size: w.size + 1}
	}
	if ready > 0 && w.size >= ready {
		*w = window{}
	}
}
