package faults

// misdirectedWrite describes the fault that sends writes to the wrong offset of the same
// file while reporting success. Healing moves them to the right offset.
func misdirectedWrite() Spec {
	return Spec{
		Kind:     MisdirectedWrite,
		Class:    OfMedia,
		Does:     "writes that are reported as done land at another place of the file",
		Imitates: "firmware that mixes up addresses",
		Survives: "no corrupted message is delivered: the broker refuses what it finds damaged",
		ForIs:    "its length",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "rate", Unit: InPermille, Is: "writes that land elsewhere", Min: 1, Max: 1000},
		},
		Worlds: everyWorld(),
		Roles:  brokersOnly(),

		TakesAway: true,
	}
}
