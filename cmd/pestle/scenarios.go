package main

import (
	"encoding/json"
	"fmt"
	"io"
	"math"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"pestle/internal/cli"
	"pestle/scenarios"
	"pestle/systems/target"
)

// scenarioEntry is one scenario in the output of "pestle scenarios".
type scenarioEntry struct {
	Name   string   `json:"name"` // as pestle run takes it
	About  string   `json:"about"`
	System string   `json:"system"`
	Worlds []string `json:"worlds"` // the first one is the default
}

func scenariosCommand() *cobra.Command {
	var (
		system      string
		asJSON, all bool
	)
	cmd := &cobra.Command{
		Use:   "scenarios",
		Short: "List the built-in scenarios",
		Long: `List the scenarios that are built into this binary. Pass a name to pestle run,
plan or campaign.

The list has the scenarios to start with. With --all, --system or --json, it has
the others too.

If the output of --all or --system is piped, it is one table. SYSTEM is the system
under test. WORLDS are the values that --world accepts, and the first one is the
default. A scenario for the process world also runs with --world vm.`,
		Example: `  pestle scenarios
  pestle scenarios --all
  pestle scenarios --system kafka
  pestle scenarios --json | jq -r '.scenarios[] | select(.worlds[0] == "sim").name'   # needs jq`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if system != "" {
				if _, err := target.Find(system); err != nil {
					return fmt.Errorf("--system: %w", err)
				}
			}
			list, err := listScenarios(system)
			if err != nil {
				return harness(err)
			}
			if asJSON {
				return json.NewEncoder(cmd.OutOrStdout()).Encode(map[string]any{"scenarios": list})
			}
			return writeScenarios(cmd.OutOrStdout(), list, all || system != "")
		},
	}
	cmd.Flags().StringVar(&system, "system", "", "list only the scenarios that test this `system`")
	cmd.Flags().BoolVar(&all, "all", false, "list every scenario")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the list as one JSON object")
	return cmd
}

// writeScenarios prints the scenarios to start with, or the whole list. A program that reads the
// whole list gets a table.
func writeScenarios(out io.Writer, list []scenarioEntry, whole bool) error {
	width, isTerminal := cli.TerminalWidth(out)
	switch {
	case isTerminal:
		writeScenarioGroups(out, list, whole, width)
		return nil
	case !whole:
		writeScenarioGroups(out, list, false, math.MaxInt)
		return nil
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NAME\tSYSTEM\tWORLDS\tDESCRIPTION")
	for _, s := range list {
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", s.Name, s.System, strings.Join(s.Worlds, ","), s.About)
	}
	return table.Flush()
}

// listScenarios returns the built-in scenarios of a system, or all of them if system is "".
func listScenarios(system string) ([]scenarioEntry, error) {
	list := []scenarioEntry{}
	for _, name := range scenarios.Names() {
		s, err := scenarios.BuiltIn(name)
		if err != nil {
			return nil, err
		}
		if system == "" || system == s.Target.Kind {
			list = append(list, scenarioEntry{Name: name, About: s.About, System: s.Target.Kind, Worlds: s.Worlds})
		}
	}
	return list, nil
}
