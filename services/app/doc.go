// Package app owns the service under test in a run with real processes. It prepares and starts the
// service's instances, waits until they are ready, tells the producers how to send inputs, and
// records the service's effects, logs and steps in the history. It reaches local processes and
// containers through a Runtime. It never decides when a fault comes, and checks no property.
// Package services says which other package does what.
//
//	a, err := app.Open(interrupt, background, options)
//	a.Start("application-1", 1)
//	a.Poll()            // in each cycle of the main loop
//	a.Observe(event)    // for each line of the history
//	a.Instruct(command) // for each command of package trials
//	a.AwaitEffects()    // after the last input
//	a.Finish()
//	err = a.Close()
//
// # When the effects are listed
//
// With skipped time, a trial usually needs one or two listings. The check sends an input for each
// instance at once. app leaves a listing out while no trial waits for an effect, and for up to a
// minute if the tracers have seen only idle calls since the previous one (freshness.go). It stops
// relying on the tracers once an effect appears without a call that they saw. The listings of the
// drain, and the one that ends a deadline, are never left out.
//
// # Processes and containers
//
// An app.Runtime runs the user's commands, checks an instance's health, names a peer and hides
// secrets. local.go does that on this machine, and containers.go does it in a Compose project.
// app.RuntimeOf chooses one, once. The host starts and signals the instances themselves, as it
// does the brokers.
//
// In a Compose project, the tracer of the harness's container leads the clock, and the tracer of
// each other container follows it through a socket in the volume of Pestle's program
// (compose/skipping.go). The network agents and the disks stay in real time. The clock cannot see
// the engine, so new code that waits for the engine or an agent must call runclock.Hold.
// runclock.Expect covers a container's start and exit. Pestle's clients read their commands from a
// named pipe, because the clock can see that.
//
// Listings, readiness commands and the health checks after a restart go through one resident
// process in each container (compose/internal/supervisor), which also measures the waits for a CPU.
// The engine starts it once for each start of the container. Hooks, command faults and the first
// health checks start through the engine.
//
// On this machine, every broker, instance and command of the user's starts in processgroup.Start.
// Its scope says which other processes end with it. Brokers, instances and clients have OwnTree,
// and command faults have OwnGroup. send.command has CallersGroup, and the other commands are
// Detached.
//
// The driver and app sleep, set deadlines and wait for readiness only through internal/wait.
package app
