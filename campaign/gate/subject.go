package gate

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"pestle/campaign/result"
	"pestle/faults"
	"pestle/internal/form"
	"pestle/internal/gap"
	"pestle/reports"
	"pestle/reports/subject"
	"pestle/services"
	"pestle/services/report"
)

// This file checks that the campaigns tested what is to be released.

// changedSubject is the value of the policy key accept for campaigns of an earlier subject.
const changedSubject = "changed-subject"

// drift is how the files on the gate's machine differ from those that a scenario ran with.
type drift struct {
	file              string // where the scenario is now
	edited            bool   // the scenario's file differs
	replanned         bool   // it gives other plans or none, or the campaign has not recorded its plans
	unchecked         bool   // this machine cannot load the scenario
	certain, possible subject.Changes
	unknown           []string // parts that cannot be compared
}

// driftOf compares a scenario of the campaign with the present files. The gate may run where
// nothing is built or installed, so what is missing proves little, and what is installed nothing.
func (c *Campaign) driftOf(s result.Scenario, local Machine) (d drift) {
	file, hash, now := local.Present(c.Dir, s, c.Settings)
	d.file = file
	canCompare := now != nil && s.RecordsSubject()
	d.edited = differ(hash, c.origin.texts[s.Name])
	if c.origin.texts[s.Name] == "" && canCompare { // results.ndjson is missing
		d.edited = differ(now.Plans, s.Subject.Plans)
	}
	d.unchecked = now == nil && !d.edited && s.RecordsSubject()
	if d.edited { // otherwise only the machine or the build of Pestle can have changed the plans
		if canCompare {
			d.certain = now.SettingsChangedSince(*s.Subject)
		}
		d.replanned = !canCompare || now.Plans != s.Subject.Plans
	}
	if !canCompare {
		return d
	}
	now.Label = s.Subject.Label
	for _, p := range s.Subject.Parts {
		if slices.Contains(now.Unverified, p.Name) {
			d.unknown = append(d.unknown, p.Name)
		}
	}
	for _, change := range now.ChangesSince(*s.Subject) {
		ownBroker := change.Name == subject.VersionChange && now.Version == local.Environment().Pestle
		chosenRelease := change.Name == subject.VersionChange && d.edited
		switch gone := change.Digest == ""; {
		case ownBroker, change.Installed && !change.Modified(), isAbout(change, file):
		case change.Modified() && (chosenRelease || !change.Installed), gone && !d.edited && !change.Writable:
			d.certain = append(d.certain, change)
		default:
			d.possible = append(d.possible, change)
		}
	}
	return d
}

// isAbout reports whether a change is that of a scenario's or policy's file, which git's list has too.
func isAbout(c subject.Change, file string) bool {
	name := filepath.Base(file)
	if !strings.HasSuffix(c.Name, " "+name) && !strings.HasSuffix(c.Name, "/"+name) {
		return false
	}
	text, err := form.ReadBounded(file, maxPolicy)
	digest := fmt.Sprintf("%x", sha256.Sum256(text))
	return err == nil && (c.Digest == digest || c.Was == digest)
}

// withoutPolicy leaves out an edit of the policy, such as a new waiver.
func (g *evaluator) withoutPolicy(changes subject.Changes) subject.Changes {
	return slices.DeleteFunc(slices.Clone(changes), func(c subject.Change) bool { return isAbout(c, g.File) })
}

// tested returns the scenario's subject.
func (p part) tested() subject.Subject {
	if p.Subject == nil {
		return subject.Subject{System: p.Target}
	}
	s := *p.Subject
	if !slices.ContainsFunc(p.Faults, func(f result.FaultCount) bool { return f.Kind == string(faults.Upgrade) && f.Effective > 0 }) {
		s.Upgrades = nil
	}
	return s
}

func (g *evaluator) warn(c *Campaign, format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !strings.Contains(g.warnings[c], text) {
		g.warnings[c] = strings.TrimSpace(g.warnings[c] + " " + text)
	}
}

func (g *evaluator) checkSubjects() {
	if g.Subject != "" {
		g.require(g.counted, "", "subject", g.Subject, "run the campaign in a new directory, with --subject "+g.Subject, func(s subject.Subject) (string, bool) {
			return cmp.Or(s.Label, "no label"), s.Label == g.Subject
		})
	}
	for _, t := range g.Targets {
		of := filter(g.counted, func(s part) bool { return s.Target == t.Kind && s.Runs.Done > 0 })
		if t.Version != "" {
			g.require(of, t.At, t.Kind+" version", t.Version, "test that version, and leave the other campaigns out", func(s subject.Subject) (string, bool) {
				return s.Release(), s.HasRelease(t.Version) && !strings.Contains(s.Version, result.VersionSeparator)
			})
		}
		for i, s := range of {
			g.checkUnmixed(t, s, of[:i])
			g.checkDrift(t, s)
		}
		g.checkGaps(t, of)
	}
	if i := slices.IndexFunc(g.counted, func(s part) bool { return s.in.origin.otherBuild }); i >= 0 {
		g.warn(g.counted[i].in, "%s was run by another binary of Pestle than this gate.", g.counted[i].in.Dir)
	}
}

// require checks that every subject has the wanted value.
func (g *evaluator) require(of []part, at, item, wanted, next string, has func(subject.Subject) (string, bool)) {
	for _, s := range of {
		if value, ok := has(s.tested()); !ok {
			g.addResult(ruleSubject, reports.Failed, at, item, next, "%s in %s has %s, but %s is required", s.Name, s.in.Dir, value, wanted)
			return
		}
	}
	if len(of) > 0 {
		g.addResult(ruleSubject, reports.Passed, at, item, "", "every run tested %s", wanted)
	}
}

// checkUnmixed fails if the campaigns disagree on what is to be released. Different scenarios may
// choose different versions and programs, but not different contents of one file.
func (g *evaluator) checkUnmixed(t Target, s part, earlier []part) {
	if version := s.tested().Version; strings.Contains(version, result.VersionSeparator) {
		g.blockUnlessAccepted(t, changedSubject, ruleSubject, s.Name+" releases in "+s.in.Dir, s.in.afresh(), "The campaign mixes runs of "+s.Target+" "+version+".")
	}
	for _, o := range earlier {
		changes := g.withoutPolicy(s.tested().ChangesSince(o.tested()))
		recorded := s.RecordsSubject() && o.RecordsSubject()
		if !recorded || !s.sameAs(o) || s.originDiffers(o) != "" {
			changes = slices.DeleteFunc(changes, func(c subject.Change) bool {
				return !c.Modified() || c.Installed || c.Name != subject.LabelChange && filepath.Dir(s.File) != filepath.Dir(o.File)
			})
		}
		if len(changes) > 0 {
			g.addResult(ruleSubject, reports.Failed, "", s.Name+" in "+s.in.Dir, "leave out the campaign of the subject that you do not release",
				"it tested another subject than %s in %s: %s", o.Name, o.in.Dir, changes)
			return
		}
	}
}

// checkDrift reports what has changed since the campaign.
func (g *evaluator) checkDrift(t Target, s part) {
	d := s.in.drift[s.Name]
	d.certain = g.withoutPolicy(d.certain)
	g.outdated = g.outdated || d.edited
	if d.unchecked {
		g.warn(s.in, "Pestle cannot tell whether the subject has changed since, because it cannot load the scenario %s from %s here.", s.Name, s.File)
	}
	if len(d.unknown) > 0 {
		g.warn(s.in, "Pestle cannot tell whether these have changed since %s: %s.", s.in.Dir, strings.Join(d.unknown, ", "))
	}
	if len(d.possible) > 0 {
		g.warn(s.in, "Compared with %s, on this machine %s.", s.in.Dir, d.possible)
	}
	item := s.Name + " since " + s.in.Dir
	switch {
	case len(d.certain) > 0:
		g.blockUnlessAccepted(t, changedSubject, ruleSubject, item, s.in.afresh(), "The subject has changed since the campaign: "+d.certain.String()+".")
	case d.replanned:
		g.blockUnlessAccepted(t, changedSubject, ruleSubject, item, s.in.afresh(), "The scenario "+d.file+" has changed since the campaign.")
	}
}

// checkGaps reports unseen topics, each fault that a weaker one replaced, the standard faults that no
// seed has tried, and each promise without evidence.
func (g *evaluator) checkGaps(t Target, of []part) {
	var all subject.Subject
	for _, s := range of {
		all.AddGaps(s.tested().Gaps...)
	}
	for _, one := range all.Gaps {
		if one.Name == report.StandardBudget {
			one.Switch = moreSeeds(of, totalRuns(of).Done)
		}
		if one.Name == gap.TopicsUnseen {
			g.blockUnlessAccepted(t, one.Name, ruleTopics, t.Kind+" topics", one.Switch, one.Sentence())
		} else if one.Level() == gap.BlocksGate {
			g.blockUnlessAccepted(t, one.Name, ruleReplaced, t.Kind+" without "+one.Name, one.Switch, one.Sentence())
		}
		isUntried := one.Name == report.StandardBudget || slices.Contains(services.SkippedParts(), one.Name)
		if isUntried {
			g.blockUnlessAccepted(t, one.Name, ruleStandard, t.Kind+" "+one.Name, one.Switch, one.Sentence())
		}
		if one.Unproven { // any other inconclusive run counts towards max_inconclusive
			g.blockUnlessAccepted(t, one.Name, rulePromise, t.Kind+" "+one.Name, one.Switch, one.Sentence())
		}
	}
}

func (g *evaluator) blockUnlessAccepted(t Target, name, rule, item, remedy, sentence string) {
	if slices.Contains(t.Accept, name) {
		g.addResult(rule, reports.Passed, t.At, item, "", "%s The policy accepts this.", sentence)
		g.results[len(g.results)-1].Waived = true
		return
	}
	g.addResult(rule, reports.Inconclusive, t.At, item, remedy, "%s", sentence)
	g.results[len(g.results)-1].Accept = "accept: [" + name + "]"
}
