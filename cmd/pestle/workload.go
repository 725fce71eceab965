package main

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"pestle/internal/runclock"
	"pestle/run/client"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/catalog"
)

func workloadCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:    "workload",
		Short:  "Run one producer or consumer (started by the harness)",
		Hidden: true,
		Long: `Workload runs one producer or consumer of a plan as a separate process. The harness
starts it. If you run it by hand, keep standard input open, because the process
exits when its input closes. It accepts the commands "drain" and "quit" there.`,
	}
	cmd.AddCommand(
		traceCommand(), harnessCommand(),
		clientCommand("producer", "Publish numbered messages to the target", runClient),
		clientCommand("consumer", "Consume, verify and record the target's messages", runClient),
		clientCommand("application", "Run the plan's built-in application", client.RunCopier))
	return cmd
}

func runClient(ctx context.Context, system systems.System, options client.Options) error {
	runclock.AllowLateTimers()
	options.Connect = system.Connect
	return client.Run(ctx, options)
}

func clientCommand(use, short string, run func(context.Context, systems.System, client.Options) error) *cobra.Command {
	var plan string
	var options client.Options
	cmd := &cobra.Command{
		Use:   use + " --plan FILE --name NAME --dir RUNDIR --address ADDRESS",
		Short: short,
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var err error
			if options.Plan, err = scenarios.ReadPlan(plan); err != nil {
				return &exitError{Code: exitHarness, Err: err}
			}
			options.Plan, _ = options.Plan.Revealed() // a client in a container gets no secrets of the brokers
			if len(options.Addresses) == 0 && !options.Plan.Target.Absent() {
				return errors.New("give --address")
			}
			system, err := catalog.Open(options.Plan.Target)
			if err != nil {
				return &exitError{Code: exitHarness, Err: err}
			}
			options.Control = cmd.InOrStdin()
			if err = run(cmd.Context(), system, options); err != nil {
				return &exitError{Code: exitHarness, Err: err}
			}
			return nil
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&plan, "plan", "", "path of the run's plan.json")
	flags.StringVar(&options.Name, "name", "", "name of the process in the plan")
	flags.StringVar(&options.Dir, "dir", "", "run directory, where state/ and history/ are written")
	flags.StringArrayVar(&options.Addresses, "address", nil, "host:port of a broker; repeat it for each broker, in order")
	for _, name := range []string{"plan", "name", "dir"} {
		if err := cmd.MarkFlagRequired(name); err != nil {
			panic(err) // fails only if the flag is not defined
		}
	}
	return cmd
}
