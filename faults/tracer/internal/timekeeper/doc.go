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
package timekeeper
