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
package testcluster
