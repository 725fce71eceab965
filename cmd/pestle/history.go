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
		Short: "Tell what became of the findings of earlier campaigns",
		Long: `History lists the findings of each scenario as new, ongoing, rare (not met in the
newest campaign, and too few runs were clean since) or resolved. For the last two it
estimates the chance that the bug is still present. A run is clean if it was conclusive
and the finding's property held. Replays and shrunk runs are listed with the settings
of their original.

FOLDER is where the campaigns lie, runs unless said otherwise. Their runs are kept
in its history.db, also when a campaign's directory is removed later. Campaigns and
single runs that lie elsewhere come in with --import.`,
		Example: `  pestle history
  pestle history campaigns
  pestle history --compare campaigns/monday campaigns/tuesday
  pestle history campaigns --import /old/campaigns`,
		Args: func(_ *cobra.Command, args []string) error {
			switch args = historyArgs(args, compare); {
			case compare && len(args) != 2:
				return errors.New("--compare wants the directories of two campaigns")
			case !compare && len(args) > 1:
				return errors.New("name one folder with campaigns; two campaigns are held against each other with --compare")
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
					fmt.Fprintf(cmd.ErrOrStderr(), "left out: %v\n", err)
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
	flags.BoolVar(&compare, "compare", false, "hold two campaigns against each other")
	flags.StringArrayVar(&take, "import", nil, "take in the campaigns of another `folder`, or one campaign; may be repeated")
	flags.BoolVar(&asJSON, "json", false, "print it as one JSON value on one line")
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
