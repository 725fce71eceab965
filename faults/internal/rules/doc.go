// Package rules manages the pod's nftables table, which drops packets, rejects them or
// sends them to the shaper's queue for all active faults. It touches only the table `ip
// pestle`, because the pod has other rules too, such as those for Docker's DNS server.
//
//	table, err := rules.Open(network, rules.NativeQueue)     // discards rules left by an earlier agent
//	err = table.Set([]rules.Part{
//		{Ref: 7, Does: agent.Block, Peers: peers},
//		{Ref: 9, Does: agent.Shape},                     // to queue 0, from all peers
//	})
//	hits, err := table.Hits()
//	err = table.Set(nil)                                     // heals all faults
//
// Set replaces all rules in one kernel transaction, so no packet sees a partial update. The
// chains are kept, because deleting a chain makes the kernel drop queued packets.
//
// Packets are filtered on input, before connection tracking, because a drop on output would
// give the sender EPERM. There are three exceptions on output: Silence drops, Refuse
// rejects so that the local process fails immediately, and HalfOpen drops the packets that
// would reveal the reset.
//
// Each fault counts its matching packets before any verdict, so overlapping faults all have
// evidence that they took effect.
package rules
