package faults

import "pestle/internal/worlds"

// Values of Fault.Model, with which a power loss in the process world is not limited to what ext4
// loses. Pestle's own broker always gets ModelPOSIX in the worlds sim and docker. Other containers get
// no model, and the run's result says so.
const (
	ModelPOSIX  = "posix"  // unsynced directory changes may be undone, and unsynced writes may be torn
	ModelUntorn = "untorn" // like ModelPOSIX, but every unsynced write is dropped whole
	ModelTotal  = "total"  // every unsynced write and directory change is undone
)

// powerLoss describes the fault that cuts power to the broker's machine. Unsynced writes
// are arbitrarily kept, dropped or torn, and peers are not notified. The fault takes effect
// immediately. It ends when the broker is restarted, after the duration in Fault.For.
func powerLoss() Spec {
	return Spec{
		Kind:     PowerLoss,
		Class:    OfProcess,
		Does:     "the machine loses power, so unsynced data may be lost or torn and peers are not notified; the process is then restarted",
		Imitates: "a power cut, a kernel panic or a hypervisor crash",
		Survives: "no acknowledged message is lost",
		ForIs:    "the time between the power loss and the restart",
		MinFor:   0,
		MaxFor:   10 * minute,
		Worlds:   worlds.Names(),
		Roles:    servers(),

		Ends:      true,
		TakesAway: true,
		CutsPower: true,
		InProject: true,
		Params: []Param{
			{Name: "count", Is: "how many times the broker is then killed with SIGKILL while it restarts", Max: 20, Optional: true},
			{Name: "model", Unit: NoNumber, Is: "posix also tears unsynced writes, and undoes creations, renames and removals whose directory was not synced; untorn does only the latter; total undoes everything that was not synced; without a model, the process world loses only what ext4 loses", Optional: true},
		},
	}
}
