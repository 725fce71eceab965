package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pestle/campaign/fleet"
	"pestle/campaign/result"
	"pestle/internal/format"
	"pestle/scenarios"
)

func mergeCommand() *cobra.Command {
	var f campaignFlags
	cmd := &cobra.Command{
		Use:   "merge CAMPAIGN… --out DIR",
		Short: "Combine the shards of a campaign into one campaign",
		Long: `Merge combines the shards of a campaign (see pestle campaign --shard) and reports
the same findings as a single machine would have. All shards must have been run
by the same build with the same scenarios, settings and subject.

Merge exits with an error if a shard is missing, listed twice, still running or
killed. If a shard stopped before its last seed, the result cannot be a pass:
resume the shard, then run the same merge command again. Merge ignores history.db
among its arguments.

The exit codes are the same as for pestle campaign.`,
		Example: `  pestle campaign first-light --seeds 2 --shard 1/2 --out shards/1   # on one machine
  pestle campaign first-light --seeds 2 --shard 2/2 --out shards/2   # on another
  pestle merge shards/* --out campaigns/first`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			dirs, err := campaignDirs(args)
			if err != nil {
				return err
			}
			parts, err := readParts(dirs, f.out)
			if err != nil {
				return err
			}
			c, err := f.merge(cmd, parts)
			if err != nil {
				return err
			}
			return printCampaign(cmd, f, c)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.out, "out", "", "`directory` for the merged campaign: new, empty, or an earlier merge of the same shards")
	flags.BoolVar(&f.verbose, "verbose", false, verboseCampaignUsage)
	flags.BoolVar(&f.json, "json", false, "print campaign.json as the last line on standard output")
	if err := cmd.MarkFlagRequired("out"); err != nil {
		panic(err) // fails only if the flag is not defined
	}
	return cmd
}

// readParts reads the campaigns to merge. When a merge is repeated, the user's glob may
// also match the output directory. That directory is skipped if the others form a complete
// set of shards.
func readParts(dirs []string, out string) (*fleet.Parts, error) {
	others := slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool { return isSameFile(dir, out) })
	if len(others) < len(dirs) {
		if parts, err := fleet.ReadParts(others); err == nil && parts.List[0].Shard != nil {
			return parts, nil
		}
	}
	return fleet.ReadParts(dirs)
}

// merge combines several campaigns into one and writes it to the output directory.
func (f campaignFlags) merge(cmd *cobra.Command, parts *fleet.Parts) (result.Campaign, error) {
	if err := parts.CopyTo(f.out); err != nil {
		return result.Campaign{}, err
	}
	warnIncomplete(newDisplay(cmd.ErrOrStderr()), parts)
	first := parts.List[0]
	f.parts, f.from, f.seeds, f.set = parts, parts.Range.From, parts.Range.Seeds, first.Settings
	f.subject = subjectLabel(parts.Label())
	var sources []fleet.Source
	var files []string
	for _, s := range first.Scenarios {
		// The scenario text is needed only to rerun a failing seed whose run directory was
		// not kept. The merge still works if the file is missing or has changed.
		_, text, _ := scenarios.Read(s.File)
		parsed, _ := scenarios.Parse(s.File, text, first.Settings)
		sources = append(sources, fleet.Source{Name: s.Name, File: s.File, Text: string(text), World: s.World, Loaded: parsed.Loaded()})
		files = append(files, s.File)
		if strings.Contains(first.Command, " --world "+s.World) {
			f.world = s.World
		}
	}
	return f.execute(cmd, files, sources)
}

// warnIncomplete warns about each merged campaign that did not run all its seeds. It also
// warns if the campaigns do not record the full seed range, since a missing shard could
// then go unnoticed.
func warnIncomplete(show *display, parts *fleet.Parts) {
	for _, p := range parts.List {
		if p.Runs.Done < p.Planned() {
			show.Line("%s is incomplete, with %d of %s; resume it with: %s", format.Printable(p.Dir), p.Runs.Done, format.Counted(p.Planned(), "run"), format.Printable(p.Command))
		}
	}
	if !slices.ContainsFunc(parts.List, func(p fleet.Part) bool { return p.Shard != nil }) {
		show.Line("warning: these campaigns do not record the full range of seeds, so a missing first or last shard cannot be detected; they cover %s", parts.Range)
	}
}
