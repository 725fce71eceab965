// Package proposal tracks a node's pending proposals: the entries that it wants in a
// group's log and that are not applied yet. It keeps them in order, each with its waiters.
// Package consensus gets them into the log.
//
//det:ring0
package proposal

import (
	"cmp"
	"slices"

	"pestle/broker/internal/flow"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Proposal is an entry that its group has not committed yet.
type Proposal struct {
	Group      uint32
	Kind       uint8
	Payload    []byte // The entry's payload. Once proposed, it is a suffix of Data.
	Data       []byte // The encoded entry, including its header.
	Ticket     uint64 // Identifies the proposal when its entry is applied.
	Essential  bool   // The entry frees messages, so it is never refused for lack of space.
	InTerm     uint64 // The only term in which the proposal is valid; 0 for any term.
	Repeatable bool   // Applying the entry twice is harmless, even if other entries come between.

	Partition uint32   // For a publish, the target partition.
	Delay     int64    // For a publish, the deferral of its messages, in ns.
	Queued    int64    // Monotonic time at which it was proposed.
	Arrived   int64    // For a publish, the same time, or the arrival of its oldest publish that was held back.
	Swept     uint64   // For a publish, the number of failures in pipelines when it last had no withdrawn waiter.
	Waiting   []Waiter // Waiters to notify when the proposal is committed or refused.

	Term      uint64 // Term of the leader to which the proposal was submitted; 0 if not yet submitted.
	Seq       uint64 // Sequence number under which it was forwarded, from 1; 0 if this node was the leader.
	Accepted  bool   // The leader has acknowledged the forwarded proposal.
	Abandoned bool   // The proposal has no waiters left and is not resubmitted in a new term.

	Trip          flow.Trip // State of the node's window at the submission.
	AppliedBefore uint64    // Bytes that the node had applied in all groups at the submission.
	SyncedBefore  int64     // Bytes that the node had synced at the submission.

	lane      uint64 // Key of the lane in which a publish waits; 0 once it has left the lane.
	firmBytes int    // Bytes of the publishes that became firm in the lane.
	shed      bool   // The entry has lost all publishes that are not firm.

	removed int // Number of bytes cut from the payload because publishes were withdrawn.

	runs, removedRuns         int    // Number of publishes that were added, and of those that were cut from the payload.
	messages, removedMessages uint64 // The same for their messages.
}

// Waiter receives the result of a proposal. Implementations embed a Share.
type Waiter interface {
	Committed(fx *step.Effects)           // The entry was committed and applied.
	Failed(why string, fx *step.Effects)  // The entry is in no log and never will be, or it had no effect.
	Unknown(why string, fx *step.Effects) // The outcome of the entry cannot be determined.
	GiveUp(fx *step.Effects)              // The node will apply no more entries, so the waiter must stop waiting.

	Part() *Share // Implemented by the embedded Share.
}

// Share links a Waiter to its proposal and, for a publish, to its messages in the payload.
type Share struct {
	Entry *Proposal // The waiter's most recent proposal, or nil.
	from  int       // For a publish, where the waiter's messages start in the payload; subtract Entry.removed for the current position.
	upTo  int       // For a publish, where the waiter's messages end in the payload; subtract Entry.removed for the current position.

	run    int    // For a publish, the number of publishes before it in the entry; subtract Entry.removedRuns.
	before uint64 // For a publish, the number of messages before it in the entry; subtract Entry.removedMessages.

	// The result of a publish, set by Settle. For a duplicate, Offset and Count describe the
	// publish that was stored earlier.
	Skipped       state.SkipReason // Why the messages were not stored; 0 if they were.
	Offset, Count uint64

	Pipeline *Pipeline // For a publish, its pipeline, or nil.
	Position uint64    // Position in the pipeline, above 0.
	firm     bool      // The publish is never shed.

	Cause Cause // Why the proposal was refused; set before Waiter.Failed is called.
}

// Part returns s, so that a type that embeds a Share implements this method of Waiter.
func (s *Share) Part() *Share { return s }

// Add appends message bodies to a publish proposal and registers w as their waiter.
func (p *Proposal) Add(w Waiter, bodies [][]byte) { p.AddExtended(w, bodies, nil) }

// AddExtended is like Add for a publish that may have a key, headers or an idempotency key.
// Unless x is nil, the proposal must have the format of feature level 2.
func (p *Proposal) AddExtended(w Waiter, bodies [][]byte, x *nsq.Extension) {
	p.AddForChannel(w, bodies, x, 0)
}

// AddForChannel is like AddExtended for a publish that only the channel with the given ID
// receives, which needs feature level 2. An ID of 0 stands for all channels.
func (p *Proposal) AddForChannel(w Waiter, bodies [][]byte, x *nsq.Extension, channel uint32) {
	p.AddRouted(w, bodies, x, state.Run{Channel: channel})
}

// AddRouted is like AddForChannel with the fields Channel, Width and Since of a run. The entry then
// needs the feature level of those that are not 0.
func (p *Proposal) AddRouted(w Waiter, bodies [][]byte, x *nsq.Extension, run state.Run) {
	head := len(p.Data) - len(p.Payload)
	s := w.Part()
	s.Entry, s.from, s.Count = p, len(p.Payload)+p.removed, uint64(len(bodies))
	s.run, s.before = p.runs, p.messages
	p.runs++
	p.messages += s.Count
	if state.LevelOf(p.Payload) >= state.Level2 {
		run.Delay, run.Count = p.Delay, s.Count
		if x != nil && x.IdempotencyKey != "" {
			run.Sequence = state.KeySequence(x.IdempotencyKey)
		}
		p.Data = run.Append(p.Data)
		if run.Since != 0 {
			p.Data[head] = max(p.Data[head], state.Version5)
		} else if run.Width != 0 {
			p.Data[head] = max(p.Data[head], state.Version3)
		}
	}
	for _, body := range bodies {
		if x == nil {
			p.Data = state.AppendMessage(p.Data, body)
			continue
		}
		stored, sum := state.Content{Key: x.Key, Headers: x.Headers, Body: body}.Seal()
		p.Data = state.AppendStored(p.Data, stored, sum)
	}
	p.Payload = p.Data[head:]
	s.upTo = len(p.Payload) + p.removed
	p.Waiting = append(p.Waiting, w)
}

// Settle tells each waiter of an applied publish entry what became of its own messages, by
// setting the result in its Share. The waiters must be in the order in which they were added.
func Settle(waiting []Waiter, done state.Applied) {
	skipped, missing := done.Skipped, uint64(0)
	for _, w := range waiting {
		s := w.Part()
		run := s.run - s.Entry.removedRuns
		for ; len(skipped) > 0 && skipped[0].Run < run; skipped = skipped[1:] {
			missing += skipped[0].Count
		}
		if len(skipped) > 0 && skipped[0].Run == run {
			s.Skipped, s.Offset, s.Count = skipped[0].Reason, skipped[0].Offset, skipped[0].Stored
		} else {
			s.Offset = done.From + s.before - s.Entry.removedMessages - missing
		}
	}
}

// Hold sets p.Data to data and p.Payload to its last size bytes.
func (p *Proposal) Hold(data []byte, size int) { p.Data, p.Payload = data, data[len(data)-size:] }

// removeShare removes one waiter's messages from a proposal that has not been submitted
// yet. It closes the gap by moving the header and the messages of the earlier waiters.
// Waiters time out in order, so there are normally no earlier ones.
func (p *Proposal) removeShare(s *Share, earlier []Waiter) {
	size := s.upTo - s.from
	if size == 0 {
		return
	}
	head := len(p.Data) - len(p.Payload)
	copy(p.Data[size:], p.Data[:head+s.from-p.removed])
	p.Hold(p.Data[size:], len(p.Payload)-size)
	p.removed += size
	p.removedRuns++
	p.removedMessages += s.Count
	for _, w := range earlier {
		other := w.Part()
		other.from += size
		other.upTo += size
		other.run++
		other.before += s.Count
	}
}

// List holds the pending proposals of one group.
type List struct {
	All     []*Proposal // The pending proposals that are in no lane, in the order of their submission.
	Handed  int         // Number of proposals at the start of All that were submitted in the current term.
	LastSeq uint64      // Sequence number of the last proposal forwarded in the current term.
	Known   uint64      // The leader has responded to all forwarded proposals up to this sequence number.
	Sent    int         // Ticks since unacknowledged proposals were last resent, or Known last rose.
	// ResendAfter is the sequence number whose response triggers the next batch of resends, or 0.
	ResendAfter uint64

	submittedBytes int  // Total size of the payloads in All[:Handed].
	reordered      bool // All may not be sorted by Ticket.
	lanes          flow.Queue[turn]
	firm           map[uint64]int // Sum of Proposal.firmBytes in each lane that has any.

	Gathering map[uint32]*Proposal // By partition, the unsubmitted proposal into which further publishes are batched.
	Usual     int                  // Size hint for the next publish proposal: the payload size of the last one, or 0 once the hint is used.
}

// Append queues a proposal for submission.
func (o *List) Append(p *Proposal) {
	if n := len(o.All); n == 0 {
		o.reordered = false
	} else if p.Ticket < o.All[n-1].Ticket {
		o.reordered = true
	}
	o.All = append(o.All, p)
}

// MarkSubmitted records that the first queued proposal was submitted. Its payload must then keep
// its size until the term ends.
func (o *List) MarkSubmitted() {
	p := o.All[o.Handed]
	o.Handed++
	o.submittedBytes += len(p.Payload)
	o.Close(p)
}

// SubmittedBytes returns the size of the pending proposals that were submitted in the current term.
func (o *List) SubmittedBytes() int { return o.submittedBytes }

func payloadBytes(proposals []*Proposal) (size int) {
	for _, p := range proposals {
		size += len(p.Payload)
	}
	return size
}

// find returns the index in o.All of the proposal with the given ID (Proposal.Ticket), or
// false if there is none.
func (o *List) find(ticket uint64) (int, bool) {
	i, found := slices.BinarySearchFunc(o.All, ticket, func(p *Proposal, ticket uint64) int { return cmp.Compare(p.Ticket, ticket) })
	if found || !o.reordered {
		return i, found
	}
	i = slices.IndexFunc(o.All, func(p *Proposal) bool { return p.Ticket == ticket })
	return i, i >= 0
}

// Remove removes and returns the proposal with the given ID (Proposal.Ticket), once it is
// applied or never will be. It returns nil if there is no such proposal.
func (o *List) Remove(ticket uint64) *Proposal {
	i, found := o.find(ticket)
	if !found {
		return nil
	}
	p := o.All[i]
	o.Close(p)
	o.All = state.RemoveAt(o.All, i)
	if i < o.Handed {
		o.Handed--
		o.submittedBytes -= len(p.Payload)
	}
	return p
}

// Close stops further publishes from being batched into p.
func (o *List) Close(p *Proposal) {
	if o.Gathering[p.Partition] == p {
		o.Usual = len(p.Payload)
		delete(o.Gathering, p.Partition)
	}
}

// NewTerm resets the list so that all proposals are resubmitted to the leader of a new
// term. It drops proposals that are abandoned or valid only in another term.
func (o *List) NewTerm(term uint64) {
	o.Handed, o.LastSeq, o.Known, o.Sent, o.ResendAfter = 0, 0, 0, 0, 0
	o.All = slices.DeleteFunc(o.All, func(p *Proposal) bool {
		return p.Abandoned || p.InTerm != 0 && p.InTerm != term
	})
	o.submittedBytes = 0
}

// DropAbandoned removes the abandoned proposals that the leader has accepted. Their entries
// may have reached this node in a snapshot, and are then never applied here.
func (o *List) DropAbandoned() {
	before := len(o.All)
	o.All = slices.DeleteFunc(o.All, func(p *Proposal) bool { return p.Abandoned && p.Accepted })
	o.Handed -= before - len(o.All)
	o.submittedBytes = payloadBytes(o.All[:o.Handed])
}

// Withdraw removes w from the waiters of its proposal. It reports whether w's part of the
// proposal is certain never to enter a log. A proposal that other waiters share, such as
// the creation of a topic, stays in the list.
func (o *List) Withdraw(w Waiter, work *state.Work) (never bool) {
	s := w.Part()
	p := s.Entry
	at := slices.Index(p.Waiting, w)
	if at < 0 {
		work.Add(len(p.Waiting))
		return false
	}
	work.Add(1 + at)
	if p.Term == 0 {
		p.removeShare(s, p.Waiting[:at])
	}
	p.Waiting = state.RemoveAt(p.Waiting, at)
	if len(p.Waiting) > 0 {
		return p.Term == 0
	}
	if p.lane != 0 {
		o.leaveLane(p)
	} else if i, found := o.find(p.Ticket); found && i < o.Handed {
		p.Abandoned = true // Keep it in the list, because removing it would leave a gap in the sequence numbers.
	} else {
		o.Remove(p.Ticket)
	}
	return p.Term == 0
}

// ForwardedAs returns the proposal that was forwarded with sequence number seq in the
// current term, or nil if it is no longer pending.
func (o *List) ForwardedAs(seq uint64) *Proposal {
	i, found := slices.BinarySearchFunc(o.All[:o.Handed], seq, func(p *Proposal, seq uint64) int { return cmp.Compare(p.Seq, seq) })
	if !found {
		return nil
	}
	return o.All[i]
}
