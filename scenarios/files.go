//det:ring0

package scenarios

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/hazards"
	"pestle/internal/filepoint"
	"pestle/internal/form"
	"pestle/internal/worlds"
	"pestle/systems/target"
)

// This file handles "faults: files" and the key files.

// Files replaces a plan's faults and phases with one trial of a sweep of the broker's file operations.
type Files struct {
	Only string   `json:"only,omitempty"` // The name of the trial. With a pattern or "", the run has no fault and learns the points.
	Skip []string `json:"skip,omitempty"` // Patterns for the trials that a campaign leaves out.
}

const (
	filesKey, filesOnlyKey, filesSkipKey = "files", "files.only", "files.skip"

	// filesDefaults replaces some defaults. A trial waits for these times only if it fails.
	filesDefaults = `
workload: {send: {timeout: 2s, tries: 1}}
phases: {recovery: 10s, drain: 15s}
`
)

func filesKeys() []form.Key {
	const longestPatterns = 4000
	return []form.Key{
		{Path: filesKey, Shape: form.Map, About: "Options of faults: files, which tries a fault at every file operation of one broker. The workload is a fixed script, so of workload only topic, payload, consume, send.timeout and msg_timeout apply. The default of phases.recovery is then 10s, and that of phases.drain 15s."},
		{Path: filesOnlyKey, Shape: form.Text, Hi: longestPatterns, About: "The name of one trial, as FAULT OPERATION PATH STEP COUNT. For a campaign it may be a pattern: the first words of such a name, with * for any characters and | between alternatives."},
		{Path: filesSkipKey, Shape: form.Text, Hi: longestPatterns, About: "Patterns for the trials that a campaign leaves out, separated by commas, or none. The verdict names them."},
	}
}

// SweepsFiles reports whether the scenario has "faults: files".
func (s Scenario) SweepsFiles() bool { return s.mode == fileFaults }

func (s Scenario) files() *Files {
	f := &Files{Only: strings.TrimSpace(s.file.Text(filesOnlyKey))}
	for pattern := range strings.SplitSeq(s.file.Text(filesSkipKey), ",") {
		pattern = strings.TrimSpace(pattern)
		if pattern != "" && pattern != "none" {
			f.Skip = append(f.Skip, pattern)
		}
	}
	f.Skip = append(f.Skip, without(s.avoided.trials, f.Skip...)...)
	return f
}

// checkFiles rejects what a sweep cannot run, and its options without a sweep.
func (s Scenario) checkFiles() error {
	switch {
	case !s.SweepsFiles() && s.hasKey(filesKey):
		return s.contradiction(filesKey, "applies only with faults: files")
	case !s.SweepsFiles():
		return nil
	}
	largest := s.withNodes(slices.Max(s.nodes)).Target
	if why := whyNoSweep(largest, s.most); why != "" {
		return s.contradiction("faults", "is files, which %s", why)
	}
	if key, err := s.files().check(); err != nil {
		return s.contradiction(key, "is not valid: %v", err)
	}
	return nil
}

func whyNoSweep(t Target, w Workload) string {
	switch {
	case w.demands().HasService || t.Absent():
		return "tests a broker; for an application, use faults: standard"
	case t.Existing() || t.InProject():
		return "needs a broker that Pestle starts as a process of this machine"
	case t.Size() != 1:
		return "tests one node, because replicas would hide what it loses; set target.nodes to 1, or use after.point in a cluster"
	case w.Client == target.ByCommand:
		return "uses the system's own client; remove workload.client"
	}
	return ""
}

// check returns the first key whose pattern cannot match a trial.
func (f *Files) check() (key string, err error) {
	if err := filepoint.CheckPattern(f.Only); err != nil && f.Only != "" {
		return filesOnlyKey, err
	}
	for _, pattern := range f.Skip {
		if err := filepoint.CheckPattern(pattern); err != nil {
			return filesSkipKey, err
		}
	}
	return "", nil
}

// addFiles turns a plan into a trial, if the scenario is a sweep.
func (s Scenario) addFiles(p *Plan) {
	if !s.SweepsFiles() {
		return
	}
	p.Files = s.files()
	p.Faults = nil
	p.Phases.Quiet = nil
	p.Phases.WarmUpAcks = 0
	p.Workload.Producers = p.Workload.Producers[:1]
	p.Workload.Consumers = s.most.Consumers[:1] // the same for all seeds, because paths may have the channel's name
	p.Properties = []string{checker.NoDataCorruption, checker.NoPhantomMessages, checker.NoDataLoss, checker.Drain, checker.ComesBack}
	p.Claims = nil
	if unchecked := without(slices.Concat(s.file.List("properties", nil), s.claims), p.Properties...); len(unchecked) > 0 {
		p.Omissions = append(slices.Clone(p.Omissions), Omission{
			Name: "other-properties", Reason: "A sweep does not check " + strings.Join(unchecked, ", ") + ".", Switch: "list the faults in place of faults: files",
		})
	}
	if len(p.Files.Skip) > 0 {
		p.Omissions = append(slices.Clone(p.Omissions), Omission{
			Name: "files-skip", Reason: "The key files.skip leaves out some trials.", Switch: "run without the key files.skip",
		})
	}
	if cannotSync(p.Target) {
		p.Files.Skip = append(p.Files.Skip, string(filepoint.LostSync))
		p.Omissions = append(slices.Clone(p.Omissions), Omission{
			Name: string(filepoint.LostSync), Reason: "No power loss follows a failed sync, because the broker does not promise to survive one with these settings.",
			Switch: "use settings with which the broker syncs before it acknowledges",
		})
	}
}

// SweepsPowerLosses reports whether a sweep with the plan's target has trials with a power loss.
func (p Plan) SweepsPowerLosses() bool { return whyNoSweptPowerLoss(p.Target) == "" }

// cannotSync reports whether the target's release or settings acknowledge a message before it is synced.
func cannotSync(t Target) bool {
	_, tooOld := t.CannotSync()
	return tooOld || len(t.LossySettings(target.Blackout)) > 0
}

// whyNoSweptPowerLoss returns a sentence if a sweep of the target has no power loss, and "" otherwise.
func whyNoSweptPowerLoss(t Target) string {
	switch {
	case t.Description != nil && !t.Description.Promises.SurvivesPowerLoss:
		return "A sweep cuts the power only if the system file has promises.survives_power_loss."
	case cannotSync(t):
		return "The broker does not promise to survive a power loss with these settings."
	}
	return cmp.Or(t.WhyFragile(hazards.FragileKill), t.WhyFragile(hazards.FragileBlackout))
}

func (p Plan) validateFiles() error {
	if p.Files == nil {
		return nil
	}
	if why := whyNoSweep(p.Target, p.Workload); why != "" {
		return errors.New("files: a sweep " + why)
	}
	if len(p.Faults) > 0 {
		return errors.New("files: the plan must have no other faults")
	}
	if key, err := p.Files.check(); err != nil {
		return fmt.Errorf("%s: %w", key, err)
	}
	return nil
}

func filesRunIn(world string) error {
	if !worlds.Has(world, worlds.FilePoints) {
		return fmt.Errorf("--world %s cannot trace a broker's file operations; use --world process", world)
	}
	return nil
}

// writeFiles writes the timetable of a trial.
func (p Plan) writeFiles(b *strings.Builder) {
	producer := p.Workload.Producers[0]
	fmt.Fprintf(b, "messages  %d..%d bytes, one at a time\n", producer.MinSize, producer.MaxSize)
	b.WriteString("\nthe steps after each start of the broker, which skips those that it does not support:\n")
	for _, life := range filepoint.Script() {
		b.WriteString(" ")
		for _, step := range life {
			b.WriteString(" " + step.Name())
		}
		b.WriteString("\n")
	}
	if trial, err := filepoint.ParseTrial(p.Files.Only); err == nil {
		fmt.Fprintf(b, "the fault: %s (%s)\n", trial.Describe(), trial)
	} else {
		b.WriteString("no fault at a file operation; pestle campaign tries one at each\n")
	}
	b.WriteString("then a kill, a restart, new messages, a second restart, and the drain\n")
}
