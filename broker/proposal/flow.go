package proposal

import "pestle/broker/step"

const (
	// targetLatency is the time in which the submitted proposals of a group should be applied.
	targetLatency = 600 * step.Millisecond
	// maxTarget limits the target where even a small commit is slow.
	maxTarget = 2000 * step.Millisecond
	// quietBytes is the most that a node may apply in all groups during a commit whose time still counts as
	// that of a small one.
	quietBytes = 64 << 10
	// maxSurge is how much work a window may add at once, beyond doubling. Heartbeats wait behind it.
	maxSurge = 100 * step.Millisecond
	// spareWindow is added to every window, in bytes. Groups and nodes that share a link or a disk
	// thus approach equal shares of it.
	spareWindow = 32 << 10

	microsecond = step.Millisecond / 1000
)

// Flow measures how fast a group applies this node's proposals.
type Flow struct {
	applied  int64 // Bytes of all proposals that were applied.
	rated    int64 // Bytes that may be in transit at the latest rate.
	latest   int64 // Time from the submission of the last applied proposal to its application, in ns.
	previous int64 // The value of latest when that proposal was submitted.
	floor    int64 // The part of latest that a smaller window would not save, such as the time of a sync.
}

// submission is the state of a Flow when a proposal was submitted.
type submission struct {
	at, applied, latest int64
	total               uint64
}

// NoteSubmitted records that p is submitted at a monotonic time. The total counts the bytes that the node
// has applied in all groups.
func (f *Flow) NoteSubmitted(p *Proposal, now int64, total uint64) {
	p.submitted = submission{at: now, applied: f.applied, latest: f.latest, total: total}
}

// NoteApplied records that p is applied at a monotonic time. Everything that was applied while p was
// in transit gives the rate. The window leaves time for two small commits, because it would otherwise
// shrink to nothing where those are slow.
func (f *Flow) NoteApplied(p *Proposal, now int64, total uint64) {
	f.applied += int64(len(p.Payload))
	f.latest = now - p.submitted.at
	f.previous = p.submitted.latest
	if total-p.submitted.total <= quietBytes || f.latest < f.floor {
		f.floor = f.latest
	}
	target := max(targetLatency, min(2*f.floor, maxTarget))
	allowed := min(target, 2*f.latest+maxSurge)
	f.rated = (f.applied - p.submitted.applied) * (allowed / microsecond) / max(f.latest/microsecond, 1)
}

// Window returns how many bytes of proposals may be submitted and not yet applied.
func (f *Flow) Window() int64 { return spareWindow + f.rated }

// IsSlow reports whether the last applied proposal took longer than maxSurge.
func (f *Flow) IsSlow() bool { return f.latest > maxSurge }

// Latency returns the time that a proposal is expected to take from its submission, in ns. It is the
// shorter of two consecutive round trips, because one stall says nothing about the next proposal.
func (f *Flow) Latency() int64 { return min(f.latest, f.previous) }
