package step

// Segment is one stage in the latency of a publish at the leader of its group. Package
// server measures the remaining stages: reading the request and writing the response.
type Segment uint8

// The stages of a publish's latency. SegmentNetwork and SegmentFollower are measured for
// the first follower that acknowledges the entry.
const (
	SegmentAppend   Segment = iota // Append to the leader's journal, until the sync completes.
	SegmentNetwork                 // Network round trip to the follower.
	SegmentFollower                // Time spent in the follower, until its sync completes.
	SegmentCommit                  // From the later of the leader's sync and the follower's acknowledgement until the entry is applied.
	SegmentCount                   // Number of latency stages.
)

// String returns the latency stage's name as it appears in metrics.
func (s Segment) String() string {
	return [...]string{"append", "network", "follower", "commit"}[s]
}

// Span is the duration of one latency stage of one publish. Of several concurrent
// publishes, only one is measured.
type Span struct {
	Segment Segment
	NS      int64
}

// Measure reports how long a stage of a publish took, in ns.
func (fx *Effects) Measure(s Segment, ns int64) { fx.Spans = append(fx.Spans, Span{s, max(0, ns)}) }
