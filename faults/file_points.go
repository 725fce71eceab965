package faults

import (
	"fmt"
	"slices"

	"pestle/internal/filepoint"
)

// This file has the rules for a fault that waits for a file operation of a real broker.

// AtFilePoint reports whether the fault's trigger is a file operation, such as "rename *.manifest".
func (f Fault) AtFilePoint() bool {
	return f.Anchor.After != nil && filepoint.IsTrigger(f.Anchor.After.Point)
}

// WatchesFilesOf reports whether the fault's trigger is a file operation that this broker may make.
func (f Fault) WatchesFilesOf(broker string) bool {
	return f.AtFilePoint() && (f.Anchor.After.Process == AnyProcess || f.Anchor.After.Process == broker)
}

// FailsCall reports whether the fault makes the file operation of its trigger fail. That needs no privileges.
func (f Fault) FailsCall() bool { return f.AtFilePoint() && failableOps(f.Kind) != nil }

// failableOps returns the file operations that a kind of fault can fail.
func failableOps(k Kind) []filepoint.Op {
	switch k {
	case FileError:
		return filepoint.Ops()
	case DiskFull:
		return slices.DeleteFunc(filepoint.Ops(), func(op filepoint.Op) bool { return !op.NeedsSpace() })
	case DiskWriteShort:
		return []filepoint.Op{filepoint.Write}
	case FsyncError:
		return []filepoint.Op{filepoint.Sync, filepoint.SyncDir}
	case DiskReadError:
		return []filepoint.Op{filepoint.Open, filepoint.Read}
	}
	return nil
}

// FilePointProblem returns the key of f that breaks a rule of file points, and the rest of a sentence
// about that key. The key is "" if there is none.
func (f Fault) FilePointProblem() (key, why string) {
	if !f.AtFilePoint() && f.Kind == FileError {
		return "kind", `is file-error, which needs a file operation as its trigger, such as after: {point: "rename *.log"}`
	}
	if !f.AtFilePoint() {
		return "", ""
	}
	const exact = "a fault at a file operation starts exactly there; let it follow another fault with after.fault instead"
	const single = "must be left out, because only the call in after.point fails"
	after := f.Anchor.After
	trigger, err := filepoint.ParseTrigger(after.Point)
	switch {
	case err != nil:
		return "after.point", fmt.Sprintf("is %.64q, but %v", after.Point, err)
	case trigger.Pattern == MessageFiles && trigger.Op == filepoint.SyncDir:
		return "after.point", fmt.Sprintf("is %q, but a directory holds no messages; use sync, or give a pattern for the directory", after.Point)
	case after.Delay != 0:
		return "after.delay", "is set, but " + exact
	case f.Aim != 0:
		return "aim", "is set, but " + exact
	case IsOperation(f.Kind):
		return "kind", fmt.Sprintf("is %s, which takes several steps, but %s", f.Kind, exact)
	case !f.FailsCall():
	case !slices.Contains(failableOps(f.Kind), trigger.Op):
		return "after.point", fmt.Sprintf("is %.64q, but a %s fault fails only these operations: %s; file-error fails any", after.Point, f.Kind, filepoint.JoinOps(failableOps(f.Kind)))
	case f.Count > 1:
		return "count", single
	case f.Files != "":
		return "files", single
	case f.Rate != 0 && f.Rate != 1000:
		return "rate", single
	case roleOf(f.Target) == Broker && roleOf(after.Process) == Broker && f.Target != after.Process:
		return "after.process", fmt.Sprintf("is %s, but a %s fault fails a call of its own target, %s", after.Process, f.Kind, f.Target)
	}
	return "", ""
}
