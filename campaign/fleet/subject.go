package fleet

import (
	"context"
	"fmt"
	"slices"

	"pestle/campaign"
	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/compose"
	"pestle/internal/worlds"
	"pestle/reports/subject"
	"pestle/scenarios"
)

// This file keeps the results of different subjects out of one campaign.

// samplePlans returns the plans of the same seeds whatever the campaign's are, so that all shards get
// the same subject. It returns nil if the scenario is invalid.
func (s Source) samplePlans(settings []string) (plans []scenarios.Plan) {
	scenario, err := s.parse(settings)
	if err != nil {
		return nil
	}
	for seed := range uint64(sampledPlans) {
		if plan, err := scenarios.Expand(scenario, seed+1); err == nil {
			plans = append(plans, plan)
		}
	}
	return plans
}

// subject returns what the scenario would test now, or nil if it is invalid. It includes the files of
// an earlier subject, which may be nil, and names those that it cannot compare in Unverified.
func (s Source) subject(settings []string, label string, earlier *subject.Subject) *subject.Subject {
	plans := s.samplePlans(settings)
	if plans == nil {
		return nil
	}
	now := campaign.SubjectOf(plans[0], s.World, plans[1:]...)
	now.Label = label
	now.Plans = campaign.PlansDigest(plans)
	scenario, _ := s.parse(settings) // it has plans, so it is valid
	now.AddGaps(scenario.Gaps()...)
	if level := scenario.Target.Level; level != 0 { // a plan also has a level that its seed has drawn for a fault
		now.AddSettings(fmt.Sprint("level=", level))
	}
	if earlier != nil && !worlds.IsSimulated(s.World) {
		now.AddUnverified(campaign.RefreshSubject(&now, plans[0], *earlier)...)
	}
	return &now
}

// releaseFlag returns campaign.ReleaseFlag of the scenario.
func (s Source) releaseFlag(settings []string) string {
	scenario, _ := s.parse(settings) // the zero scenario has no release
	return campaign.ReleaseFlag(scenario.Target)
}

// checkUsedFiles returns ErrInUse if a file that the campaign's earlier runs used has changed since.
func (f *fleet) checkUsedFiles() error {
	for i, source := range f.Scenarios {
		known := f.asked[i].Subject
		if known == nil || worlds.IsSimulated(source.World) {
			continue
		}
		now := source.subject(f.Settings, f.Subject, known)
		if now == nil {
			continue
		}
		if changes := now.ChangesSince(*known); len(changes) > 0 {
			return fmt.Errorf("the results in %s cannot be reused, because the subject of %s is not the same: %s; a file of the project counts if any program opened it during a run; %w", f.Dir, source.Name, changes, stored.ErrInUse)
		}
	}
	return nil
}

// confirmSubject returns an error if the subject changed before a run had ended. It lists in the
// record the changed parts that the run itself may have written. Those are the files that git does
// not track, unless they have lasted through an earlier run.
func (f *fleet) confirmSubject(scenario int, r *result.Record) error {
	source, known := f.Scenarios[scenario], f.asked[scenario].Subject
	if known == nil || worlds.IsSimulated(source.World) {
		return nil
	}
	hasRun := slices.ContainsFunc(f.Records, func(o result.Record) bool { return o.Scenario == source.Name && o.Final() })
	lasted := func(name string) bool {
		return hasRun && slices.ContainsFunc(known.Parts, func(p subject.Part) bool { return p.Name == name })
	}
	r.Rewritten = slices.DeleteFunc(r.Rewritten, lasted)
	tested := *known
	r.AddTo(&tested)
	now := source.subject(f.Settings, f.Subject, &tested)
	if now == nil {
		return fmt.Errorf("a file that the scenario %s names became invalid during the campaign; restore it and resume", source.Name)
	}
	r.AddTo(now)
	var changes subject.Changes
	for _, c := range now.ChangesSince(tested) {
		if c.Was == "" || c.Writable && !lasted(c.Name) {
			r.Rewritten = append(r.Rewritten, c.Name)
		} else {
			changes = append(changes, c)
		}
	}
	if len(changes) > 0 {
		return fmt.Errorf("the subject of %s changed during the campaign, so seed %d counts only if it failed: %s; undo the change and resume, or start again with another --out; a file that runs write belongs in {data}", source.Name, r.Seed, changes)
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
// their ids. It fills in the release of each scenario that has an image, and leaves the errors of a
// scenario to the preflight.
func pullImages(ctx context.Context, o *Options) error {
	o.Scenarios = slices.Clone(o.Scenarios)
	status, stop := repeatStatus(o.Status, repeatStatusEvery)
	defer stop()
	for i, s := range o.Scenarios {
		if !worlds.Has(s.World, worlds.Images) || o.Merged {
			continue
		}
		scenario, err := s.parse(o.Settings)
		if err != nil {
			continue
		}
		plan, _ := scenarios.Expand(scenario, o.From) // the zero plan has no images
		if err := compose.PullImages(ctx, plan, status); err != nil {
			return err
		}
		if s.Release == "" {
			o.Scenarios[i].Release, _ = compose.ImageRelease(ctx, plan.Target, status) // each run meets the same error
		}
	}
	return nil
}

// shareImage imports Pestle's image once, if the campaign has runs in containers. The runs of the returned
// context use it, as do those of the workers.
func (f *fleet) shareImage(ctx context.Context) (_ context.Context, remove func() error) {
	inContainers := func(s Source) bool { return worlds.Has(s.World, worlds.Images) }
	if f.Merged || !slices.ContainsFunc(f.Scenarios, inContainers) {
		return ctx, func() error { return nil }
	}
	f.setup.Image, remove = compose.ShareImage(ctx)
	return compose.WithImage(ctx, f.setup.Image), remove
}
