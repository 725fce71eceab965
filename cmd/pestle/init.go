package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"pestle/scenarios"
	"pestle/systems/target"
)

func initCommand() *cobra.Command {
	systems := ""
	for _, k := range target.Kinds() {
		systems += fmt.Sprintf("  %-16s %s\n", k.Name, k.About)
	}
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "init SYSTEM",
		Short: "Create a commented starter scenario for a system",
		Long: `Init creates SYSTEM.yaml in the current directory. It is a scenario that the
system should pass, with comments that explain what you can change. An existing
file is never overwritten.

Systems:
` + systems,
		Example: `  pestle init pestle
  pestle run pestle.yaml`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			text, err := scenarios.Draft(args[0], args[0])
			if err != nil {
				return err
			}
			name := args[0] + ".yaml"
			file, err := os.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
			if errors.Is(err, fs.ErrExist) {
				return fmt.Errorf("%s already exists; remove it, or run init in another directory", name)
			}
			if err != nil {
				return harness(fmt.Errorf("write the scenario: %w", err))
			}
			_, err = file.Write(text)
			if err := errors.Join(err, file.Close()); err != nil {
				return harness(fmt.Errorf("write the scenario: %w", err))
			}
			if asJSON {
				return json.NewEncoder(cmd.OutOrStdout()).Encode(map[string]string{"file": name})
			}
			fmt.Fprintf(cmd.OutOrStdout(), "Created %s. To run it:\n  pestle run %s\n", name, name)
			return nil
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the name of the created file as one JSON object")
	return cmd
}
