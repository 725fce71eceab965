package network

// Host identifies the machine of one process. The caller assigns the numbers.
type Host uint32

// ConnID identifies a connection and is never reused within a run. Zero means no
// connection.
type ConnID uint64

// End identifies one of the two ends of a connection.
type End uint8

// The ends of a connection.
const (
	Dialer End = iota
	Acceptor
)

func (e End) other() End { return 1 - e }

// endState is the state of one end of a connection.
type endState uint8

const (
	absent  endState = iota // not connected yet
	open                    // established
	closing                 // closed by its process; data that still arrives is dropped
	gone                    // the socket no longer exists; arriving data gets a reset or no response
)

// conn is the state of one connection, starting from its first SYN.
type conn struct {
	id    ConnID
	hosts [2]Host
	ends  [2]endState
	flows [2]flow // flows[e] carries the data that end e sends

	epoch    uint32 // incremented by each reset, which discards the packets in transit
	tries    int    // number of SYNs lost so far
	dialing  bool   // the SYN has had no response yet
	listener uint64 // ID of the listener that responded to the SYN
	silent   int64  // time before which an end that has lost the connection sends no RST
}

// endMark is the control flag of a simulated TCP segment.
type endMark uint8

const (
	noMark    endMark = iota
	openMark          // completes the handshake
	finMark           // FIN: the sender has closed its end
	resetMark         // RST: the sender does not know the connection
)

// segment is a simulated TCP segment in transit.
type segment struct {
	data []byte
	mark endMark
}

// flow is one direction of a connection.
type flow struct {
	link *link

	pending      [][]byte // data waiting for room in the TCP window
	pendingBytes int
	used         int  // window in use: bytes accepted but not yet read by the receiver
	finAfter     bool // the sender has closed; a FIN follows the pending data
	finished     bool // a FIN or RST was sent, so no more segments follow

	segs      []segment // segments in transit, in order
	head      int       // index of the first undelivered segment in segs
	scheduled int       // number of segments with a scheduled arrival; the rest wait for the link
	last      int64     // arrival time of the last scheduled segment
	round     uint64    // incremented when arrivals are rescheduled; arrival events with an older value are ignored

	unread     int    // bytes that have arrived but that the receiver has not read
	merging    []byte // received data held back so that it is delivered together with the next data
	mergeSet   bool   // delivery of the held-back data is scheduled
	crediting  bool   // a window update is on its way to the sender
	creditHeld bool   // the window update is waiting for a cut link to heal
	unanswered bool   // a segment got no RST because the receiving host was down or not responding
}

func (f *flow) waiting() int { return len(f.segs) - f.head }

// put appends a segment to the flow.
func (f *flow) put(s segment) { f.segs = append(f.segs, s) }

// pop removes and returns the first segment, which has just arrived.
func (f *flow) pop() segment {
	s := f.segs[f.head]
	f.segs[f.head] = segment{}
	f.head++
	f.scheduled--
	if f.head == len(f.segs) {
		f.segs, f.head = f.segs[:0], 0
	}
	return s
}

// unschedule cancels the scheduled arrivals of the segments in transit.
func (f *flow) unschedule(now int64) {
	if f.scheduled > 0 {
		f.scheduled, f.last = 0, now
		f.round++
	}
}

// drop discards all of the flow's data, whether in transit or pending.
func (f *flow) drop() {
	clear(f.segs)
	*f = flow{link: f.link, last: f.last, round: f.round, segs: f.segs[:0]}
}

// dropPending discards the data that is waiting for room in the window.
func (f *flow) dropPending() {
	f.pending, f.pendingBytes, f.finAfter = nil, 0, false
}

// dropHeld discards the segments that were accepted but are still waiting for the link.
func (f *flow) dropHeld() {
	clear(f.segs[f.head+f.scheduled:])
	f.segs = f.segs[:f.head+f.scheduled]
}
