// Package trials injects faults into an application according to what it does, not by the clock.
// A trial is one fault together with the inputs that meet it. It is closed before the next one begins.
// The package runs the trials of "faults: standard". With a list of faults, it delays those on the
// application until their targets work. It also starts the application, and waits for its effects.
//
// It learns everything from the history, acts through a World, and judges nothing: its notes
// are the checker's evidence.
//
//	t := trials.NewTest(plan, nil, machine)
//	stages := t.Stages(cold) // the machine puts them into its timetable
//	t.Observe(&event)        // for each line of the history
//	t.Advance()              // after each event, and at the times that were passed to World.Reached
//
// # One trial
//
// Before the first trial, trials sends single inputs to the idle service, and steps keeps the
// writes that recur for most of them. A crash before one of these steps then goes as follows.
//
//  1. trials notes TrialBegan, and gives the commands Arm and Send. App.Instruct passes them to
//     the tracers and to a producer.
//  2. A thread reaches the step. Its tracer holds the thread, and app notes Held.
//  3. trials reads that note, and asks the machine to kill the instance. When the instance has
//     exited, trials notes Struck, and the machine restarts the instance.
//  4. trials waits for the missing effects, and sends nothing. Then it notes Checked, and sends
//     new inputs. app notes an Effect for each effect that it finds. The check ends with Recovered
//     or Stalled.
//  5. An input that is still missing gets the note Overdue after a full wait, and otherwise
//     Undecided. The invariant is read, if there is one, and Closed ends the trial.
//  6. After the last trial, app waits until the effects have settled, and notes EffectsFinal. The
//     checker compares the inputs with the effects, and names the trial that explains a
//     difference.
//
// The note Overdue also records how much work the queue holds. services/check/closing.go takes the
// note as final, unless the service was still working or had stalled, a redelivery was due, or the
// input may have been set aside. The driver asks for a verdict between the trials and after a
// stall. It passes the new findings on in Progress.Found, and the entries of Verdict.Undecided in
// Progress.Suspected.
//
// A malformed input can stop a service for good, so the machine also lets the effects settle
// before the input/ trials. The last wait is then only for the later inputs.
//
// The files have these jobs:
//
//   - schedule.go: Orders and runs the trials.
//   - ending.go: Gives every trial the same ending.
//   - claims.go, redeliveries.go: Wait for a trial's inputs, and for their second deliveries.
//   - failedrun.go: Ends the waits of a run that has certainly failed, which the note Outlook
//     reports.
//   - announcements.go: Says what a long wait is for, in Progress.Wait.
//   - absences.go: Waits for an effect that was listed and has disappeared.
//   - invariant.go: Has the invariant read until it holds or its wait is over. app notes each
//     InvariantRead, and InvariantAwaited ends the check.
//   - backlogs.go, poison.go, races.go: List the trials with several inputs at once, and with one
//     that keeps failing. keycalls.go picks their calls.
//   - renewal.go: Decides when a trial needs fresh instances.
//   - budget.go: Shares the optional trials among the seeds, and measures no time.
//
// # Backlogs, poison and races
//
// These trials begin as the crash above does, with a thread that is held before a step. They
// differ in the inputs that are under way.
//
//   - backlog-kill, backlog-error: The instances are paused while inputs pile up. ArmAfter lets
//     the step pass twice. During the hold, the instance is killed, or the call fails. Afterwards:
//     the usual ending.
//   - poison: One input is sent. During the hold, Poison makes the call fail at each attempt for
//     that input. Afterwards: other inputs are sent at growing intervals. Watched records how many
//     were held up.
//   - race: SendFirstCopy sends one input. During the hold, SendSecondCopy retries it, and the
//     rival runs until all processes sleep. Afterwards: the thread is released.
//   - key-race: One input is sent. During the hold, SkipIDs advances the sender to the same key,
//     and that input is the rival. Afterwards: the thread is released.
//
// A backlog has 6 to 16 inputs. An input stops failing before its hour is over once it has had 1,000
// attempts, or the instances have exited 25 times.
//
// The key calls are known only after the kills at the steps, which show whether the effect exists
// before each step. So the backlogs and the poison are listed for every step of the handler, and
// trial.needless drops the others when their turn comes.
//
// A service that reads several inputs at once does not show which of them a write is for. In a
// backlog, steps therefore counts the writes that are like the step (backlog.go). For an input
// that keeps failing, every write waits for the harness, and poison.go fails those that are like
// the first one and name the input. If the step's data never has the id, the latest id that the
// instance has read decides.
//
// # Evidence that ends a wait
//
// A missing note never ends a wait.
//
//   - Blocked: steps records what the other threads of a held instance read and write.
//     app/holds.go looks for the instance's sockets in /proc/net/tcp.
//   - Copied: steps sees a write with a malformed input, or one that it cannot read. This note
//     keeps the watch going.
//   - Outlook: app/pending.go adds application.pending to the brokers' backlog, or searches the
//     brokers' data. The command TestViews tests both on a held input.
//
// # Adding a standard fault
//
//  1. Add a trial to one of the lists that schedule.list names in services/trials/schedule.go. Its
//     name never changes, because standard.only and pestle replay use it. Draw its random numbers
//     from bench.stream with that name, so that it is the same when it runs alone. Pass its class
//     to newTrial, stepTrial or atStep; the history stores it. Every seed runs the trial, unless
//     you mark it with optionalIf. If only earlier trials can show whether it is needed, as for
//     the key calls, set needless.
//  2. Inject the fault with trial.strike, or at a step with trial.onceHeld. backlogs.go, poison.go
//     and races.go are short examples. Add no wait for the trial's inputs, because schedule.ending
//     closes every trial and reads the invariant. If the tracer must act, add a trials.Command,
//     carry it out in App.Instruct, and report its result in a note.
//  3. A user must be able to skip the fault. A new list therefore needs a part in
//     services/standard.go: a constant, an entry in standardParts, and a row in writeStandard.
//  4. In run/trials_test.go, show that the model of a service passes when it is correct, and fails
//     with the defect that the fault is meant to find.
//  5. Describe the fault in docs/reference/services.md, and run .ci/run service
//     application.
//
//det:ring0
package trials
