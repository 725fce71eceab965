package consensus

import (
	"cmp"
	"slices"

	"pestle/broker/internal/cluster"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/flow"
	"pestle/broker/internal/guard"
	"pestle/broker/state"
)

// This file keeps the window of requests for an incoming snapshot's messages. A response holds at most
// one chunk, so a fast transfer asks for consecutive ranges at once. It has to guess how many messages
// fit in a chunk. A response that ends early leaves a gap, which a later request fills.
//
// After a timeout, the unanswered ranges are overdue. They stay in the window, so a late response still
// counts. Only the first is requested from the next node. If that node responds first, it gets the others too.

// requests holds the ranges that were requested and are not on their way to the journal yet.
type requests struct {
	parts      map[uint32]*requestedPart // By partition ID.
	unanswered int                       // Ranges that are neither answered nor overdue.
	probing    bool                      // No response has come since the last timeout.
}

type requestedPart struct {
	*state.Partition
	next   uint64         // First needed offset that is not on its way to the journal.
	ranges []rangeRequest // In the order of their offsets.
	mean   uint64         // Expected size of a message in a response.
}

type rangeRequest struct {
	piece           // Its end is the requested one until the response arrives.
	from     uint64 // First offset.
	sent     uint64 // Tick of the first request.
	source   uint64 // The node that got the first request, or 0 once it has got another.
	trip     flow.Trip
	answered bool
	overdue  bool // The request has timed out, and was not repeated yet.
	repeated bool
}

// requestMessages fills the window with requests for the first messages that the snapshot lacks.
func (c *Consensus) requestMessages(s *Replica) {
	a := s.Incoming
	window := c.windowBytes(a)
	partitions := cmp.Or(c.Config.Thresholds.PiecePartitions, piecePartitions) * int(window/c.chunkBytes())
	c.Config.Guards.AddIf(guard.PiecePartitions, len(a.parts)-a.at > partitions)
	used := uint64(0)
	for _, p := range a.parts[a.at:min(a.at+partitions, len(a.parts))] {
		c.Work++
		r := a.requested.part(p, c.nextMissing(s, p))
		for i, from := 0, r.next; from < p.Next; i++ {
			end, requested := r.rangeAt(i, from)
			fitting := c.messagesPerChunk(r.mean)
			if !requested && c.pipelines(a) {
				end = min(end, from+fitting)
			}
			expected := min(end-from, pieceBytes) * max(r.mean, c.chunkBytes()/fitting)
			if used > 0 && (used+expected > window || a.lossy() || a.requested.probing) {
				return
			}
			used += expected
			if !requested {
				x := rangeRequest{piece: piece{partition: p.ID, upTo: end}, from: from, sent: c.Ticks, source: a.source, trip: a.window.Begin(c.Now.Mono)}
				r.ranges = slices.Insert(r.ranges, i, x)
				c.sendRequest(s, x, used == expected, expected)
			} else if x := &r.ranges[i]; x.overdue {
				x.repeatAt(a.source)
				c.sendRequest(s, *x, used == expected, expected)
			}
			from = p.NextNeeded(end)
		}
	}
}

// sendRequest asks for a range whose messages have an expected size. Only the first range of the window
// may take far more than that.
func (c *Consensus) sendRequest(s *Replica, x rangeRequest, first bool, expected uint64) {
	a := s.Incoming
	limit := c.chunkBytes()
	if !first {
		limit = min(limit, 2*expected)
	}
	body := codec.AppendUint(codec.AppendUint(nil, uint64(s.ID)), uint64(x.partition))
	body = codec.AppendUint(codec.AppendUint(codec.AppendUint(body, x.from), x.upTo), limit)
	if a.lossy() {
		body = append(body, 1)
	}
	c.peers.Send(a.source, cluster.Fetch, body)
	a.requested.unanswered++
}

// chunkBytes returns the most bytes of messages that this node asks for in one request.
func (c *Consensus) chunkBytes() uint64 {
	return uint64(min(int64(c.pieceBytes()), c.Config.FileSize/pieceShare))
}

// windowPieces limits the window of a transfer to 8 MiB, which is twice what Raft replicates in a round trip.
const windowPieces = 64

func (c *Consensus) transferLimits() flow.Limits {
	distance := c.peers.Distance()
	return flow.Limits{Target: minTarget + distance, Distance: distance, Spare: int64(c.chunkBytes()), Gain: 1}
}

// windowBytes returns how many bytes of messages a transfer may request at once.
func (c *Consensus) windowBytes(a *incoming) uint64 {
	return uint64(min(a.window.Size(c.Now.Mono, c.transferLimits()), windowPieces*int64(c.pieceBytes())))
}

// pipelines reports whether a transfer sends requests without waiting for earlier ones.
func (c *Consensus) pipelines(a *incoming) bool { return c.windowBytes(a) >= 2*c.chunkBytes() }

// noteResponse passes the response to a request to the window. A full response of small messages counts as a
// whole chunk, as its request did.
func (c *Consensus) noteResponse(a *incoming, request rangeRequest, size, messages int) {
	charged := max(uint64(size), uint64(messages)*c.chunkBytes()/c.messagesPerChunk(1))
	a.window.End(c.Now.Mono, request.trip, int64(charged), flow.Rate{}, c.transferLimits())
}

// messagesPerChunk returns how many messages of a mean size fit in a response.
func (c *Consensus) messagesPerChunk(mean uint64) uint64 {
	most := uint64(cmp.Or(c.Config.Thresholds.PieceMessages, pieceMessages))
	return min(max(c.chunkBytes()/mean, 1), most)
}

// part returns the requests for a partition, given its first missing offset.
func (q *requests) part(p *state.Partition, missing uint64) *requestedPart {
	if q.parts == nil {
		q.parts = map[uint32]*requestedPart{}
	}
	r := q.parts[p.ID]
	if r == nil {
		r = &requestedPart{Partition: p, mean: uint64(p.Bytes/max(p.Published(0, p.Next), 1)) + state.CopyOverhead}
		q.parts[p.ID] = r
	}
	if len(r.ranges) == 0 {
		r.next = missing
	}
	return r
}

// rangeAt returns the end of the i-th range if that starts at from, and otherwise of the gap before it.
func (r *requestedPart) rangeAt(i int, from uint64) (end uint64, requested bool) {
	switch {
	case i == len(r.ranges):
		return r.Next, false
	case r.ranges[i].from == from:
		return r.ranges[i].upTo, true
	}
	return r.ranges[i].from, false
}

// answer records a response with a number of messages from an offset on. It returns the
// request, or false if the response is stale.
func (q *requests) answer(from uint64, x piece, messages int) (request rangeRequest, ok bool) {
	r := q.parts[x.partition]
	if r == nil {
		return request, false
	}
	i := slices.IndexFunc(r.ranges, func(y rangeRequest) bool { return y.from == from && !y.answered })
	if i < 0 || x.upTo <= from || x.upTo > r.ranges[i].upTo {
		return request, false
	}
	request = r.ranges[i]
	r.ranges[i] = rangeRequest{piece: x, from: from, answered: true}
	q.probing = false
	if !request.overdue {
		q.unanswered--
	}
	if messages > 0 {
		r.mean = (r.mean + uint64(len(x.payload)/messages)) / 2
	}
	return request, true
}

// markOverdue records a timeout.
func (q *requests) markOverdue() {
	q.setOverdue(true)
	q.probing = q.parts != nil
}

// awaitOverdue takes a timeout back, because the responses are coming after all.
func (q *requests) awaitOverdue() { q.setOverdue(false) }

func (q *requests) setOverdue(overdue bool) {
	q.unanswered = 0
	//det:orderfree each range is changed by itself
	for _, r := range q.parts {
		for i := range r.ranges {
			x := &r.ranges[i]
			x.overdue = overdue && !x.answered
			if !x.overdue && !x.answered {
				q.unanswered++
			}
		}
	}
}

// repeatAt records that an overdue request is sent to a node. If that node had it before, the time of its
// response says nothing.
func (x *rangeRequest) repeatAt(node uint64) {
	x.overdue = false
	x.repeated = true
	if x.source == node {
		x.source = 0
	}
}

// takeReady removes and returns the received chunks that no missing one precedes.
func (r *requestedPart) takeReady() (ready []piece) {
	for _, x := range r.ranges {
		if !x.answered || x.from != r.next {
			break
		}
		ready = append(ready, x.piece)
		r.next = r.NextNeeded(x.upTo)
	}
	r.ranges = slices.Delete(r.ranges, 0, len(ready))
	return ready
}
