package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"pestle/compose"
	"pestle/scenarios"
)

// projectFlags holds the flags of init --compose.
type projectFlags struct {
	scenarios.Compose
	broker string
}

func (p *projectFlags) register(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringArrayVar(&p.Files, "compose", nil, "create stack.yaml for the Compose project in this `file`; may be repeated")
	f.StringArrayVar(&p.Profiles, "profile", nil, "with --compose, activate the profile with this `name`; may be repeated")
	f.StringArrayVar(&p.EnvFiles, "env-file", nil, "with --compose, read variables from this `file` in place of .env; may be repeated")
	f.StringArrayVar(&p.Allow, "allow", nil, "with --compose, add this `entry` to compose.allow; may be repeated")
	f.StringVar(&p.broker, "broker", "", "with --compose, test the service or the system with this `name` (default: the likeliest)")
}

// findFile selects the Compose file of the current directory, if there is one. It prefers the
// names in the same order as Compose does.
func (p *projectFlags) findFile(notes io.Writer) {
	for _, name := range []string{"compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"} {
		if info, err := os.Stat(name); err == nil && !info.IsDir() {
			fmt.Fprintf(notes, "Using the Compose file %s.\n", name)
			p.Files = []string{name}
			return
		}
	}
}

func (p *projectFlags) check(cmd *cobra.Command, args []string) error {
	for _, name := range []string{"profile", "env-file", "allow", "broker"} {
		if p.Files == nil && cmd.Flags().Changed(name) {
			return fmt.Errorf("--%s needs --compose FILE", name)
		}
	}
	if p.Files != nil && len(args) > 0 {
		return fmt.Errorf("--compose takes no further argument; write --compose %s for another file, or --broker %[1]s to choose a broker", args[0])
	}
	return nil
}

func (p *projectFlags) write(cmd *cobra.Command, asJSON bool) (err error) {
	if p.Dir, err = os.Getwd(); err != nil {
		return harness(fmt.Errorf("find the current directory: %w", err))
	}
	d, err := compose.Draft(cmd.Context(), p.Compose, p.broker)
	if err != nil {
		return err
	}
	if err := createFile(d.File, d.Text); err != nil {
		return err
	}
	if asJSON {
		return json.NewEncoder(cmd.OutOrStdout()).Encode(d)
	}
	fmt.Fprintf(cmd.OutOrStdout(), "%s\nCreated %s from these guesses. To run it:\n  pestle run %[2]s\n", d.Guesses(), d.File)
	return nil
}
