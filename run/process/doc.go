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
package process
