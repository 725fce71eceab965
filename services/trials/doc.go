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
// # Details of the standard faults
//
// The parts backlogs, races and poison use only the faults of the parts that run. If the scenario
// forbids repeats or has an invariant, Pestle also provokes duplicates.
//
// Idle connections are also reset and silenced. If the socket's keepalive or timeout would end a
// silence within the time to recover, Pestle ends it after 6 minutes at most. Otherwise the service
// must get by without that connection.
//
// A malformed input fails recovery if it still comes back after an hour and more than 26 attempts,
// or gets 1,000 attempts. If it makes an instance exit, Pestle reports a crash loop after 25 exits,
// so that the broker's delivery limit can remove the message first.
//
// Suppose that an order is lost after both a crash and an outage from a list of faults. Pestle
// cannot tell which lost it, so the run fails if the scenario promises no-loss for either.
//
// The wait for a repeat ends when the queue or the pending list is empty. A held thread is released
// when its input is delivered again. Pestle stops watching a malformed input once the broker has
// dropped it. Waits are also shortened once their class of faults has certainly failed.
//
// These rules can miss a timer in the service's memory, such as a watchdog that replaces a blocked
// handler.
//
// The list of application.pending must be empty before the service starts, and its command has 20
// s. If the list leaves out an input that is being handled, Pestle warns and stops using it.
//
// An input that the service gives up is no loss if application.dead_letters lists it. Without that
// key, Pestle looks for a copy of the input in a durable place that the service does not consume.
// The name of that place must have one of the words failed, failure(s), dead, deadletter(s), dlq,
// dlt, dlx, discarded, parked, parking, poison and, except for a file, error(s). A log line such as
// "failed to save ID" is no copy. Pestle also knows RabbitMQ's own dead letters, and the failed
// jobs of RQ, Bull, BullMQ, Bee-Queue and Asynq.
//
// The run is inconclusive if Pestle finds only the input's id in a place for dead letters, or
// cannot read the place, as with a database, an existing cluster, a broker from a system file or a
// RabbitMQ stream. Those cases need dead_letters, as does a place with another name or with a
// consumer.
//
// On NSQ, RabbitMQ, ActiveMQ and beanstalkd, Pestle receives the dead letters and gives them back.
// On NSQ, it adds the channel pestle-dead-letters to a topic that has none.
//
// If the command of application.invariant prints something, Pestle waits, because the service may
// still repair the data. If it still prints, the run fails, and the verdict keeps the first five
// lines. A command that keeps failing or takes 20 s makes the run inconclusive.
//
// Only the first fault that breaks the invariant is blamed, and the later ones are inconclusive.
//
// The clock of a run jumps over idle time. While an input is being handled, each jump ends exactly
// at the next timer. In a long quiet wait, the service's timers of a second or less can be up to a
// second late. The timers of stores and brokers can be up to 8 s late.
//
// If late timers may explain a failure, Pestle repeats the fault with punctual timers, in the run's
// exact/ directory. If only the runs with late timers fail, it discards the result and starts again
// with punctual ones. pestle replay RUN --real-time repeats a failure without any jump.
//
// /proc/uptime, the CPU's time stamp counter and TCP's keepalive do not jump. File times jump only
// for the service and its stores, and in containers, and can be 2 s late. A datagram socket stops
// the jumps only for its first 2 s. A few system calls differ from Linux when a signal arrives.
//
// A pass does not cover these cases:
//
//   - Some writes get no fault of their own: those that only some inputs cause, those that come
//     more than 0.3 s after the effect, those through mmap, a pipe or UDP, and the creation of an
//     empty file. One write with several commands is one step, and so is a transaction in a file.
//   - Backlogs and repeated failures aim only at the call that makes an effect, and at the HTTP
//     requests before it. Other calls fail once, so only an outage exhausts their retries.
//   - An input cannot keep failing if TLS hides its id in all reads, or if Pestle does not
//     recognise the attempts, as with a queue in SQLite.
//   - Pestle also crashes the service before a write that only a failure causes, such as a retry,
//     but at most eight times in a run.
//   - A Unix socket is not silenced, and a request over TLS or HTTP/2 gets no 503.
//   - An empty input is followed only if its id travels with it, as in a header.
//   - The further instance of the part "joins" gets no send.http requests. If it cannot start, the
//     verdict only warns.
//   - Two copies of an input race only if the sender retries or the broker redelivers. Two inputs
//     with one key race only if there are at most 256 keys.
//   - Most outages and failed calls meet instances that have already reconnected once.
//     standard.only runs one fault on fresh instances.
//   - An existing cluster without commands to kill and start it only refuses connections in its
//     outages.
//
// These limits apply too:
//
//   - A held thread counts as a crash, so a promise cannot forbid only the repeats of a slow
//     handler.
//   - A log line or an effect has the time at which Pestle read it.
//   - pestle shrink does not apply to standard faults.
//   - A malformed input can stay in a queue outside the run.
//   - A step is shown with up to three words of its data. Pestle leaves out what looks like a
//     login.
//
//det:ring0
package trials
