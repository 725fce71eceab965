package process

import (
	"context"
	"net/netip"
	"os"
	"strings"

	"pestle/faults/agent"
	"pestle/faults/agent/server"
)

// asAgent runs the test binary as the network agent that a host starts.
func asAgent(subnetFlag string) error {
	subnet := agent.Subnet{Prefix: netip.MustParsePrefix(strings.TrimPrefix(subnetFlag, "--subnet="))}
	return server.Serve(context.Background(), os.Stdin, os.Stdout, server.Options{Subnet: subnet.Prefix, Gateway: subnet.Gateway()})
}
