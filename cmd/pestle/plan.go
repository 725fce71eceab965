package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"pestle/compose"
	"pestle/scenarios"
)

func planCommand() *cobra.Command {
	var (
		seed    uint64
		set     []string
		asJSON  bool
		verbose bool
		world   string
	)
	cmd := &cobra.Command{
		Use:   "plan SCENARIO --seed N",
		Short: "Show the plan of a seed without running it",
		Long: `Plan expands a scenario with a seed and prints a summary: the brokers and
clients, the time and target of each fault, and the hash that identifies the
plan. The same scenario and seed give the same plan, unless a power loss becomes a
kill because Pestle is not root. With target.image, the plan also depends on the
image's release, and plan runs the image for a moment to learn it.

With --json, the full plan is written to standard output in the format of a
run's plan.json, and the summary is written to standard error.`,
		Example: `  pestle plan hazards --seed 1
  pestle plan first-light --seed 1 --set phases.chaos=2m
  pestle plan first-light --seed 1 --json > plan.json`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			scenario, err := scenarios.Load(args[0], set)
			if err != nil {
				return err
			}
			if world, err = chooseWorld(world, scenario); err != nil {
				return err
			}
			scenario, notes, err := onPresentImage(cmd.Context(), scenario.In(world))
			if err != nil {
				return err
			}
			plan, err := scenarios.Expand(scenario, seed)
			if err != nil {
				return err
			}
			if plan.Compose != nil {
				ofProject, err := compose.CheckProject(cmd.Context(), plan)
				if err != nil {
					return err
				}
				notes = append(notes, ofProject...)
			}
			plan = plan.Sealed()
			summary := cmd.OutOrStdout()
			if asJSON {
				summary = cmd.ErrOrStderr()
				if _, err := cmd.OutOrStdout().Write(plan.Canonical()); err != nil {
					return harness(err)
				}
			}
			text := plan.Outline()
			if verbose {
				text = plan.Timetable()
			}
			if _, err := fmt.Fprint(summary, text); err != nil {
				return harness(err)
			}
			for _, note := range notes {
				if err := writeNote(summary, note); err != nil {
					return err
				}
			}
			if err := writeNotes(summary, scenario); err != nil {
				return err
			}
			return printCoverageGaps(summary, plan, world)
		},
	}
	flags := cmd.Flags()
	flags.Uint64Var(&seed, "seed", 1, "seed from which to generate the plan")
	flags.StringVar(&world, "world", "", "where the plan will run: sim, process, docker or vm (default: the first one that the scenario lists)")
	flags.StringArrayVar(&set, "set", nil, "override a key of the scenario, as path=value; may be repeated")
	flags.BoolVar(&asJSON, "json", false, "print the full plan as JSON on standard output")
	flags.BoolVarP(&verbose, "verbose", "v", false, "also list the faults of each episode, and what they wait for")
	return cmd
}
