// Package stream stores histories in files. Each process appends to its own NDJSON file,
// which other processes may read concurrently.
//
// A SIGKILL at any instant loses at most a torn last line, which is removed when the writer
// reopens the file. The package reads both live and saved files. It does not interpret
// events; package checker does.
//
//	w, err := stream.OpenWriter("run/history/producer-1.ndjson", "producer-1")
//	if err != nil {
//		return err
//	}
//	defer w.Close()
//	_, err = w.Append(history.Event{Ev: history.Note, What: history.NoteStarted, Try: 1})
//
//	events, err := stream.ReadDir("run") // every history/*.ndjson, in one order
//
// While a file is being written, a line counts only once its newline is written. In a saved
// history, a complete last line counts without a newline, and a torn line is reported.
package stream

import (
	"golang.org/x/sys/unix"

	"pestle/internal/runclock"
)

// Now returns CLOCK_MONOTONIC in nanoseconds. All processes of a run share this clock,
// which never decreases while the machine is up. It includes the idle time that a run has skipped.
func Now() int64 {
	if runclock.Active() {
		return runclock.Monotonic()
	}
	var ts unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &ts); err != nil {
		panic("CLOCK_MONOTONIC cannot be read: " + err.Error()) // Linux and macOS always have it
	}
	return ts.Nano()
}
