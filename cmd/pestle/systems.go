package main

import (
	"errors"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"pestle/systems"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

func systemsCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "systems",
		Short: "List the systems that can be tested, and install their releases",
		Args:  cobra.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(systemsListCommand(), systemsCapabilitiesCommand(), linuxOnly(systemsInstallCommand()))
	return cmd
}

func systemsListCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the systems under test, and what is there of each",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			table := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 0, 2, ' ', 0)
			fmt.Fprintln(table, "NAME\tHERE\tABOUT")
			for _, k := range target.Kinds() {
				here, err := installStatus(k)
				if err != nil {
					return harness(err)
				}
				fmt.Fprintf(table, "%s\t%s\t%s\n", k.Name, here, k.About)
			}
			return table.Flush()
		},
	}
}

// installStatus returns the installed versions of a system or, if it has no versioned
// install, "yes" or "no" for whether it can run here.
func installStatus(k target.Kind) (string, error) {
	if versions := systems.Versions(k.Name); len(versions) > 0 {
		return strings.Join(versions, ", "), nil
	}
	switch err := checkInstalled(target.Target{Kind: k.Name}); {
	case errors.Is(err, systems.ErrMissing):
		return "no", nil
	case err != nil:
		return "", err
	}
	return "yes", nil
}

// checkInstalled returns systems.ErrMissing if a target's broker could not be started here.
// It starts nothing.
func checkInstalled(t target.Target) error {
	system, err := catalog.Open(t.Complete())
	if err != nil {
		return err
	}
	somewhere := systems.Node{Name: "broker-1", Number: 1, Endpoints: systems.Endpoints{TCP: "127.0.0.1:1", HTTP: "127.0.0.1:1", Peer: "127.0.0.1:1"}}
	_, err = system.Command(somewhere, systems.Site{Nodes: []systems.Node{somewhere}})
	return err
}

func systemsInstallCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "install NAME[@VERSION]…",
		Short: "Install releases of systems for this user",
		Long: `Install fetches a release, the newest unless one is named, and puts it below the
user's cache directory, where runs find it (target.version picks one of several).
It starts no service, and changes nothing else of this machine.

Exit codes: 0 done, 2 it could not be fetched, 64 wrong usage.`,
		Example: `  pestle systems install nats
  pestle systems install nats@2.10.0 redis
  pestle run targets/nats-safe --set target.version=2.10.0`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, arg := range args {
				name, version, _ := strings.Cut(arg, "@")
				system, err := catalog.Open(target.Target{Kind: name}.Complete())
				if err != nil {
					return err
				}
				kind, _ := target.Find(name) // cannot fail: catalog.Open accepted the name
				installer, ok := system.(systems.Installer)
				if !ok || !kind.Versions { // Pestle's broker shares NSQ's methods but has no releases to install
					return fmt.Errorf("%s is not to be installed: it comes with pestle, or is looked for on PATH", name)
				}
				dir, err := systems.Install(cmd.Context(), name, installer, version, cmd.ErrOrStderr())
				if err != nil {
					return harness(err)
				}
				fmt.Fprintln(cmd.OutOrStdout(), dir)
			}
			return nil
		},
	}
}
