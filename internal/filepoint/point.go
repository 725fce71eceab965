// Package filepoint names the file operations of a broker, so that a later run can find them again. A
// point is an operation, a normalised path and a count. A trial is one fault at one point. The package
// does no I/O.
//
//	path := filepoint.Normalise("msgs/17.blk") // msgs/*.blk
//	trial, err := filepoint.ParseTrial("file-error sync-dir appendonlydir compact-6 2")
//	fmt.Println(trial.Describe()) // a failed sync of appendonlydir in a compaction
//
// The path is relative to the data directory, and is the new name for a rename. Numbers, UUIDs and long
// random words in it become *. The path of a file without a name ends in "(unlinked)".
//
// A new system gets its points without any code. To add something else:
//
//   - A system call: Map it to an operation in faults/tracer/files_linux.go.
//   - An operation: Add an Op to internal/filepoint/point.go, and map its system calls.
//     Fault.Suits says which faults it gets.
//   - A fault at a point: Add a Fault to the same file, with the name of a kind in faults/. Carry
//     it out in run/internal/sweep/fileops.
//   - A step of the workload: Add it to internal/filepoint/script.go, and carry it out in
//     run/internal/sweep.
//   - A system's updates, compactions and deletions: Implement systems.Maintainer.
//
// A trial's name contains its operation and its step, so do not rename either: files.only, stored
// plans and the known bugs use those names. Describe the addition in
// docs/guides/other-tools.md.
//
//det:ring0
package filepoint

import "slices"

// Op is a kind of file operation.
type Op string

// The path of a Rename is the new name.
const (
	Open     Op = "open"
	Read     Op = "read"   // of a file, or of a directory's entries
	Create   Op = "create" // of a file, a directory or a link
	Write    Op = "write"
	Sync     Op = "sync"
	SyncDir  Op = "sync-dir"
	Rename   Op = "rename"
	Truncate Op = "truncate"
	Allocate Op = "allocate"
	Remove   Op = "remove"
)

// Map is the mapping of a file into memory. It is no point: it only says that the file's reads and
// writes may be unseen from now on.
const Map Op = "map"

// SyncAll is a call that may sync any file. It is no point either.
const SyncAll Op = "sync-all"

// Ops lists the operations that can be points.
func Ops() []Op {
	return []Op{Open, Read, Create, Write, Sync, SyncDir, Rename, Truncate, Allocate, Remove}
}

// Changes reports whether the operation changes what is stored.
func (o Op) Changes() bool { return o != Open && o != Read && o != Map && o != SyncAll }

// NeedsSpace reports whether the operation fails on a full disk.
func (o Op) NeedsSpace() bool { return o == Create || o == Write || o == Allocate }

// Noun returns the operation's name in a sentence.
func (o Op) Noun() string {
	switch o {
	case Create:
		return "creation"
	case SyncDir:
		return "sync"
	case Truncate:
		return "truncation"
	case Allocate:
		return "allocation"
	case Remove:
		return "removal"
	}
	return string(o)
}

// Fault is what happens at a point.
type Fault string

// The faults at a point.
const (
	Kill        Fault = "kill"             // the broker is killed before the call
	Error       Fault = "file-error"       // the call fails once
	ShortWrite  Fault = "disk-write-short" // the call writes half of its data, and the next write to the file fails
	DiskFull    Fault = "disk-full"        // the call and all later ones that need space fail
	LostSync    Fault = "fsync-error"      // the call fails, and a power loss takes the file's unsynced data
	TornWrite   Fault = "torn-write"       // the call writes half of its data, and the broker is killed
	PowerLoss   Fault = "power-loss"       // the broker is killed before the call, and all files lose their unsynced data
	RetriedSync Fault = "fsync-retry"      // the call fails, and later syncs succeed without the data that it has dropped
)

// Faults lists the faults at a point.
func Faults() []Fault {
	return []Fault{Kill, Error, ShortWrite, DiskFull, LostSync, TornWrite, PowerLoss, RetriedSync}
}

// Kills reports whether the fault ends the broker at its point.
func (f Fault) Kills() bool { return f == Kill || f == TornWrite || f == PowerLoss }

// FailsSync reports whether the fault makes a sync fail and lose data.
func (f Fault) FailsSync() bool { return f == LostSync || f == RetriedSync }

// LosesData reports whether the fault takes back unsynced writes.
func (f Fault) LosesData() bool { return f.FailsSync() || f == PowerLoss }

// Kind returns the name in package faults under which a history records the fault.
func (f Fault) Kind() string {
	switch f {
	case TornWrite:
		return string(Kill)
	case RetriedSync:
		return string(LostSync)
	}
	return string(f)
}

// Suits reports whether a sweep tries the fault at an operation. A kill before a read is left out,
// because it leaves the same files as one before the next change.
func (f Fault) Suits(o Op) bool {
	switch f {
	case Kill, PowerLoss:
		return o.Changes()
	case ShortWrite, TornWrite:
		return o == Write
	case DiskFull:
		return o.NeedsSpace()
	case LostSync, RetriedSync:
		return o == Sync
	}
	return slices.Contains(Ops(), o)
}
