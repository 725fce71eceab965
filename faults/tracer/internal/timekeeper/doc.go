// Package timekeeper gives traced processes a clock that jumps to the next timer when all of them
// sleep. It works on Linux on amd64 and arm64, for unmodified programs and without privileges. It
// never resumes a thread; package tracer does, and tells it about each stop.
//
//	keeper, err := timekeeper.Lead(loop, listener)
//	keeper.Add(tid, pid, parent)          // for each new thread
//	keeper.Enter(tid, number, arguments)  // at each call that Rules selects
//	pause := keeper.Advance()             // before the tracer waits
//
// The run's time is the machine's time plus an offset that only grows. A patch of each process's
// vDSO adds the offset. The kernel's own timeout for a wait is therefore never too early, so calls
// keep their arguments. When a wait is due, the keeper interrupts the thread and makes the call
// return a timeout.
//
// Several tracers, such as one in each container, can share a clock. One leads and decides each
// jump, and the others follow.
//
// # When the clock jumps
//
// With "faults: standard", package campaign starts the harness as a process of its own, under a tracer that
// keeps the clock. Everything that the harness starts inherits that tracer, so no code needs to
// know that time.Now jumps. Code that concerns the machine, such as the detection of a stall,
// reads runclock.Real.
//
// A jump needs all of these conditions:
//
//   - Every thread is blocked in a call that waits for another process or a timer. No process has
//     used CPU time during that scan.
//   - No TCP connection has bytes in transit, according to the kernel's counters at both ends.
//     Nagle's algorithm and retransmissions therefore take their real time. Unix sockets and pipes
//     wake their reader at once.
//   - Both ends of each connection belong to the run.
//   - No process holds the clock. The driver holds it until the first effect, so a peer outside
//     the run is found before the clock is ahead.
//
// Jumps are exact, except in the long waits. There too they stay exact for a second and three
// handling times after each sign of work. After that, the grain of a jump is an eighth of the
// quiet time, and at most a second. This fine grain makes no longer timer late. The harness and
// Pestle's clients only keep records in such a wait, so their own short timers may be up to 8 s
// late (runclock.AllowLateTimers).
//
// After a wait's first minute, runclock.Grant also allows a wide grain, which grows by a second each
// minute up to 8 s, and passes only the timers of stores and brokers. A store's event loop shows
// the kernel only its earliest timer, so timekeeper learns the others from the traffic. Reads or
// writes that differ only in digits are one beat, and so is the traffic on a connection between
// two stores or brokers. A wide jump ends where the next beat is expected. A new or overdue beat
// brings the jumps back to a second.
//
// A scan of the threads begins with the processes that have run, and with the threads that were
// last awake. In the other processes, it leaves out a thread in a private futex that will not time
// out within a second, because the thread's siblings cannot have woken it. With several tracers, a
// jump needs two surveys with the same CPU time, and only the second inspects the resting
// processes and the sockets.
//
// Each long wait has a usual length, which always passes, and an extension in services.LongWaits.
// An extension ends when it has taken the usual length in real time, plus an eighth of the run's
// time so far. In its second half, where a cut would waste the most, that share is a third. A run
// that cannot skip is therefore about as long as one in real time.
//
// The cost is in the stops of traced threads, and in the command that lists the effects. So a wait
// stops its thread only when it begins, and app lists the effects only after the processes have
// gone to sleep.
//
// # Reading the time
//
// internal/vdsopatch redirects the clock functions of a process's vDSO to a short routine, one for
// amd64 and one for arm64. The routine adds the offset of skipped time, or applies the skew of a
// clock fault. A process cannot have both.
//
// # Which threads sleep
//
//   - A thread in a known wait, or in a read or write of something other than a disk, counts as
//     asleep at once, unless its time limit is under 1 ms.
//   - One in vfork or any other call that a signal can interrupt, such as .NET's open of its
//     debugger's FIFO, counts as asleep after 100 ms of real time. That takes 5 s if the kernel
//     has no /proc/PID/wchan for it.
//   - One that waits for a disk, or that wchan attributes to FUSE or a network file system, never
//     counts as asleep.
//
// # Interrupted calls
//
//   - After its deadline on the run's clock, the call returns its timeout.
//   - After a signal handler or a pause, the call fails or restarts as the kernel decides.
//   - After an ignored signal, or another stop that only a traced thread has, the call goes on
//     with its deadline; the tracer repeats a call that the kernel has failed with EINTR.
//
// On arm64, a call's result overwrites its first argument, so the tracer can repeat only a call
// whose entry it has seen. There it also traps the untimed forms of epoll_pwait and the other
// waits that fail in this way.
//
// # Tests
//
// The parity_*_test.go files of faults/tracer make each intercepted call with and without the
// clock, and compare the results. Each blocking call meets a timeout, its event, handlers with and
// without SA_RESTART, ignored signals and a pause. A test fails if an intercepted call has no
// case.
//
// .ci/run arm64 boots Debian's arm64 kernel in QEMU. The guest runs the tests of the clock, of a
// service's steps, of a broker's file operations and of clock faults, and then the README's Go
// demo. It has one CPU, and its time counts instructions, so the host's load changes no timing.
//
// # Known differences from Linux
//
//   - An ignored signal can cut short a transfer that has moved some of its bytes. It can also
//     cause EINTR if it wakes one thread and another thread takes it.
//   - A pause makes some blocked calls fail with EINTR. If an ignored signal has just woken the
//     thread, the pause can come while the call is being repeated, and the call then goes on.
//   - On arm64, a stop can cause EINTR in a read or write of a socket that has a timeout, in
//     processes other than the service under test.
//   - The signal of alarm and setitimer names the tracer as its sender. A periodic POSIX timer
//     whose signal is blocked sends it again instead of counting overruns.
//
// # Counted ticks
//
// A jump of a second wakes a quicker loop only once. Such a loop therefore runs only about 3,900 times
// in a wait of 65 minutes, and that of a store about 600 times. A service or store that recovers work
// after more ticks than that needs standard.time: exact.
package timekeeper
