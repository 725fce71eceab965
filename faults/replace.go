package faults

// replace describes the fault that permanently kills a broker of a cluster and discards its
// data. After For, a broker with a new ID is started, and a live broker is asked to admit
// it in place of the old one. The fault takes effect with the signal and ends when the new
// broker is started.
func replace() Spec {
	return Spec{
		Kind:      Replace,
		Class:     OfMedia,
		Does:      "the broker is killed and stays away; a new one, with an id of its own, joins in its place",
		Imitates:  "a machine that is lost and the operator's answer to it",
		Survives:  "everything acknowledged; publishing goes on, and the new broker catches up and counts",
		ForIs:     "from the end of the process to the start of the new one",
		MinFor:    0,
		MaxFor:    10 * minute,
		Worlds:    everyWorld(),
		Roles:     brokersOnly(),
		Ends:      true,
		TakesAway: true,
		Cluster:   true,
	}
}
