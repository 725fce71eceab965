package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/catalog"
	"pestle/systems/kernel"
	"pestle/systems/target"
)

func systemsCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "systems",
		Short:   "List, install and check the systems that Pestle can test",
		Example: "  pestle systems list\n  pestle systems capabilities kafka\n  pestle systems install nats        # needs the network\n  pestle systems check system.yaml   # needs a system file",
	}
	cmd.AddCommand(systemsListCommand(), systemsCapabilitiesCommand(), linuxOnly(systemsInstallCommand()), linuxOnly(systemsCheckCommand()))
	return cmd
}

// systemStatus is one system in the output of "pestle systems list".
type systemStatus struct {
	Name      string   `json:"name"`
	About     string   `json:"about"`
	Installed bool     `json:"installed"`
	Versions  []string `json:"versions"` // releases installed by "pestle systems install", oldest first
}

func systemsListCommand() *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the supported systems and their installed versions",
		Long: `List the systems that a scenario can name in target.kind.

INSTALLED shows the versions that "pestle systems install" has installed. "yes" means
that the system is built in or was found on this machine, and "no" that it is missing.`,
		Example: "  pestle systems list\n  pestle systems list --json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var list []systemStatus
			for _, k := range target.Kinds() {
				status, err := statusOfSystem(k)
				if err != nil {
					return harness(err)
				}
				list = append(list, status)
			}
			if asJSON {
				return json.NewEncoder(cmd.OutOrStdout()).Encode(map[string]any{"systems": list})
			}
			table := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 0, 2, ' ', 0)
			fmt.Fprintln(table, "NAME\tINSTALLED\tDESCRIPTION")
			for _, s := range list {
				installed := "no"
				if s.Installed {
					installed = cmp.Or(strings.Join(s.Versions, ", "), "yes")
				}
				fmt.Fprintf(table, "%s\t%s\t%s\n", s.Name, installed, s.About)
			}
			return table.Flush()
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the list as one JSON object")
	return cmd
}

// statusOfSystem finds out whether a system can run on this machine, and in which versions.
func statusOfSystem(k target.Kind) (systemStatus, error) {
	status := systemStatus{Name: k.Name, About: k.About, Installed: true, Versions: append([]string{}, systems.Versions(k.Name)...)}
	if len(status.Versions) > 0 {
		return status, nil
	}
	err := checkInstalled(target.Target{Kind: k.Name})
	if errors.Is(err, systems.ErrMissing) {
		status.Installed, err = false, nil
	}
	return status, err
}

// checkInstalled returns systems.ErrMissing if a target's broker could not be started here.
// It starts nothing.
func checkInstalled(t target.Target) error {
	return driver.CheckPrograms(scenarios.Plan{Target: t.Complete()})
}

func systemsInstallCommand() *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "install NAME[@VERSION]…",
		Short: "Install a release of a system for the current user",
		Long: `Download a release of a system into your cache directory, and print its path.
Without @VERSION, the newest release of the system's default source is installed.
For a system that comes from apt, that can be an old one. No service is started.

A run uses the newest installed release, unless target.version selects another.

The name vm stands for the Linux kernel that --world vm needs.

Exit codes: 0 installed, 2 the installation failed, 64 usage error.`,
		Example: `  # These need Linux and the network:
  pestle systems install nats
  pestle systems install nats@2.10.0 redis
  pestle systems install vm
  pestle run targets/nats-safe --set target.version=2.10.0`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			installed := map[string]string{} // installation directory, by command-line argument
			for _, arg := range args {
				name, version, _ := strings.Cut(arg, "@")
				installer, err := installerOf(name)
				if err != nil {
					return err
				}
				dir, err := systems.Install(cmd.Context(), name, installer, version, cmd.ErrOrStderr())
				if err != nil {
					return harness(err)
				}
				newest, _ := systems.Installed(name, "")
				isOvertaken := version == "" && newest != dir && name != kernel.Name
				if isOvertaken {
					fmt.Fprintf(cmd.ErrOrStderr(), "note: runs use the newer %s %s, unless they have --set target.version=%s\n", name, filepath.Base(newest), filepath.Base(dir))
				}
				if installed[arg] = dir; !asJSON {
					fmt.Fprintln(cmd.OutOrStdout(), dir)
				}
			}
			if asJSON {
				return json.NewEncoder(cmd.OutOrStdout()).Encode(map[string]any{"installed": installed})
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the directory of each release as one JSON object")
	return cmd
}

// installerOf returns the installer of a system, or of the vm world's kernel.
func installerOf(name string) (systems.Installer, error) {
	if name == kernel.Name {
		return kernel.Installer{}, nil
	}
	system, err := catalog.Open(target.Target{Kind: name}.Complete())
	if err != nil {
		return nil, err
	}
	kind, _ := target.Find(name) // cannot fail: catalog.Open accepted the name
	installer, ok := system.(systems.Installer)
	if !ok || !kind.Versions { // Pestle's own broker implements Installer through its NSQ adapter, but has no releases to install
		return nil, fmt.Errorf("%s is built into this binary and needs no installation", name)
	}
	return installer, nil
}
