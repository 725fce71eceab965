package proposal

// Has reports whether the proposal with the given ID (Proposal.Ticket) is still pending. It does not find
// a publish in a lane.
func (o *List) Has(ticket uint64) bool {
	_, found := o.find(ticket)
	return found
}
