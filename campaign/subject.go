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
	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/compose"
	"pestle/faults"
	"pestle/internal/secret"
	"pestle/internal/worlds"
	"pestle/reports"
	"pestle/reports/subject"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

// SubjectOf returns what a plan would test on this machine now. It starts nothing. A program that
// is missing is left out, because the run reports it. The plans of other seeds, if any, add the
// settings and faults that they draw. Of the user's files it has only those that the commands name: a
// run adds those that it uses, and RefreshSubject finds them again.
//
// It is called before each run, before a campaign's first run and after each of its runs, and
// by the gate, which may be on a machine that cannot run the plan.
func SubjectOf(plan scenarios.Plan, world string, otherSeeds ...scenarios.Plan) subject.Subject {
	s, _ := subjectOf(plan, world, otherSeeds)
	return s
}

// subjectOf also returns the directories whose files a Compose project's containers get, and the subject lacks.
func subjectOf(plan scenarios.Plan, world string, otherSeeds []scenarios.Plan) (s subject.Subject, shared []string) {
	plan = plan.Sealed() // so that the subject is the same on a machine that lacks the secrets
	s.System = plan.Target.Kind
	var planned []faults.Fault
	for _, p := range append([]scenarios.Plan{plan}, otherSeeds...) {
		s.AddSettings(settingsOf(p.Target)...)
		s.AddGaps(p.Gaps()...)
		planned = append(planned, p.Faults...)
	}
	if worlds.IsSimulated(world) {
		s.Version = release
		return s, nil
	}
	s.Setup = setupDigest(plan)
	if c := plan.Target.Config; c != nil {
		s.AddParts(subject.Part{Name: c.Name(), Digest: ConfigDigest(c)})
	}
	if plan.Compose != nil {
		s.Version = plan.Target.Version
		return s, addProject(&s, plan)
	}
	addBrokers(&s, plan.Target)
	addSystemFile(&s, plan.Target)
	addPrograms(&s, plan)
	addFaultPrograms(&s, plan.Target, planned)
	return s, nil
}

// subjectOfRun returns the subject of a run that is about to start. finish adds the files that the
// run has used since, and returns the paths of those with settings.
func subjectOfRun(ctx context.Context, plan scenarios.Plan, o Options) (tested *subject.Subject, finish func() []string) {
	if o.Replay != "" { // the files come from that run's image
		earlier, _ := stored.ReadVerdict(o.Replay) // without a verdict, the subject is not known
		return earlier.Subject, func() []string { return SettingsFiles(plan, o.Dir) }
	}
	_ = compose.PullImages(ctx, plan, o.Line) // the run tries again, and reports the error
	s, shared := subjectOf(plan, o.World, nil)
	if plan.Target.Image != "" {
		s.Version = "" // the run reports it, because the tag may have moved since the plan was drawn
	}
	s.Label = o.Subject
	s.AddGaps(o.Gaps...)
	return &s, observePrograms(&s, plan, o, shared)
}

// completeSubject adds what only the finished run knows.
func completeSubject(run *reports.Run, verdict checker.Verdict) {
	if s := run.Subject; s != nil {
		s.AddReportedVersion(run.Environment.Target)
		s.AddGaps(run.Gaps()...)
		isUpgrade := func(e faults.Entry) bool { return e.Kind == faults.Upgrade && e.Effective != faults.Never }
		if !slices.ContainsFunc(run.FaultLog, isUpgrade) {
			s.Upgrades = nil
		}
		if !run.Partial && run.HarnessError == "" {
			s.AddGaps(run.Service(verdict).UnprovenGaps()...)
		}
	}
}

func settingsOf(t scenarios.Target) (list []string) {
	if t.Absent() {
		return nil
	}
	values := map[string]string{
		"nodes": fmt.Sprint(t.Size()), "durability": t.Durability, "disk": t.Disk, "plant": t.Plant, "flags": strings.Join(t.Flags, " "),
	}
	if t.TLS {
		values["tls"] = "on"
	}
	values["existing_topic"] = t.ExistingTopic
	if t.Auth != nil { // each virtual host has its own policies
		values["vhost"] = t.Auth.VHost
	}
	maps.Copy(values, t.StatedSettings())
	for name, value := range values {
		if value != "" {
			list = append(list, subject.HideSecret(name+"="+value))
		}
	}
	return list
}

// setupDigest returns Subject.Setup for a sealed plan.
func setupDigest(plan scenarios.Plan) string {
	t := plan.Target
	setup := []any{t.Flags, t.Image}
	if t.Image == "" { // otherwise Pestle lists the nodes, whose number a seed may draw
		for _, node := range t.Running {
			setup = append(setup, node.Service, node.Address)
		}
	}
	for _, w := range workplacesOf(plan) {
		setup = append(setup, w.commands, w.env)
	}
	if p := plan.Workload.Program; p != nil {
		setup = append(setup, p.Settings)
	}
	if image := plan.Workload.ClientImage(); image != "" {
		setup = append(setup, image)
	}
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", setup)))
}

// PlansDigest identifies some plans, wherever their files are, and none of their secrets.
func PlansDigest(plans []scenarios.Plan) string {
	sum := sha256.New()
	for _, plan := range plans {
		plan = plan.Sealed()
		if d := plan.Target.Description; d != nil {
			plan.Target.Description = new(*d)
			plan.Target.Description.Dir = ""
		}
		sum.Write([]byte(plan.Hash()))
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}

// addBrokers adds the release and the program of the brokers.
func addBrokers(s *subject.Subject, t scenarios.Target) {
	const self, anywhere = "/pestle", "127.0.0.1:1"
	if t.Absent() {
		return
	}
	if len(t.Running) > 0 {
		s.AddUnverified("the software and configuration of the existing cluster")
		return
	}
	s.Version = t.Version
	if dir, ok := systems.Installed(t.Kind, t.Version); ok {
		s.Version = filepath.Base(dir)
	}
	scan := programs.NewScan(s, "", brokerOwner, t.Auth.Files())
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
	case t.Description == nil || !strings.Contains(t.Description.Start[0], "/"): // addPrograms adds a path
		scan.AddInstalled(command.Args[0])
	}
}

func addSystemFile(s *subject.Subject, t scenarios.Target) {
	if t.Description == nil {
		return
	}
	d := *t.Description
	d.Dir = ""
	encoded, _ := json.Marshal(d) // cannot fail: it has only strings, numbers and lists
	s.AddParts(subject.Part{Name: "the system file", Digest: fmt.Sprintf("%x", sha256.Sum256(encoded))})
}

// ConfigDigest identifies the settings of target.config, and none of its secrets. It is "" for nil.
func ConfigDigest(c *target.Config) string {
	if c == nil {
		return ""
	}
	var finder secret.Finder
	var settings []string
	for _, name := range slices.Sorted(maps.Keys(c.Files)) {
		finder.SearchFile(c.Files[name])
		settings = append(settings, strings.Fields(c.Files[name])...) // a new comment moves the lines
	}
	return fmt.Sprintf("%x", sha256.Sum256([]byte(finder.ForDigest("").Replace(strings.Join(settings, " ")))))
}

// addFaultPrograms adds the commands of faults, and what upgrades start.
func addFaultPrograms(s *subject.Subject, t scenarios.Target, planned []faults.Fault) {
	var commands [][]string
	for _, f := range planned {
		commands = append(commands, f.Run, f.Heal, []string{f.Program})
		if f.Kind == faults.Upgrade {
			addUpgrade(s, t, f)
		}
	}
	slices.SortFunc(commands, slices.Compare)
	programs.NewScan(s, "", faultOwner, t.Auth.Files()).AddCommands(nil, slices.CompactFunc(commands, slices.Equal)...)
}

// addUpgrade adds the release that an upgrade starts.
func addUpgrade(s *subject.Subject, t scenarios.Target, f faults.Fault) {
	dir, installed := systems.Installed(t.Kind, f.Version)
	switch {
	case f.Program != "":
		s.AddUpgrade("(" + filepath.Base(f.Program) + ")")
	case installed:
		s.AddUpgrade(filepath.Base(dir))
	case f.Version != "":
		s.AddUpgrade(f.Version)
	case t.Program != "": // to the binary that runs the scenario
		s.AddUpgrade(release)
	}
	if installed && f.Version == "" { // another machine may choose another one
		s.AddParts(subject.Part{Name: upgradeRelease, Digest: filepath.Base(dir), Installed: true})
	}
}
