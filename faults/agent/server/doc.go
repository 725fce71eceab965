// Package server implements the agent that injects network faults into the network
// namespace of one process under test (its pod). It reads requests from standard input,
// injects and heals the faults, and responds on standard output. It requires root and
// CAP_NET_ADMIN, plus CAP_NET_RAW to duplicate packets. Its initial report lists missing
// kernel features, and requests that need them are refused.
//
//	err := server.Serve(ctx, os.Stdin, os.Stdout, server.Options{
//		Subnet: subnet, Gateway: gateway,
//	})
//
// The agent heals all faults when its input ends. If it is killed, its firewall rules
// remain but packets bypass the shaper. The next agent in the namespace clears those rules.
package server
