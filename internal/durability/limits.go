package durability

import "slices"

// Implementation is one way of cutting the power, with its declared limits.
type Implementation struct {
	name string // the heading of its column on the reference page

	lacks map[Call]string   // why it cannot run the cases that make a call
	keeps map[string]string // by the name of a case, why it never loses what may be lost

	byChance string // the name of a case in keeps that it does lose now and then
}

// Implementations returns the columns of the reference page.
func Implementations() []Implementation {
	return []Implementation{Simulator, BrokerDisk, FUSE, RealDisk, Sweep}
}

// Simulator is the disk of package sim/internal/disk.
var Simulator = Implementation{name: "simulator", lacks: callsBeyondTheBroker()}

// BrokerDisk is the disk inside Pestle's own broker in a container, Dir of package faults/disk.
var BrokerDisk = Implementation{name: "broker's disk", lacks: callsBeyondTheBroker()}

// FUSE is the file system of package faults/disk/mount, with a power loss that has a model.
var FUSE = Implementation{
	name:  "FUSE disk",
	lacks: map[Call]string{SyncFileSystem: "The kernel does not pass `sync` or `syncfs` to the FUSE disk. With `--world process`, Pestle traces a system file's broker for those calls, and honours them for all but writes to mapped memory. Elsewhere a loss names them as a possible cause."},
	keeps: map[string]string{
		"truncate":                          "On the FUSE disk, a truncation is durable at once. It does not sync the data before the cut, so the file can become shorter still.",
		"append B, append C with RWF_DSYNC": "The kernel passes such a write to the FUSE disk with a sync of the whole file.",
	},
}

// RealDisk is the disk of package internal/loopdisk.
var RealDisk = Implementation{
	name:  "real disk",
	lacks: map[Call]string{FailedFsync: "The real disk never fails a sync. An `fsync-error` fault adds the FUSE disk, which does."},
	keeps: map[string]string{
		"create, write B, fsync":                       "When ext4 syncs a new file, it also saves the file's name.",
		"rename unsynced B over A, sync the directory": "When a rename replaces a file, ext4 begins to write the new file's data, so that is rarely lost.",
	},
	byChance: "rename unsynced B over A, sync the directory",
}

// Sweep is the power loss of a sweep, Unsynced of package run/internal/sweep/fileops.
var Sweep = Implementation{name: "sweep", keeps: map[string]string{
	"store B through mmap":   "A sweep does not see writes to mapped memory.",
	"truncate":               keepsNames,
	"create, write B, fsync": keepsNames,
	"rename synced B over A": keepsNames,
	"unlink":                 keepsNames,
}}

const keepsNames = "A sweep takes back only writes. It keeps truncations, and all changes of directories."

func callsBeyondTheBroker() map[Call]string {
	calls := map[Call]string{}
	for _, call := range []Call{WriteDSync, WriteRWFDSync, WriteDirect, Store, SyncRange, SyncFileSystem, Truncate} {
		calls[call] = "Only Pestle's own broker runs on this disk, and the disk does not offer it this call."
	}
	return calls
}

// whyNotRun returns the reason why the implementation cannot run a case, or "".
func (i Implementation) whyNotRun(c Case) string {
	at := slices.IndexFunc(c.Steps, func(s Step) bool { return i.lacks[s.Call] != "" })
	if at < 0 {
		return ""
	}
	return i.lacks[c.Steps[at].Call]
}
