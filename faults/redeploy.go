package faults

import "pestle/internal/worlds"

// redeploy describes the fault that replaces the container of a broker, as "docker compose down" and "up" do.
// The fault takes effect with the stop signal. It ends when the new container is started, which is no earlier
// than the duration in Fault.For after the exit.
func redeploy() Spec {
	return Spec{
		Kind:     Redeploy,
		Class:    OfProcess,
		Does:     "the broker is stopped, and starts in a new container with only what its Compose project keeps",
		Imitates: "docker compose down and up",
		Survives: "no acknowledged message is lost",
		ForIs:    "the least time between the process's exit and its restart",
		MinFor:   0,
		MaxFor:   10 * minute,
		Worlds:   []string{worlds.Docker},
		Roles:    brokersOnly(),

		Ends:         true,
		TakesAway:    true,
		Graceful:     true,
		NewContainer: true,
		InProject:    true,
	}
}
