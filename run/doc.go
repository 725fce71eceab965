// Package run takes a run through its phases: boot, warm-up, chaos with its quiet windows,
// heal, drain and shutdown. It decides when each fault of the plan starts and ends,
// restarts processes that exit unexpectedly, has brokers replaced, and proves that the
// drain left no messages.
//
// Machine is a pure state machine, shared by all worlds. A host passes it events and
// executes its effects: the simulation in virtual time, package run/driver with real
// processes. The machine checks no properties, and it records a fault as having taken
// effect only after the host has reported that.
//
//	m := run.New(run.Config{Plan: plan, Seed: plan.Seed})
//	m.Step(now, run.Event{}, &fx) // the first step starts the run
//	for _, e := range fx.List {
//		host.execute(e) // results come back as events
//	}
//	wake(m.NextDeadline())
//
// Misbehaviour of the target is not an error. If a broker panics, exits, never becomes
// ready or ignores a stop request, the machine writes a note to the history and the run
// continues to its verdict. A run ends early only if the harness itself fails, if no majority of
// the brokers is left, if the brokers do not serve again, or if it has made no progress for several minutes.
//
// # The life cycle of a fault
//
//   - Before the run, the host reports which faults it can inject. The others are skipped, and the
//     run cannot pass.
//   - A fault takes effect when it changes something, such as a packet or a write. The component
//     that makes the change reports it; the request is no evidence.
//   - The history shows a fault before its consequences. Each affected process or link gets its own
//     line, with a time no later than the first change. The harness holds back its later lines until
//     that time is known (run/driver/historywriter.go).
//   - A fault that has had no effect by its planned end is extended for a while. If it never takes
//     effect, it gets no history line and no result depends on it.
//   - A fault ends when the harness has undone it. The target's recovery time and quiet windows are
//     counted from then.
//
// # Episodes
//
// scenarios/episode_space.go lists the episodes that a plan can have, episode_draw.go chooses
// among them, and episode_steps.go writes their faults. The steps are 1 ms apart in the plan, and
// the plan's clock stops at each (run/episodes.go). A plan with episodes can therefore be cut and
// shrunk like any other.
//
// The conditions come from run/internal/brokers/messages, which follows each unfinished message.
// It only times the faults, and the wait that settles an episode (run/settling.go). The hazards
// and the verdict still come from the checker.
//
// # Operations
//
// An operation, such as an upgrade, is carried out by the machine itself (run/operation.go), so it
// is the same in every world. A restart reuses the fault stop. A change to the cluster is the
// effect Reconfigure, which the driver passes to a system that implements systems.Reconfigurable.
// An upgrade needs a driver.Upgrader.
//
// An operation excuses nothing by itself. Only its stops do, and a broker may close connections
// and refuse requests between its changing note and its added or removed note. These notes also
// give the checker the size of the cluster.
//
// # The drain
//
// If the system reports replication progress, as Pestle's broker does, the drain ends only when
// every broker has caught up. Each broker must answer a status poll and must have applied
// everything that any broker had applied at the previous poll. A broker that stays behind violates
// comes-back.
//
// # Limits of the waits
//
//   - A new cluster that does not form is restarted once before the run ends with a setup error.
//   - One attempt of an administrative call may take 20 s.
//   - Before the replicas are read, the consumers stop answering, and the producers send 20 more
//     messages, or for 5 s. The read may take 70 s.
//
// # Every run ends
//
// A start, a stop, a fault and an administrative call each have a timeout. A
// watchdog (run/watchdog.go) also ends a run that makes no progress for five minutes plus three
// times the plan's longest fault. That run is inconclusive unless it has found a violation, and
// its verdict names what it was waiting for. A run that has failed waits less.
//
// # Rules of runs with real processes
//
//   - Clients write their state file first. A client can therefore be killed at any instant, and
//     restore the missing history lines after its restart.
//   - All processes use one clock, CLOCK_MONOTONIC. The checker reads their streams merged by time.
//   - The target is not blamed for an overloaded machine. The checker extends deadlines by the time
//     that a broker waited for a CPU.
//   - Every run ends, because each action has a timeout. Child processes exit with the harness.
//   - A violation takes precedence. One that the history proves is reported even if the harness
//     fails later.
//
//det:ring0
package run
