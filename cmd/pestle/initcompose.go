package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"pestle/campaign"
	"pestle/compose"
	"pestle/internal/format"
	"pestle/scenarios"
)

// projectFlags holds the flags of init --compose.
type projectFlags struct {
	scenarios.Compose
	broker   string
	examples []string
}

func (p *projectFlags) register(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringArrayVar(&p.Files, "compose", nil, "create stack.yaml for the Compose project in this `file`; may be repeated")
	f.StringArrayVar(&p.Profiles, "profile", nil, "with --compose, activate the profile with this `name`; may be repeated")
	f.StringArrayVar(&p.EnvFiles, "env-file", nil, "with --compose, read variables from this `file` in place of .env; may be repeated")
	f.StringArrayVar(&p.Allow, "allow", nil, "with --compose, add this `entry` to compose.allow; may be repeated")
	f.StringArrayVar(&p.examples, "example", nil, "with --compose, follow this `work` through the project, and test your code with it; earlier examples prepare the last one")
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
	for _, name := range []string{"profile", "env-file", "allow", "broker", "example"} {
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
	if p.examples != nil {
		return p.learn(cmd, asJSON)
	}
	d, err := compose.Draft(cmd.Context(), p.Compose, p.broker)
	if err != nil {
		return err
	}
	if d.Text != nil {
		if err := createFile(d.File, d.Text); err != nil {
			return err
		}
	}
	if asJSON {
		return json.NewEncoder(cmd.OutOrStdout()).Encode(d)
	}
	fmt.Fprintf(cmd.OutOrStdout(), "%s\n%s", d.Guesses(), d.Next(p.words()))
	if d.Text != nil {
		fmt.Fprint(cmd.OutOrStdout(), assumptionsOf(d.File))
	}
	return nil
}

// learn follows the example, and writes the scenario that tests its path.
func (p *projectFlags) learn(cmd *cobra.Command, asJSON bool) error {
	const file = "stack.yaml"
	if _, err := os.Lstat(file); err == nil && !p.isUneditedDraft(cmd, file) {
		return existsError(file)
	}
	progress := func(line string) { fmt.Fprintln(cmd.ErrOrStderr(), format.Printable(line)) }
	launch := compose.Launch{Options: compose.Options{Progress: progress}, Version: campaign.ThisBuild().Version}
	d, err := launch.Learn(cmd.Context(), p.Compose, p.broker, p.examples)
	if err != nil {
		return err
	}
	if p.isUneditedDraft(cmd, file) {
		_ = os.Remove(file) // createFile reports a file that is still there
	}
	if err := createFile(d.File, d.Text); err != nil {
		return err
	}
	if asJSON {
		return json.NewEncoder(cmd.OutOrStdout()).Encode(d)
	}
	fmt.Fprintf(cmd.OutOrStdout(), "\n%s\nCreated %s, which tests this path. To run it:\n  pestle run %[2]s\n", strings.Map(format.SanitizeRune, d.Guesses()), d.File)
	return nil
}

// isUneditedDraft reports whether a file is what init writes without an example.
func (p *projectFlags) isUneditedDraft(cmd *cobra.Command, file string) bool {
	text, err := os.ReadFile(file)
	if err != nil {
		return false
	}
	d, err := compose.Draft(cmd.Context(), p.Compose, p.broker)
	return err == nil && d.Text != nil && bytes.Equal(d.Text, text)
}

// words returns the flags that select the project, as the words of a command line.
func (p *projectFlags) words() (words []string) {
	add := func(flag string, values ...string) {
		for _, value := range values {
			if value != "" {
				words = append(words, flag, value)
			}
		}
	}
	add("--compose", p.Files...)
	add("--profile", p.Profiles...)
	add("--env-file", p.EnvFiles...)
	add("--allow", p.Allow...)
	add("--broker", p.broker)
	return words
}
