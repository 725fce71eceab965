package faults

// lostWrite describes the fault that silently drops writes while reporting success. Healing
// applies the dropped writes.
func lostWrite() Spec {
	return Spec{
		Kind:     LostWrite,
		Class:    OfMedia,
		Does:     "writes that are reported as done do not land; reads find the old bytes",
		Imitates: "firmware that drops a write",
		Survives: "no corrupted message is delivered: the broker refuses what it finds damaged",
		ForIs:    "its length",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "rate", Unit: InPermille, Is: "writes that do not land", Min: 1, Max: 1000},
		},
		Worlds: everyWorld(),
		Roles:  brokersOnly(),

		TakesAway: true,
	}
}
