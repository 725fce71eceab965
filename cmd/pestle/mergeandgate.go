package main

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"pestle/campaign"
	"pestle/campaign/fleet"
	"pestle/campaign/gate"
	"pestle/campaign/result"
	"pestle/cmd/internal/kubernetes"
	"pestle/internal/format"
)

// mergeAndGateName is the hidden subcommand run by the second Job in the manifest of
// `pestle campaign --kubernetes`.
const mergeAndGateName = "merge-and-gate"

// controlSeeds is the maximum number of seeds that a control runs to produce its
// violation.
const controlSeeds = 50

// mergeAndGateCommand returns the command that merges a campaign's shards and then runs the
// release gate. Both steps share one process because the container image has no shell, and
// the gate must run even if the merged campaign has failures.
func mergeAndGateCommand() *cobra.Command {
	var (
		f        campaignFlags
		controls []string
	)
	cmd := &cobra.Command{
		Use:    mergeAndGateName + " SCENARIO… --seeds N --shards N --out DIR",
		Short:  "Wait for the shards of a campaign, merge them and run the gate (run by a Job that pestle campaign --kubernetes generates)",
		Hidden: true,
		Args:   cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			err := f.mergeAndGate(cmd, args, controls)
			if cmd.Context().Err() != nil {
				return &exitError{Code: exitInterrupted, Err: errInterrupted}
			}
			return err
		},
	}
	flags := cmd.Flags()
	f.defineRuns(flags)
	flags.IntVar(&f.kubernetes.shards, "shards", 0, "number of shards")
	flags.DurationVar(&f.kubernetes.wait, "wait", defaultWait, "give up when no shard has made progress for this long")
	flags.StringVar(&f.kubernetes.policy, "policy", "", "the gate's policy `file`")
	flags.StringArrayVar(&controls, "control", nil, "`scenario` of a control (an unsafe configuration that is expected to fail); repeat it for each control, in the policy's order")
	flags.StringVar(&f.out, "out", "", "the `directory` that holds shards/0, shards/1, …")
	return cmd
}

func (f campaignFlags) mergeAndGate(cmd *cobra.Command, args, controls []string) error {
	if err := f.check(); err != nil {
		return err
	}
	if err := f.kubernetes.checkShards("shards", f.seeds); err != nil {
		return err
	}
	sources, err := f.sources(cmd.ErrOrStderr(), args)
	if err != nil {
		return err
	}
	var policy gate.Policy
	if f.kubernetes.policy != "" {
		if policy, err = gate.Load(f.kubernetes.policy); err != nil {
			return err
		}
	}
	dirs, err := f.runControls(cmd, policy.Controls, controls, sources)
	if err != nil {
		return err
	}
	parts, err := f.awaitShards(cmd, sources)
	if err != nil {
		return err
	}
	merged := campaignFlags{out: filepath.Join(f.out, "merged")}
	c, err := merged.merge(cmd, parts)
	if err != nil {
		return err
	}
	verdict := printCampaign(cmd, merged, c)
	if f.kubernetes.policy == "" || cmd.Context().Err() != nil {
		return verdict
	}
	fmt.Fprintln(cmd.OutOrStdout())
	campaigns, err := readCampaigns(append(dirs, merged.out))
	if err != nil {
		return err
	}
	return decide(cmd, policy, campaigns, filepath.Join(f.out, "gate"), false)
}

// controlFlags returns the campaign flags for running a control, a scenario that the gate
// policy requires to fail.
func controlFlags(k gate.Control) campaignFlags {
	return campaignFlags{from: 1, seeds: controlSeeds, untilFinding: true, parallel: 1, world: campaign.WorldSim, set: k.Settings(), control: true}
}

// runControls runs the policy's controls and returns their result directories. It skips
// controls that the campaign itself already runs.
func (f campaignFlags) runControls(cmd *cobra.Command, controls []gate.Control, files []string, sources []fleet.Source) ([]string, error) {
	if len(files) != len(controls) {
		return nil, fmt.Errorf("the policy has %s, but --control was given %s", format.Counted(int64(len(controls)), "control"), format.Counted(int64(len(files)), "time"))
	}
	var dirs []string
	for i, k := range controls {
		control := controlFlags(k)
		if slices.Equal(control.set, f.set) && slices.ContainsFunc(sources, func(s fleet.Source) bool { return s.Name == k.Scenario }) {
			continue
		}
		control.out = filepath.Join(f.out, fmt.Sprintf("control-%d", i+1))
		found, err := control.sources(io.Discard, files[i:i+1])
		if err != nil {
			return nil, err
		}
		newDisplay(cmd.ErrOrStderr()).Line("running a control (an unsafe configuration), which is expected to violate %s", k.Property)
		if _, err := control.execute(cmd, files[i:i+1], found); err != nil {
			return nil, err
		}
		dirs = append(dirs, control.out)
	}
	return dirs, nil
}

// awaitShards waits until every shard has finished. It rejects results that a different
// campaign left in the same directory.
func (f campaignFlags) awaitShards(cmd *cobra.Command, sources []fleet.Source) (*fleet.Parts, error) {
	count := uint64(f.kubernetes.shards)
	var expected []fleet.Expected
	for index := range count {
		expected = append(expected, fleet.Expected{
			Dir:   kubernetes.ShardDir(f.out, strconv.FormatUint(index, 10)),
			Shard: result.Shard{Index: shardNumber(index, count), Count: count, From: f.from, Seeds: f.seeds},
		})
	}
	show := newDisplay(cmd.ErrOrStderr())
	parts, err := fleet.Await(cmd.Context(), expected, f.kubernetes.wait, func(pending int) {
		show.Line("waiting for %d of %s", pending, format.Counted(int64(count), "shard"))
	})
	if errors.Is(err, fleet.ErrStalled) {
		return nil, &exitError{Code: exitInconclusive, Err: fmt.Errorf("%w; check the pods of the shards' Job and their logs", err)}
	}
	if err != nil {
		return nil, err
	}
	worker, err := workerCommand()
	if err != nil {
		return nil, err
	}
	why, err := parts.Differs(fleet.Options{Scenarios: sources, Settings: f.set, Subject: string(f.subject), Worker: worker})
	if err == nil && why != "" {
		err = fmt.Errorf("%s contains a different campaign: %s; generate the manifest again with a different --name or --out", f.out, why)
	}
	return parts, err
}
