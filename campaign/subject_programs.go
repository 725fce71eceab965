package campaign

import (
	"path/filepath"
	"slices"
	"strings"

	"pestle/campaign/internal/programs"
	"pestle/internal/worlds"
	"pestle/reports/subject"
	"pestle/scenarios"
)

// This file adds the user's own programs to a subject.

// The owners of files, with which the names of their parts start. An application's files have none.
const systemOwner, clientOwner, brokerOwner, faultOwner = "system ", "client ", "broker ", subject.FaultOwner

// beyondFiles is what a user's program depends on besides the files that are hashed.
const beyondFiles = "the installed libraries, environment variables, services and files outside the project that your programs use"

// workplace is a directory in which a plan runs the user's commands.
type workplace struct {
	dir      *string // points into the plan
	owner    string
	commands [][]string
	env      map[string]string
	builds   bool
}

// workplacesOf returns the directories of a plan's programs, the main one first.
func workplacesOf(plan scenarios.Plan) (list []workplace) {
	if c := plan.Compose; c != nil {
		list = append(list, workplace{dir: &c.Dir})
	}
	if w := plan.Service().Workplace(); w != nil {
		list = append(list, workplace{dir: w.Dir, commands: w.Commands, env: w.Env, builds: w.Builds})
	}
	if p := plan.Workload.Program; p != nil {
		list = append(list, workplace{dir: &p.Dir, owner: clientOwner, commands: [][]string{p.Command}, env: p.Env})
	}
	if d := plan.Target.Description; d != nil {
		list = append(list, workplace{dir: &d.Dir, owner: systemOwner, commands: [][]string{d.Start, d.Prepare, d.Client}, env: d.Env, builds: d.Prepare != nil})
	}
	return list
}

// addPrograms adds the files that the user's commands name, and returns a scan of each directory.
func addPrograms(s *subject.Subject, plan scenarios.Plan) (scans []*programs.Scan) {
	for _, w := range workplacesOf(plan) {
		scan := programs.NewScan(s, *w.dir, w.owner, plan.Target.Auth.Files())
		scan.Builds = w.builds
		scans = append(scans, scan)
		if plan.Compose == nil { // a project's commands run in its containers
			scan.AddCommands(w.env, w.commands...)
			s.AddUnverified(beyondFiles)
		}
	}
	return scans
}

// observePrograms begins to add to a run's subject the files that its programs use. finish returns the
// paths of their settings files.
func observePrograms(s *subject.Subject, plan scenarios.Plan, o Options, shared []string) (finish func() []string) {
	places := workplacesOf(plan)
	if len(places) == 0 {
		return func() []string { return nil }
	}
	runDir, _ := filepath.Abs(o.Dir) // the run reports a missing working directory
	s.Dir, _ = filepath.Rel(runDir, *places[0].dir)
	var finishers []func()
	scans := addPrograms(s, plan)
	for i, scan := range scans {
		switch {
		case plan.Compose != nil && (i > 0 || len(shared) == 0):
		case plan.Compose != nil || worlds.Has(o.World, worlds.Emulated): // the programs open copies of the files
			for _, dir := range shared {
				scan.Include(dir)
			}
			scan.AddListed(runDir)
		default:
			finishers = append(finishers, scan.Observe(runDir))
		}
	}
	return func() []string {
		for _, finish := range finishers {
			finish()
		}
		return settingsFilesOf(plan, scans, runDir)
	}
}

// SettingsFiles returns the paths of the settings files that a plan's programs may open on this machine,
// apart from those in a run's directory.
func SettingsFiles(plan scenarios.Plan, runDir string) []string {
	return settingsFilesOf(plan, addPrograms(new(subject.Subject), plan), runDir)
}

func settingsFilesOf(plan scenarios.Plan, scans []*programs.Scan, runDir string) (paths []string) {
	if plan.Target.Image != "" && plan.Compose != nil { // Pestle has written that project
		scans = scans[1:]
	}
	for _, scan := range scans {
		paths = append(paths, scan.SettingsFiles(runDir)...)
	}
	return paths
}

// RefreshSubject adds to now, which SubjectOf has returned for the plan, the present state of the
// files that earlier runs have used. It returns the names of those that it cannot compare, and takes
// them to be unchanged.
func RefreshSubject(now *subject.Subject, plan scenarios.Plan, earlier subject.Subject) (unknown []string) {
	for _, scan := range addPrograms(now, plan) {
		scan.Refresh(earlier.Parts)
	}
	for _, owner := range []string{brokerOwner, faultOwner} {
		programs.NewScan(now, "", owner, nil).Refresh(earlier.Parts)
	}
	for _, p := range earlier.Parts {
		found := slices.ContainsFunc(now.Parts, func(q subject.Part) bool { return q.Name == p.Name })
		if plan.Target.Image != "" && strings.HasPrefix(p.Name, servicePart) { // release 0.9.0 recorded the services that it wrote
			now.AddParts(p)
		}
		if !found && (p.Observed || programs.IsGroup(p)) {
			unknown = append(unknown, p.Name)
			now.AddParts(p)
		}
	}
	return unknown
}
