// Package compose implements the Docker world. It runs the processes of a run in containers, injects
// faults, and removes everything afterwards.
//
// A full pod has two containers. The agent container owns the network namespace and its address, and
// runs `pestle agent`, which injects network faults. The unprivileged process container joins that
// namespace, so it can be killed and restarted while the address and the network faults persist.
// Pestle's own programs share containers if their faults allow it; see package placement.
//
// A podGroup controls the pods of a run. Three hosts build on it:
//
//	host           harness          runs
//	Host           on this machine  brokers that are installed here; it binds the run directory
//	containedHost  in a container   Pestle's own broker
//	projectHost    in a container   the private copy of a Compose project
//
// A Launch creates the container of the harness, and needs nothing but the engine's API. A project
// is always the user's Compose project. Pestle's own image, network and volumes are runObjects.
//
// The package touches only Docker objects with the label pestle.run that belong to its own
// run or campaign, or to a run whose harness is dead. It checks no properties and does not decide when
// faults start.
//
//	engine, err := compose.Connect(ctx)
//	defer engine.Close()
//	removed, err := engine.Sweep(ctx) // leftovers of dead runs
//	host := compose.New(compose.Options{Program: path})
//	outcome, err := driver.Run(ctx, driver.Options{Host: host, Plan: plan})
package compose
