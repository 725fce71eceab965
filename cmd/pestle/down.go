package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"pestle/compose"
)

func downCommand() *cobra.Command {
	var all, asJSON bool
	cmd := &cobra.Command{
		Use:   "down [RUN…]",
		Short: "Remove Docker objects left by killed runs",
		Long: `Down removes the containers, networks, volumes and images of runs whose pestle
process was killed, and lists what it removed. It does not touch other Docker
objects or run directories. An active run is removed only if you name it or
pass --all.

The next "pestle run --world docker" does the same cleanup automatically.

Exit codes: 0 done; 2 an object could not be removed, or Docker is unreachable;
64 usage error.`,
		Example: `  # These need Docker:
  pestle down
  pestle down first-light-1-20261130-042102-315-9f13c2   # even if it is still active
  pestle down --all`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if all && len(args) > 0 {
				return errors.New("--all removes every run, so it cannot be combined with run names")
			}
			engine, err := compose.Connect(cmd.Context())
			if err != nil {
				return harness(err)
			}
			if err := errors.Join(takeDown(cmd, engine, args, all, asJSON), engine.Close()); err != nil {
				return harness(err)
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "also remove runs that are still active")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the IDs of the removed and the kept runs as one JSON object")
	return cmd
}

// takeDown removes the Docker objects of the named runs. Without names, it removes those of
// runs whose pestle process has died; with --all, those of active runs too.
func takeDown(cmd *cobra.Command, engine *compose.Engine, names []string, all, asJSON bool) error {
	runs, err := engine.Runs(cmd.Context())
	if err != nil {
		return err
	}
	var errs []error
	for _, name := range names {
		if !slices.ContainsFunc(runs, func(r compose.Run) bool { return r.ID == name }) {
			errs = append(errs, fmt.Errorf("the Docker engine has no run named %s; pestle down without arguments lists the runs", name))
		}
	}
	wanted := func(r compose.Run) bool {
		return slices.Contains(names, r.ID) || len(names) == 0 && (r.State == compose.Dead || all && r.State != compose.Unsigned)
	}
	// Ignore Ctrl-C here, so that no run is left half removed.
	removed, err := engine.Clear(context.WithoutCancel(cmd.Context()), wanted)
	if asJSON {
		ids := map[string][]string{"removed": {}, "kept": {}}
		for _, r := range runs {
			key := "kept"
			if slices.ContainsFunc(removed, func(gone compose.Run) bool { return gone.ID == r.ID }) {
				key = "removed"
			}
			ids[key] = append(ids[key], r.ID)
		}
		return errors.Join(append(errs, err, json.NewEncoder(cmd.OutOrStdout()).Encode(ids))...)
	}
	for _, r := range removed {
		fmt.Fprintf(cmd.OutOrStdout(), "removed %s\n", r.Words())
	}
	for _, r := range runs {
		if len(names) == 0 && !wanted(r) {
			fmt.Fprintf(cmd.OutOrStdout(), "left alone %s (%s)\n", r.Words(), r.State)
		}
	}
	if len(removed) == 0 && err == nil && len(names) == 0 {
		fmt.Fprintln(cmd.OutOrStdout(), "nothing to remove")
	}
	return errors.Join(append(errs, err)...)
}
