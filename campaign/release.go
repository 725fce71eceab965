package campaign

import (
	"cmp"
	"path/filepath"
	"slices"

	"pestle/faults"
	"pestle/internal/format"
	"pestle/reports"
	"pestle/reports/subject"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/target"
)

// This file makes a run repeat on the release of the broker that it tested.

// upgradeRelease names the part of a subject that is the release to which its brokers are upgraded.
const upgradeRelease = "the release after an upgrade"

// choosesRelease reports whether the target gets whichever release is the newest installed one.
func choosesRelease(t scenarios.Target) bool {
	kind, err := t.Describe()
	started := len(t.Running) == 0 && t.Program == "" && t.Image == ""
	return err == nil && kind.Versions && started && t.Version == ""
}

// ReleaseFlag returns what makes a `pestle run` command use the same installed release of the broker
// on another machine as on this one. It starts with a space, or is "" if nothing is needed.
func ReleaseFlag(t scenarios.Target) string {
	dir, installed := systems.Installed(t.Kind, "")
	if !installed || !choosesRelease(t) {
		return ""
	}
	return " --set " + format.Quoted("target.version="+filepath.Base(dir))
}

// commandOnRelease adds ReleaseFlag to a command, if that is `pestle run`.
func commandOnRelease(command string, t scenarios.Target) string {
	if ScenarioIn(command) == "" {
		return command
	}
	return command + ReleaseFlag(t)
}

// OnRecordedRelease returns the stored plan of a run, with the releases that the run used wherever
// this machine would choose others.
func OnRecordedRelease(plan scenarios.Plan, recorded reports.VerdictFile) scenarios.Plan {
	var tested subject.Subject
	if recorded.Subject != nil {
		tested = *recorded.Subject
	}
	version := cmp.Or(tested.Version, recorded.Environment.Target)
	isRelease := version != "" && target.ValidVersion(version) && version[0] >= '0' && version[0] <= '9'
	if isRelease && plan.Compose == nil && choosesRelease(plan.Target) && !usesRelease(plan, version, tested) {
		plan.Target.Version = version
	}
	i := slices.IndexFunc(tested.Parts, func(p subject.Part) bool { return p.Name == upgradeRelease })
	newest, _ := systems.Installed(plan.Target.Kind, "")
	if i < 0 || tested.Parts[i].Digest == filepath.Base(newest) || !target.ValidVersion(tested.Parts[i].Digest) {
		return plan
	}
	plan.Faults = slices.Clone(plan.Faults)
	for j := range plan.Faults {
		if f := &plan.Faults[j]; f.Kind == faults.Upgrade {
			f.Version = cmp.Or(f.Version, tested.Parts[i].Digest)
		}
	}
	return plan
}

// usesRelease reports whether a plan without a version gets this one here.
func usesRelease(plan scenarios.Plan, version string, tested subject.Subject) bool {
	if dir, installed := systems.Installed(plan.Target.Kind, ""); installed {
		return filepath.Base(dir) == version
	}
	var now subject.Subject // a broker on PATH has no version until it runs
	addBrokers(&now, plan.Target)
	same := func(p subject.Part) bool { return p.Installed && slices.Contains(tested.Parts, p) }
	return slices.ContainsFunc(now.Parts, same) || len(now.Parts) > 0 && len(tested.Parts) == 0
}
