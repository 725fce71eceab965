// Package disk injects disk faults into the real files of a broker that runs as a real
// process. It is the counterpart of sim/internal/disk and follows the rules in that package's
// comment on what each fault does. Package powerloss decides what a power loss leaves.
//
// The package tracks which data is durable, and implements system call faults, media faults
// and power loss. The caller decides when a fault happens. All randomness comes from the
// seeds that the caller passes.
//
// # Written and durable
//
// Writes go to the real file immediately, so killing the process loses nothing. Until a
// sync, the package keeps the state needed to simulate a power loss on the medium (the
// modelled storage device):
//
//	base     the durable content of each sector that has unsynced changes
//	pending  the unsynced operations in order: directory changes, and writes
//	         with the resulting content of each sector they touch
//	links    a hard link to each file, named by its number, in the directory
//	         .chaos, so that an unsynced removal can be undone
//
// This state is also logged to .chaos/ledger, so that it survives a kill: data whose sync
// failed is still not durable in the next process, and damage can still be healed. A power
// loss rolls the real files back. After that every operation blocks forever, and the
// process must be killed.
//
// The directory entries of a rename are kept or lost together, as in a journaling file
// system. sim/internal/disk has no renames.
//
// # Files that hold messages
//
// A fault with faults.MessageFiles fails only the calls on a file that holds the workload's messages,
// or gets them with that call. On a full disk, a blank file counts too, if it was created under the same
// name as such a file, apart from numbers. Other faults record whether they have met such a file.
//
// # Other programs
//
// Loose injects the same faults into files whose names another file system manages. Package
// mount uses it to inject faults into unmodified programs.
//
// # Example
//
//	d, err := disk.Open("/var/lib/pestle", disk.Options{})
//	f, err := d.Create("journal-1.log")
//	err = d.Impose(faults.Fault{Ref: 3, Kind: faults.FsyncError, Count: 1}, seed)
//	err = f.Sync() // EIO, reported only once; the data is not durable
//	bites := d.Lift(3)
//	loss, err := d.PowerLoss(seed) // now kill the process
//
// # Limits of a model
//
// A failure with a model shows that the broker relies on more than POSIX promises, and may not
// occur on your file system. Only the latest 256 changes of directories can be undone. With a
// system file, the name of a file from the setup does not count as synced if the file is written
// again later.
//
// A model needs the FUSE disk. Without it, the real disk loses power all the same, and the result
// names the gap power-loss-model. The FUSE disk is slower, and does not see sync or syncfs. A
// correct broker that relies on these calls can therefore fail, unless it has a system file and
// runs in the process world.
package disk
