package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"pestle/campaign/archive"
)

func historyCommand() *cobra.Command {
	var (
		compare, asJSON bool
		take            []string
	)
	cmd := &cobra.Command{
		Use:   "history [FOLDER]",
		Short: "Track findings across campaigns",
		Long: `History lists the findings of each scenario as new, returned (seen again after it
was resolved), ongoing, rare (absent from the newest campaign, but with too few
clean runs since) or resolved. For rare and resolved findings it estimates the
probability that the bug is still present. A run is clean if it belongs to a later
campaign, was conclusive, and the finding's property held in it. The shards of a
campaign count as one campaign.

Replays and shrunk runs are listed under the settings of the original run.

FOLDER is the directory that contains the campaigns (default "runs"). Their results
are stored in FOLDER/history.db and remain there after a campaign's directory is
deleted. Use --import to add campaigns or single runs from other directories.`,
		Example: `  # These need the directories of campaigns:
  pestle history
  pestle history campaigns
  pestle history --compare campaigns/monday campaigns/tuesday
  pestle history campaigns --import /old/campaigns`,
		Args: func(_ *cobra.Command, args []string) error {
			switch args = historyArgs(args, compare); {
			case compare && len(args) != 2:
				return errors.New("--compare requires two campaign directories")
			case !compare && len(args) > 1:
				return errors.New("pass one folder that contains campaigns, or use --compare to compare two campaigns")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			folder := "runs"
			switch args = historyArgs(args, compare); {
			case compare:
				folder = filepath.Dir(filepath.Clean(args[0]))
			case len(args) > 0:
				folder = args[0]
			}
			a, err := archive.Open(folder)
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, a.Close()) }()
			take = append(take, folder)
			if compare {
				take = append(take, args...) // the second campaign may be in another directory
			}
			for _, dir := range take {
				if err := a.Take(dir); err != nil {
					fmt.Fprintf(cmd.ErrOrStderr(), "warning: skipped: %v\n", err)
				}
			}
			if compare {
				return printChanges(cmd, a, args[0], args[1], asJSON)
			}
			lines, err := a.Lines()
			if err != nil {
				return harness(err)
			}
			if asJSON {
				return printJSON(cmd, lines)
			}
			return archive.Summary(cmd.OutOrStdout(), lines)
		},
	}
	flags := cmd.Flags()
	flags.BoolVar(&compare, "compare", false, "compare two campaigns")
	flags.StringArrayVar(&take, "import", nil, "import one campaign, or all campaigns in another `folder`; may be repeated")
	flags.BoolVar(&asJSON, "json", false, "print the result as one line of JSON")
	return cmd
}

func printChanges(cmd *cobra.Command, a *archive.Archive, first, second string, asJSON bool) error {
	changes, err := a.Compare(first, second)
	if err != nil {
		return err
	}
	if asJSON {
		return printJSON(cmd, changes)
	}
	return archive.Differences(cmd.OutOrStdout(), first, second, changes)
}

func printJSON(cmd *cobra.Command, v any) error {
	if err := json.NewEncoder(cmd.OutOrStdout()).Encode(v); err != nil {
		return harness(fmt.Errorf("print the history: %w", err))
	}
	return nil
}
