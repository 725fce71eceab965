// Package testcluster runs Pestle's broker in containers for an application's own Go tests,
// and lets those tests kill, pause and partition its nodes. It is built on Testcontainers,
// and the pestle and pestled programs never link it.
//
//	c, err := testcluster.Run(ctx, "pestle:dev", testcluster.WithNodes(3), testcluster.WithTopic("orders", "billing"))
//	testcluster.Cleanup(t, c)                    // prints the brokers' logs if the test fails
//	err = consumer.ConnectToNSQDs(c.Addresses()) // the same for the cluster's whole life
//
//	leader, err := c.Leader(ctx, "orders")
//	err = leader.Kill(ctx)                       // also Stop, Start, Pause and Resume
//	err = leader.Start(ctx)
//	cut, err := c.Isolate(ctx, c.Node(2))        // also Partition
//	dropped, err := cut.Heal(ctx)
//	err = c.WaitHealthy(ctx)
//	err = c.WaitDrained(ctx, "orders", "billing")
//
// Every call returns when its effect shows, so a test needs no sleep. A fault that cannot be
// carried out, such as killing a node that is not running, is an error. All methods are safe
// for concurrent use.
//
// A node is two containers. The first runs `pestle agent`, which owns the node's network
// namespace and published ports, and drops packets during a partition. The second runs the
// broker in that namespace, which is why a node keeps its addresses when its broker restarts.
// The agent exits when the test process does, and the broker exits with the agent.
//
// docs/guides/other-tools.md is the guide to this package.
//
// # Leftovers and limits
//
// If the test process is killed, Testcontainers' reaper removes the containers. Without the reaper,
// the next test removes those that have stopped. Anything else that remains has the label
// pestle.testcluster.
//
//   - Each node has a helper container that runs as root with NET_ADMIN and NET_RAW. Partitions
//     need nftables in the engine's kernel, and never affect clients.
//   - While a broker is down, a client may see its connection accepted and closed, where a real
//     server would refuse it.
//   - An application in a container cannot use discovery. It joins c.NetworkName(), and connects to
//     c.Node(id).NetworkHost().
//   - Kill loses no unsynced data. Power losses, disk faults, clock faults and slow networks need a
//     scenario.
//   - The package does not work with --access-file or --tls-required=true.
//   - It was run only with Docker 20.10 on Linux, without the reaper.
package testcluster
