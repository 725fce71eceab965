package campaign

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"pestle/campaign/internal/programs"
	"pestle/compose"
	"pestle/faults"
	"pestle/internal/worlds"
	"pestle/reports"
	"pestle/reports/subject"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/catalog"
)

// SubjectOf returns what a plan would test on this machine now. It starts nothing. A program that
// is missing is left out, because the run reports it. The plans of other seeds, if any, add the
// settings and faults that they draw.
//
// It is called before each run, before a campaign's first run and after each of its runs, and
// by the gate, which may be on a machine that cannot run the plan.
func SubjectOf(plan scenarios.Plan, world string, otherSeeds ...scenarios.Plan) subject.Subject {
	s := subject.Subject{System: plan.Target.Kind}
	var planned []faults.Fault
	for _, p := range append([]scenarios.Plan{plan}, otherSeeds...) {
		s.AddSettings(settingsOf(p.Target)...)
		s.AddGaps(PlannedGaps(p)...)
		planned = append(planned, p.Faults...)
	}
	if worlds.IsSimulated(world) {
		s.Version = release
		return s
	}
	scan := programs.Scan{Subject: &s, Secrets: plan.Target.Auth.Files()}
	if plan.Compose != nil {
		addProject(scan, plan)
		return s
	}
	addBrokers(scan, plan.Target)
	addSystemFile(scan, plan.Target)
	addWorkloadPrograms(scan, plan.Workload)
	addFaultPrograms(scan, plan.Target, planned)
	return s
}

// subjectOfRun returns the subject of a run that is about to start.
func subjectOfRun(ctx context.Context, plan scenarios.Plan, o Options) *subject.Subject {
	if o.Replay != "" { // the files come from that run's image
		earlier, _ := reports.ReadVerdict(o.Replay) // without a verdict, the subject is not known
		return earlier.Subject
	}
	_ = compose.PullImages(ctx, plan, o.Line) // the run tries again, and reports the error
	s := SubjectOf(plan, o.World)
	s.Label = o.Subject
	return &s
}

// completeSubject adds what only the finished run knows.
func completeSubject(run *reports.Run) {
	if s := run.Subject; s != nil {
		s.AddReportedVersion(run.Environment.Target)
		s.AddGaps(run.Gaps()...)
	}
}

func settingsOf(t scenarios.Target) (list []string) {
	values := map[string]string{
		"nodes": fmt.Sprint(t.Size()), "durability": t.Durability, "disk": t.Disk, "plant": t.Plant, "flags": strings.Join(t.Flags, " "),
	}
	maps.Copy(values, t.Settings)
	for name, value := range values {
		if value != "" {
			list = append(list, subject.HideSecret(name+"="+value))
		}
	}
	return list
}

// PlannedGaps returns what a plan leaves out of its scenario.
func PlannedGaps(plan scenarios.Plan) (gaps []subject.Gap) {
	const powerLoss = string(faults.PowerLoss)
	for _, o := range plan.Omissions {
		g := subject.Gap{Name: o.Name, Reason: o.Reason, Switch: o.Switch}
		// An entry of the scenario's omits has keys that restore it.
		if g.Replaced = o.Name == powerLoss && o.Restores == nil; g.Replaced && len(plan.Target.Running) == 0 {
			g.Switch = "run as root with --world process (in a container, with --privileged), or use --world vm, which needs no root"
		}
		gaps = append(gaps, g)
	}
	kills := slices.ContainsFunc(plan.Faults, func(f faults.Fault) bool { return f.Kind == faults.Kill })
	if r, unsynced := plan.Target.CannotSync(); unsynced && kills {
		gaps = append(gaps, subject.Gap{Name: powerLoss, Replaced: true, Reason: "Kills take the place of any power loss: " + r.Why + ".", Switch: "use a newer target.version"})
	}
	if len(plan.Omitted) > 0 {
		gaps = append(gaps, subject.Gap{Name: "unsupported", Reason: "This world or client cannot provide: " + strings.Join(plan.Omitted, ", ") + "."})
	}
	return gaps
}

// addBrokers adds the release and the program of the brokers.
func addBrokers(scan programs.Scan, t scenarios.Target) {
	const self, anywhere = "/pestle", "127.0.0.1:1"
	s := scan.Subject
	if len(t.Running) > 0 {
		s.AddUnverified("the software and configuration of the existing cluster")
		return
	}
	s.Version = t.Version
	if dir, ok := systems.Installed(t.Kind, t.Version); ok {
		s.Version = filepath.Base(dir)
	}
	scan.Owner = "broker "
	scan.AddCommands(nil, append([]string{t.Program}, t.Flags...))
	if t.Program != "" { // the broker reports only the version of its protocol
		s.Version = "(" + filepath.Base(t.Program) + ")"
		return
	}
	system, err := catalog.Open(t)
	if err != nil {
		return
	}
	site := systems.Site{Program: self, Dir: "/"}
	for n := 1; n <= t.Size(); n++ {
		at := systems.Endpoints{Call: anywhere, TCP: anywhere, HTTP: anywhere, Peer: anywhere}
		site.Nodes = append(site.Nodes, systems.Node{Name: fmt.Sprint(faults.Broker, "-", n), Number: n, Endpoints: at})
	}
	switch command, err := system.Command(site.Nodes[0], site); {
	case err != nil || len(command.Args) == 0:
	case command.Args[0] == self: // the run's environment identifies this binary
		s.Version = release
	case t.Description == nil || !strings.Contains(t.Description.Start[0], "/"): // addSystemFile adds a path
		scan.AddInstalled(command.Args[0])
	}
}

// beyondFiles is what a user's program depends on besides the files that are hashed.
const beyondFiles = "the installed libraries, data files, environment variables and services that your programs use"

func addSystemFile(scan programs.Scan, t scenarios.Target) {
	if t.Description == nil {
		return
	}
	d := *t.Description
	scan.Dir, scan.Owner, scan.Sources, scan.Builds = d.Dir, "system ", true, d.Prepare != nil
	scan.AddCommands(d.Env, d.Start, d.Prepare, d.Client)
	d.Dir = ""
	encoded, _ := json.Marshal(d) // cannot fail: it has only strings, numbers and lists
	scan.Subject.AddParts(subject.Part{Name: "the system file", Digest: fmt.Sprintf("%x", sha256.Sum256(encoded))})
	scan.Subject.AddUnverified(beyondFiles)
}

func addWorkloadPrograms(scan programs.Scan, load scenarios.Workload) {
	scan.Sources = true
	if p := load.Program; p != nil {
		scan.Dir, scan.Owner = p.Dir, "client "
		scan.AddCommands(p.Env, p.Command)
		scan.Subject.AddUnverified(beyondFiles)
	}
	a := load.Application
	if a == nil || a.Builtin != "" {
		return
	}
	scan.Dir, scan.Owner, scan.Builds = a.Dir, "", a.Prepare != nil
	commands, env := [][]string{a.Prepare, a.List}, map[string]string{}
	maps.Copy(env, a.Env)
	if a.Send != nil {
		commands = append(commands, a.Send.Command)
	}
	for _, service := range a.Services() {
		commands, scan.Builds = append(commands, service.Command, service.Prepare), scan.Builds || service.Prepare != nil
		for name, value := range service.Env {
			env[name] += ":" + value
		}
	}
	scan.AddCommands(env, commands...)
	scan.Subject.AddUnverified(beyondFiles)
}

// addFaultPrograms adds the commands of faults, and what upgrades start.
func addFaultPrograms(scan programs.Scan, t scenarios.Target, planned []faults.Fault) {
	var commands [][]string
	for _, f := range planned {
		commands = append(commands, f.Run, f.Heal, []string{f.Program})
		if f.Kind != faults.Upgrade || f.Version != "" {
			continue
		}
		if dir, ok := systems.Installed(t.Kind, ""); ok {
			scan.Subject.AddParts(subject.Part{Name: "the release after an upgrade", Digest: filepath.Base(dir), Installed: true})
		}
	}
	slices.SortFunc(commands, slices.Compare)
	scan.Owner = "fault "
	scan.AddCommands(nil, slices.CompactFunc(commands, slices.Equal)...)
}
