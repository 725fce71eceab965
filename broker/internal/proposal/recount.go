package proposal

import "fmt"

// These fields are not totals: List.Sent and List.Usual are overwritten regularly.

// Miscounted checks the list's counters and indexes against its proposals. It describes the
// first mismatch, or returns "" if there is none. hint is the largest size hint, in bytes.
func (o *List) Miscounted(hint int) string {
	if o.Handed < 0 || o.Handed > len(o.All) || o.Known > o.LastSeq {
		return fmt.Sprintf("%d of %d proposals count as submitted, and %d of %d forwards as answered", o.Handed, len(o.All), o.Known, o.LastSeq)
	}
	if size := payloadBytes(o.All[:o.Handed]); size != o.submittedBytes {
		return fmt.Sprintf("the submitted proposals have %d bytes, but count as %d", size, o.submittedBytes)
	}
	if o.InLanes() == 0 && len(o.firm) > 0 {
		return fmt.Sprintf("%d empty lanes count firm publishes", len(o.firm))
	}
	gathering, used, allocated := 0, 0, 0
	for p := range o.Pending() {
		if o.Gathering[p.Partition] == p {
			gathering++
		}
		used, allocated = used+len(p.Data)+p.removed, allocated+cap(p.Data)
	}
	if gathering != len(o.Gathering) {
		return fmt.Sprintf("%d proposals collect publishes, but only %d of them are pending", len(o.Gathering), gathering)
	}
	// A buffer may have doubled, and may have the size of its predecessor as a hint. The limits
	// on memory count lengths, so they would not notice buffers that are much larger.
	if allocated > 4*used+2*hint+64*o.Len() {
		return fmt.Sprintf("%d pending proposals of %d bytes occupy buffers of %d bytes", o.Len(), used, allocated)
	}
	return ""
}
