package faults

// powerLoss describes the fault that cuts power to the broker's machine. Unsynced writes
// are arbitrarily kept, dropped or torn, and peers are not notified. The fault takes effect
// immediately and ends when the broker is restarted after For.
func powerLoss() Spec {
	return Spec{
		Kind:     PowerLoss,
		Class:    OfProcess,
		Does:     "the machine loses its power: unsynced bytes may be gone or torn, peers are told nothing; the broker is started again",
		Imitates: "a power cut, a kernel panic, a hypervisor that dies",
		Survives: "everything acknowledged",
		ForIs:    "from the loss to the restart",
		MinFor:   0,
		MaxFor:   10 * minute,
		Worlds:   everyWorld(),
		Roles:    brokersOnly(),

		Ends:      true,
		TakesAway: true,
		Params: []Param{
			{Name: "count", Is: "so many of the starts after it are cut short by SIGKILL", Max: 20, Optional: true},
		},
	}
}
