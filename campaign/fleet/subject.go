package fleet

import (
	"context"
	"fmt"
	"os"
	"slices"

	"pestle/campaign"
	"pestle/campaign/result"
	"pestle/compose"
	"pestle/internal/worlds"
	"pestle/reports/subject"
	"pestle/scenarios"
)

// This file keeps the results of different subjects out of one campaign.

// subject returns what the scenario would test now, or nil if it is invalid. It samples the same
// seeds whatever the campaign's are, so that all shards get the same subject.
func (s Source) subject(settings []string, label string) *subject.Subject {
	scenario, err := scenarios.ParseWithSystem(s.File, []byte(s.Text), settings, s.System)
	if err != nil {
		return nil
	}
	var plans []scenarios.Plan
	for seed := range uint64(sampledPlans) {
		if plan, err := scenarios.Expand(scenario.In(s.World), seed+1); err == nil {
			plans = append(plans, plan)
		}
	}
	if plans == nil {
		return nil
	}
	now := campaign.SubjectOf(plans[0], s.World, plans[1:]...)
	now.Label = label
	return &now
}

// Present reads the file of a campaign's scenario again. It returns the file's hash, as in
// Identity, and what it would test now. Both are empty if this machine has no such scenario.
func Present(s result.Scenario, settings []string) (hash string, now *subject.Subject) {
	if info, err := os.Stat(s.File); err == nil && !info.Mode().IsRegular() {
		return "", nil // a pipe cannot be read twice
	}
	file, text, err := scenarios.Read(s.File)
	if err != nil {
		return "", nil
	}
	parsed, _ := scenarios.Parse(file, text, settings) // a file that has become invalid has another hash
	source := Source{File: file, Text: string(text), World: s.World, System: parsed.Target.Description}
	if parsed.Name != s.Name {
		return source.hash(), nil
	}
	return source.hash(), source.subject(settings, "")
}

// Machine returns an identifier of this host that does not show its name.
func Machine() string {
	name, _ := os.Hostname() // hosts without a name count as one
	return hashOf([]byte(name))[:8]
}

// With returns the identity with what the records add to its subjects.
func (a Identity) With(records []result.Record) Identity {
	a.Scenarios = slices.Clone(a.Scenarios)
	for i, s := range a.Scenarios {
		if s.Subject == nil {
			continue
		}
		known := *s.Subject
		for j := range records {
			if records[j].Scenario == s.Name {
				records[j].AddTo(&known)
			}
		}
		a.Scenarios[i].Subject = &known
	}
	return a
}

// subjectDiffers describes how the subjects differ from those of an identity with the same
// scenarios, or returns "".
func (a Identity) subjectDiffers(old Identity) string {
	for i, s := range a.Scenarios {
		now, was := s.Subject, old.Scenarios[i].Subject
		if now == nil || was == nil {
			continue
		}
		if changes := now.ChangesSince(*was); len(changes) > 0 {
			return fmt.Sprintf("the subject of %s is not the same: %s", s.Name, changes)
		}
		if ours, theirs := replacedInPlans(now), replacedInPlans(was); !slices.Equal(ours, theirs) {
			return fmt.Sprintf("the faults of %s that were replaced by weaker ones changed from %q to %q", s.Name, theirs, ours)
		}
	}
	return ""
}

// replacedInPlans names the replaced faults that are known before a run.
func replacedInPlans(s *subject.Subject) []string {
	return slices.DeleteFunc(s.Replaced(), func(name string) bool { return name == subject.StepFaults })
}

// confirmSubject returns an error if the subject changed before a run had ended. It lists in the
// record the changed parts that the run itself may have written.
func (f *fleet) confirmSubject(scenario int, r *result.Record) error {
	source, known := f.Scenarios[scenario], f.asked[scenario].Subject
	if known == nil || worlds.IsSimulated(source.World) {
		return nil
	}
	now := source.subject(f.Settings, f.Subject)
	if now == nil {
		return fmt.Errorf("a file that the scenario %s names became invalid during the campaign; restore it and resume", source.Name)
	}
	r.AddTo(now)
	var changes subject.Changes
	for _, c := range now.ChangesSince(*known) {
		if c.Writable || c.Was == "" {
			r.Rewritten = append(r.Rewritten, c.Name)
		} else {
			changes = append(changes, c)
		}
	}
	if len(changes) > 0 {
		return fmt.Errorf("the subject of %s changed during the campaign, so seed %d is not counted: %s; undo the change and resume, or start again with another --out", source.Name, r.Seed, changes)
	}
	r.AddTo(known)
	return nil
}

// subjectNotes returns a note on each replaced fault.
func (f *fleet) subjectNotes() (notes []string) {
	for _, s := range f.asked {
		if s.Subject == nil {
			continue
		}
		for _, g := range s.Subject.Gaps {
			if g.Replaced {
				notes = append(notes, fmt.Sprintf("in %s, a fault is replaced. %s", s.Name, g))
			}
		}
	}
	return notes
}

// pullImages gets the missing images before the subjects are recorded, which would otherwise lack
// their ids. It leaves the errors of a scenario to the preflight.
func pullImages(ctx context.Context, o Options) error {
	for _, s := range o.Scenarios {
		if !worlds.Has(s.World, worlds.Images) || o.Merged {
			continue
		}
		scenario, err := scenarios.ParseWithSystem(s.File, []byte(s.Text), o.Settings, s.System)
		if err != nil {
			continue
		}
		plan, _ := scenarios.Expand(scenario.In(s.World), o.From) // the zero plan has no images
		if err := compose.PullImages(ctx, plan, nil); err != nil {
			return err
		}
	}
	return nil
}
