package main

import (
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"pestle/campaign"
)

func versionCommand() *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Long: `Version prints the version, the commit, the Go release and the platform of this
build. The commit is unknown if the binary was built outside a git checkout, or
with -buildvcs=false by anything but .ci/release. The JSON object also says
whether the checkout had uncommitted changes.`,
		Example: `  pestle version
  pestle version --json | jq -r .commit   # needs jq`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !asJSON {
				fmt.Fprintln(cmd.OutOrStdout(), campaign.Version())
				return nil
			}
			if err := json.NewEncoder(cmd.OutOrStdout()).Encode(campaign.ThisBuild()); err != nil {
				return harness(err)
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the version as one JSON object")
	return cmd
}

// addVersionFlag makes `pestle --version` print the same line as `pestle version`.
func addVersionFlag(root *cobra.Command) {
	root.Version = campaign.Version()
	root.SetVersionTemplate("{{.Version}}\n")
}
