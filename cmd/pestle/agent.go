package main

import (
	"github.com/spf13/cobra"

	"pestle/faults/agent/server"
)

func agentCommand() *cobra.Command {
	var options server.Options
	cmd := &cobra.Command{
		Use:    "agent --subnet CIDR --gateway ADDRESS",
		Short:  "Inject network faults into a pod (started by the harness)",
		Hidden: true,
		Args:   cobra.NoArgs,
		Long: `Agent injects network faults into the network namespace that it runs in. It reads
one JSON request per line from standard input and writes one JSON response per
line to standard output, starting with a report of the kernel's capabilities.
It heals all faults when standard input closes.

It requires Linux, root, CAP_NET_ADMIN and CAP_NET_RAW.`,
		Example: `  echo '{"id":1,"op":"probe"}' | pestle agent --subnet 172.29.0.0/24 --gateway 172.29.0.1`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := server.Serve(cmd.Context(), cmd.InOrStdin(), cmd.OutOrStdout(), options); err != nil {
				return &exitError{Code: exitHarness, Err: err}
			}
			return nil
		},
	}
	flags := cmd.Flags()
	flags.TextVar(&options.Subnet, "subnet", options.Subnet, "IPv4 subnet of the test network, which contains the pod's address")
	flags.TextVar(&options.Gateway, "gateway", options.Gateway, "address that the harness connects from; faults never affect its traffic")
	for _, name := range []string{"subnet", "gateway"} {
		if err := cmd.MarkFlagRequired(name); err != nil {
			panic(err) // fails only if the flag is not defined
		}
	}
	return cmd
}
