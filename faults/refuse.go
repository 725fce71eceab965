package faults

// refuse describes the fault that puts a rejecting firewall in front of the target.
// Existing connections are reset at both ends, and new ones are refused immediately.
// Messages between brokers are lost in both directions.
func refuse() Spec {
	return Spec{
		Kind:     Refuse,
		Class:    OfNetwork,
		Does:     "the connections of the target are torn, and who tries again is refused at once",
		Imitates: "a firewall rule that rejects, a port that is closed for a while",
		Survives: "sends fail at once, and those that had no answer yet are unknown; clients go to another broker, or come back afterwards",
		ForIs:    "from the tearing to the moment that connections can be made again",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "peer", Unit: NoNumber, Is: "the process at the other end; without it, every other one", Optional: true},
		},
		Worlds: everyWorld(),
		Roles:  brokersOnly(),
	}
}
