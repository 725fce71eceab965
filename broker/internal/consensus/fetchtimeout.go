package consensus

const (
	// maxBackoff is how often the timeout of a snapshot's requests doubles while they get no response.
	maxBackoff = 2
	// maxSlowestTicks limits the response time that the timeout allows for.
	maxSlowestTicks = 200
	// A response time above stallTicks counts only as far as a link of slowestBytesPerTick explains it. The
	// rest was a stall, which says nothing about the next response.
	stallTicks          = 50
	slowestBytesPerTick = 2 << 10
	// slowestResponses is the number of responses after which a slow one counts half.
	slowestResponses = 32
	// A response within quickTicks replaces a slow one of a similar size.
	quickTicks = 1
)

// fetchTimeout decides how long a snapshot transfer waits before it repeats its requests. A large message
// on a slow link takes far longer than the usual response, and a copy of it would only delay the rest.
type fetchTimeout struct {
	slowest     int // Longest recent response time, in ticks.
	slowestSize int // Bytes of that response.
	responses   int
	backoff     int // Doublings since the last response whose time is known.
}

// ticks returns the timeout.
func (t *fetchTimeout) ticks() int { return max(fetchTicks<<t.backoff, 2*t.slowest) }

// noteExpiry records that the timeout has passed without a response.
func (t *fetchTimeout) noteExpiry() { t.backoff = min(t.backoff+1, maxBackoff) }

// noteResponse records a response of a size in bytes that came a number of ticks after its request.
func (t *fetchTimeout) noteResponse(ticks uint64, size int) {
	t.backoff = 0
	t.responses++
	if t.responses%slowestResponses == 0 {
		t.slowest /= 2
	}
	explained := max(stallTicks, size/slowestBytesPerTick)
	took := min(int(min(ticks, maxSlowestTicks)), explained)
	// Otherwise each lost frame would cost seconds, long after a slow link or a paused node has recovered.
	hasRecovered := took <= quickTicks && 2*size >= t.slowestSize
	if took > t.slowest || hasRecovered {
		t.slowest = took
		t.slowestSize = size
	}
}
