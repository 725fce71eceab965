package process

import (
	"fmt"
	"os"

	"pestle/systems"
)

// The ports of broker 1: NSQ's default ports, plus one for traffic between brokers. Each
// further broker adds portStep. All are below the ephemeral port range.
const (
	tcpPort  = 4150
	httpPort = 4151
	peerPort = 4152
	portStep = 10
)

// loopback returns the loopback address of the run whose harness has the given pid. The
// second octet starts at 64 to avoid the commonly used addresses near 127.0.0.1. Linux pids
// fit in 22 bits, so no two live processes get the same address.
func loopback(pid int) string {
	return fmt.Sprintf("127.%d.%d.%d", 64+pid>>16&63, pid>>8&255, pid&255)
}

// LocalEndpoints returns the addresses that broker n (from 1) has in a run of this process
// without network faults.
func LocalEndpoints(n int) systems.Endpoints { return endpointsOf(loopback(os.Getpid()), n) }

// endpointsOf returns the addresses of broker n (from 1) on the given host.
func endpointsOf(host string, n int) systems.Endpoints {
	at := func(port int) string { return fmt.Sprintf("%s:%d", host, port+(n-1)*portStep) }
	return systems.Endpoints{Call: at(httpPort), TCP: at(tcpPort), HTTP: at(httpPort), Peer: at(peerPort)}
}
