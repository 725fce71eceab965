package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"pestle/compose"
	"pestle/internal/worlds"
)

func doctorCommand() *cobra.Command {
	var asJSON bool
	var world string
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Check whether this machine can use Docker or the vm world",
		Long: `Doctor connects to the Docker engine as docker does (DOCKER_HOST, or else the
current Docker context), starts one container and checks which faults the kernel
supports. A run skips any fault that cannot be injected here, which makes the
run inconclusive.

It also looks for Compose 2 or later, creates one disk in a container with
CAP_SYS_ADMIN and has the engine mount it, as power losses and disk faults do.
The engine may be in a virtual machine (Docker Desktop) or on another machine.

With --world vm, doctor instead looks for QEMU and the kernel, boots two guests
that sleep 10,000 times each, and checks that both woke at the same instants.

Exit codes: 0 scenarios can be run in that world, whether or not some
faults are unsupported; 3 they cannot; 64 usage error.`,
		Example: `  # These need Docker, or QEMU for --world vm:
  pestle doctor
  pestle doctor --world vm
  pestle doctor --json | jq '.kinds[] | select(.ok | not)'`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if worlds.Has(world, worlds.Emulated) {
				return diagnoseEmulator(cmd, asJSON)
			} else if world != worlds.Docker {
				return fmt.Errorf("--world %s: doctor checks the worlds docker and vm; the others need no set-up", world)
			}
			d, err := compose.Diagnose(cmd.Context(), compose.Options{
				Progress: func(line string) { fmt.Fprintln(cmd.ErrOrStderr(), line) },
			})
			out := cmd.OutOrStdout()
			if asJSON {
				if err := printDiagnosisJSON(out, d, err); err != nil {
					return harness(err)
				}
			} else {
				printDiagnosis(out, d, err)
			}
			if err != nil {
				return &exitError{Code: exitInconclusive}
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the diagnosis as one JSON object")
	cmd.Flags().StringVar(&world, "world", worlds.Docker, "the world to check: docker or vm")
	return cmd
}

func printDiagnosisJSON(out io.Writer, d compose.Diagnosis, failed error) error {
	report := struct {
		Runs bool   `json:"runs"` // whether runs in Docker are possible on this machine
		Why  string `json:"why,omitempty"`
		compose.Diagnosis
	}{Runs: failed == nil, Diagnosis: d}
	if failed != nil {
		report.Why = failed.Error()
	}
	lines := json.NewEncoder(out)
	lines.SetIndent("", "  ")
	return lines.Encode(report)
}

// printDiagnosis prints the diagnosis as human-readable tables, followed by whether runs in
// Docker are possible.
func printDiagnosis(out io.Writer, d compose.Diagnosis, failed error) {
	if e := d.Engine; e.Version != "" {
		fmt.Fprintf(out, "engine   Docker %s, API %s, on %s\n", e.Version, e.API, e.System)
		fmt.Fprintf(out, "         at %s, context %s, rootless: %s\n", e.Host, e.Context, yesNo(e.Rootless))
		fmt.Fprintf(out, "         kernel %s %s, cgroup version %s, storage %s\n", e.Kernel, e.Architecture, e.Cgroup, e.StorageDriver)
		fmt.Fprintf(out, "         CPUs: %d, memory: %.1f GiB\n", e.Processors, float64(e.Memory)/(1<<30))
	}
	if d.Program != "" {
		fmt.Fprintf(out, "binary   %s\n", d.Program)
	}
	fmt.Fprintf(out, "compose  %s\n", cmp.Or(d.Compose, d.NoCompose))
	if d.NoDisks != "" {
		fmt.Fprintf(out, "volumes  cannot lose power in a Compose project: %s\n", d.NoDisks)
	} else if d.NoDiskFaults != "" {
		fmt.Fprintf(out, "volumes  can lose power in a Compose project, but cannot get disk faults: %s\n", d.NoDiskFaults)
	} else if failed == nil {
		fmt.Fprintln(out, "volumes  can lose power in a Compose project, and get disk faults")
	}
	if d.Remote {
		fmt.Fprintln(out, "remote   the engine has another kernel, so other brokers need target.image or a Compose project")
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	if len(d.Abilities) > 0 {
		fmt.Fprintln(table, "\nCAPABILITY\tAVAILABLE\t")
		for _, a := range d.Abilities {
			fmt.Fprintf(table, "%s\t%s\t%s\n", a.Name, yesNo(a.OK), a.Why)
		}
		_ = table.Flush() // there is nowhere to report a failed write to the terminal
	}
	missing := 0
	if len(d.Kinds) > 0 {
		fmt.Fprintln(table, "\nFAULT\tAVAILABLE\t")
		for _, k := range d.Kinds {
			remark := k.Why
			if k.Only != "" {
				remark = "only for " + k.Only
			}
			fmt.Fprintf(table, "%s\t%s\t%s\n", k.Kind, yesNo(k.OK), remark)
			if !k.OK {
				missing++
			}
		}
		_ = table.Flush()
	}
	switch {
	case failed != nil:
		fmt.Fprintf(out, "tests with --world docker cannot run here: %v\n", failed)
	case missing > 0:
		fmt.Fprintf(out, "\nTests with --world docker run here, but cannot inject %d of the %d kinds of fault.\n", missing, len(d.Kinds))
	default:
		fmt.Fprintln(out, "\nTests with --world docker run here, and this engine lacks none of their faults.")
	}
	if failed == nil && d.NoCompose != "" {
		fmt.Fprintf(out, "A test of an image or a Compose project cannot run: %s.\n", d.NoCompose)
	}
}

func yesNo(yes bool) string {
	if yes {
		return "yes"
	}
	return "no"
}
