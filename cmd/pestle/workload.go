package main

import (
	"github.com/spf13/cobra"

	"pestle/run/client"
	"pestle/scenarios"
	"pestle/systems/catalog"
)

func workloadCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "workload",
		Short: "Run one client process of a plan (the harness starts these)",
		Long: `Run one producer or consumer of a plan as a process of its own. The harness
starts these; by hand, keep standard input open: its end means that the harness
is gone. The lines "drain" and "quit" on it are commands.`,
	}
	cmd.AddCommand(
		clientCommand("producer", "Publish numbered messages to the target"),
		clientCommand("consumer", "Check, record and confirm what the target delivers"))
	return cmd
}

func clientCommand(use, short string) *cobra.Command {
	var plan string
	var options client.Options
	cmd := &cobra.Command{
		Use:   use + " --plan FILE --name NAME --dir RUNDIR --address ADDRESS",
		Short: short,
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var err error
			if options.Plan, err = scenarios.ReadPlan(plan); err != nil {
				return &exitError{exitHarness, err}
			}
			system, err := catalog.Open(options.Plan.Target)
			if err != nil {
				return &exitError{exitHarness, err}
			}
			options.Connect, options.Control = system.Connect, cmd.InOrStdin()
			if err = client.Run(cmd.Context(), options); err != nil {
				return &exitError{exitHarness, err}
			}
			return nil
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&plan, "plan", "", "plan.json of the run")
	flags.StringVar(&options.Name, "name", "", "name of the process in the plan")
	flags.StringVar(&options.Dir, "dir", "", "run directory, for state/ and history/")
	flags.StringArrayVar(&options.Addresses, "address", nil, "host:port of a broker; repeat it for each broker, in order")
	flags.StringArrayVar(&options.Addresses, "nsqd-tcp-address", nil, "the earlier name of --address")
	cmd.MarkFlagsOneRequired("address", "nsqd-tcp-address")
	cmd.MarkFlagsMutuallyExclusive("address", "nsqd-tcp-address")
	for _, name := range []string{"plan", "name", "dir"} {
		if err := cmd.MarkFlagRequired(name); err != nil {
			panic(err) // fails only if the flag is not defined
		}
	}
	return cmd
}
