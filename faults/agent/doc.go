// Package agent defines the protocol and the client for `pestle agent`, the process that
// injects network faults into a pod (the network namespace of one process under test). This
// package is portable. The Linux-only implementation is in the subpackages: server (the
// agent itself), rules (nftables drop and reject rules), sockets (connection resets), and
// shaper and nfqueue (packet delay, loss, duplication and corruption).
//
//	client := agent.NewClient(stream, func(a agent.Answer) { log.Print(a.Err) })
//	report, err := client.Report(ctx)               // the kernel's features
//	answer, err := client.Call(ctx, agent.Request{  // drop packets from peer
//		Op: agent.Block, Ref: 7, Peers: []netip.Addr{peer},
//	})
//	…                                               // active since answer.At
//	answer, err = client.Call(ctx, agent.Request{Op: agent.Lift, Ref: 7})
//	…                                               // answer.Counters: packets affected
//
// A fault is injected under a Ref and stays active until a Lift request heals that Ref.
// Faults may overlap, and a packet is subject to all of them. Injecting the same Ref again
// replaces the earlier fault. An agent acts on incoming packets, so that the sender does
// not notice the loss, as on a real network. Cutting a link in both directions therefore
// requires both agents.
//
// Faults affect only packets between the pod and its peers. Loopback traffic is never
// affected. Traffic from the harness, which uses the gateway's address, is affected only by
// Silence.
//
// In the copy of a Compose project, a Resolve request also makes the agent relay the pod's
// lookups of names, so that the harness can stand in for outside hosts.
//
// Both sides send JSON lines of at most MaxLine bytes:
//
//	agent → harness   {"op":"report","at":…,"abilities":[{"name":"nft","ok":true},…]}   first, once
//	harness → agent   {"id":1,"op":"block","ref":7,"peers":["172.29.0.12"]}
//	agent → harness   {"id":1,"op":"block","at":81273648172}
//	harness → agent   {"id":2,"op":"lift","ref":7}
//	agent → harness   {"id":2,"op":"lift","at":81299999999,"counters":[{"ref":7,"packets":12,"bytes":720}]}
//	agent → harness   {"op":"trouble","at":…,"err":"…"}                                 unsolicited
//
// Requests may be pipelined. The agent executes them in order, except Control requests,
// which run concurrently.
package agent
