// Package process implements driver.Host on the local machine. It runs the system under
// test and the workload as real processes and sends them real signals. Package driver
// controls the run.
//
// The processes that it starts die with the harness, even if the harness itself is killed.
//
// Every run has its own loopback address (127.x.y.z, derived from the process id).
// Concurrent runs therefore never collide, an outgoing connection never takes a broker's
// port, and a client never connects to itself while a broker is down. If the plan has
// network faults, each process gets a network namespace instead.
//
// The mounts for disk faults and power losses are visible only to the run's processes. Mounts
// and namespaces are anonymous, and the bridge is in a namespace of its own, so the kernel
// removes all of them when the harness exits for any reason.
//
//	host := process.NewHost(os.Args[0])
//	outcome, err := driver.Run(ctx, driver.Options{Plan: plan, Dir: dir, Host: host, Sink: check.Observe})
//
// # Child processes
//
// Child processes exit with the harness. Each is tied to the harness by the kernel's parent-death
// signal and by its standard input. Each also leads a process group, which the kernel kills when
// the harness dies (platform.TetherGroup). Pauses and kills reach all descendants
// (internal/processgroup), and the groups of those that a signal has found are tethered too.
//
// # The owner's configuration file
//
// A broker that starts with target.config has a network namespace whose only route is the run's subnet,
// and a mount namespace in which only the run directory can be written. Without both, it does not start.
//
// # Faults
//
//   - Clock faults patch the vDSO of one broker's processes (faults/clock/vdso), and the patched
//     functions count the wrong readings.
//   - Faults at a file operation run the broker under the tracer, which needs no root
//     (run/internal/sweep/fileops). The driver passes each call that a fault waits for to the
//     state machine, and answers it once the faults that start there are in force. Other calls
//     never wait for the main loop.
//   - Power loss. Each broker has its own disk from internal/loopdisk, as containers do. It is an
//     ext4 image inside a second ext4 image, whose page cache stands for the disk's cache. Both
//     are shut down without a flush, after a check that each is on a loop device of Pestle's own
//     image. internal/ondisk first looks for messages there. Every implementation of a power loss
//     must pass the cases of internal/durability.
//   - Disk faults. The harness serves a FUSE file system over the broker's directory
//     (faults/disk/mount). faults/disk decides which operations fail, as it does for Pestle's
//     broker in containers. The kernel still caches data that it has read, so a read error or
//     corruption shows only when a file is opened or read afresh. Data that a failed sync did not
//     write stays in memory until a power loss. It is then lost, even if later syncs succeeded.
//   - Network faults. Each process has its own network namespace, with the same agent as in the
//     Docker world. A bridge connects the namespaces. The harness and a system's companion
//     processes use the gateway address, which is never a fault's peer.
//
// # General scenarios
//
// The scenario key process adds features that test what the simulator does not run.
// run/driver/resources.go defines the leaks of files, sockets and disk space that they detect.
//
// With that key, the plan leaves out cpu-slow, out-of-memory, the key network and the feature
// slow-disks.
package process
