// Package services is the test of a user's service. This package has its part of a scenario and of a
// plan: the keys application and standard, their types and their rules. The packages below it run the test,
// check it and report it. None of them imports the plan, the run,
// the checker, the reports or a system. Each of those fills in what a service may know of it.
//
//	plan := services.Plan{Application: services.Read(values), Target: target, Workload: workload}
//	plan, err := plan.Complete(values, root, dir)
//	err = plan.Check(file)
//	plan = plan.Expand(file)
//	if plan.Demands().OwnInputs {
//		// Pestle's producers do not publish to the broker.
//	}
//
// # Who does what
//
//   - services/trials: Starts the programs in order, and decides which input and which fault come
//     next. It is deterministic, and learns only from the history.
//   - services/internal/inputs: Keeps the one record of the inputs and their effects. With several
//     effects, an input counts as having one only when it has all.
//   - run: The state machine. It injects the faults of the trials, and restarts the processes.
//   - run/driver: Steps the machine, and passes all that concerns the service to app.
//   - services/app: Prepares and starts the instances, waits until they are ready, and records
//     their effects, logs and steps.
//   - services/internal/sender: Runs in a producer, and sends the inputs of application.send.
//   - services/internal/effects: Turns listings, output messages and log lines into notes.
//   - faults/tracer: Runs an instance under ptrace, reports its reads and writes, and holds a
//     thread or makes a call fail on request.
//   - faults/tracer/internal/timekeeper: Keeps the clock that skips idle time.
//   - services/internal/steps: Learns the steps from those reports, and recognises a step when it
//     recurs.
//   - services/internal/setaside: Decides whether an input was set aside. steps only gives signs,
//     and internal/failed has the words.
//   - services/internal/outside: Answers the calls to hosts outside a Compose project.
//   - services/check: Declares and checks the properties of a service, from the history alone, and
//     builds the verdict's table.
//   - services/report: Has the service's parts of verdict.json, the summary and the page, with the
//     hints and gaps. It also decides whether coarse jumps of the clock have caused a failure.
//   - services/learn: Follows one example through a Compose project, for pestle init --example.
//
// The drivers use services/app. run/driver/application.go gives it the brokers and
// the event loop, run/client/service.go makes a producer of its sender, and compose is its host
// for a project.
//
// # A crash before a step
//
//  1. services/trials arms the tracers, and has a producer send an input.
//  2. A thread reaches the step, and its tracer holds it.
//  3. The run's state machine kills the instance, and restarts it.
//  4. trials waits for the missing effects, and then sends new inputs to see whether the service has
//     recovered. It learns of each event only from a note in the history.
//  5. After the last trial, the checker compares the inputs with the effects, and names the trial that
//     explains a difference.
//
// # Learning from an example
//
// pestle init --example starts a copy with all of the team's services traced, but without the
// driver. services/learn runs in the harness's container. A first input shows which services
// answer the caller. For a second, the others are paused while the stores are dumped, and the
// differences after their release are the candidates for the effect. A third input checks the best
// candidate, and those that accompany it, with the commands that the run will use.
// compose/internal/draft then writes the scenario.
//
// # Notes
//
// Each note is a type in internal/appnote, which is outside services because history defines every
// kind of line. history.AppNote turns a note into a history line, and Event.AppNote reads it back.
// A released line never changes, so a new fact needs a new note or an unused field of the line.
// Add it to both conversions, and to the table in history/application_notes_test.go.
package services
