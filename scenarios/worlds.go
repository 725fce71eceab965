//det:ring0

package scenarios

import (
	"errors"
	"fmt"
	"slices"

	"pestle/faults"
	"pestle/internal/worlds"
	"pestle/services"
	"pestle/systems/target"
)

// The worlds in which a plan can run.
const (
	WorldSim     = worlds.Sim     // everything simulated, in one process
	WorldProcess = worlds.Process // real processes on this machine
	WorldDocker  = worlds.Docker  // real processes in containers, each with a network of its own
	WorldVM      = worlds.VM      // real processes inside an emulated machine, where a run repeats exactly
)

// RunsIn returns an error if the given world or the system under test does not support the
// plan; see also Plan.Supported.
func (p Plan) RunsIn(world string) error {
	for _, f := range p.Faults {
		if f.AtFilePoint() && filePointsRunIn(world, p.Target) != nil {
			return fmt.Errorf("fault %d of the plan: %w", f.Ref, filePointsRunIn(world, p.Target))
		}
		if o := p.siteIn(world).obstacleTo(f, ofWorld|ofService|ofPermission); o != nil {
			return fmt.Errorf("fault %d of the plan: %s", f.Ref, o)
		}
	}
	if _, err := targetRunsIn(world, p.Target, p.Network != nil); err != nil {
		return fmt.Errorf("target of the plan: %w", err)
	}
	if err := clientRunsIn(world, p.Target, p.Workload.Client, p.Workload.ClientImage()); err != nil {
		return fmt.Errorf("client of the plan: %w", err)
	}
	if err := p.service().RunsIn(world); err != nil {
		return err
	}
	if err := discoveryRunsIn(world, p.Target, p.Workload.Discovery); err != nil {
		return fmt.Errorf("discovery of the plan: %w", err)
	}
	if err := neighboursRunIn(world, p.Target); err != nil && p.Workload.Neighbours != (target.Neighbours{}) {
		return fmt.Errorf("background clients (neighbours) of the plan: %w", err)
	}
	if err := filesRunIn(world); err != nil && p.Files != nil {
		return err
	}
	if err := p.processFeaturesRunIn(world); err != nil {
		return err
	}
	return p.Supported()
}

// RunsIn returns an error, with the position in the file, if the given world cannot run
// the scenario. It ignores the scenario's own key "worlds".
func (s Scenario) RunsIn(world string) error {
	if s.mix != nil {
		return s.mixRunsIn(world)
	}
	if path, err := s.checkWorld(world); err != nil {
		return s.contradiction(path, "is not supported: %v", err)
	}
	for _, f := range s.linesIn(world) {
		o := s.obstacleTo(f, world, ofService|ofPermission)
		if o != nil && f.chance > 0 && !f.canFallBack() {
			return s.contradiction(f.path, "is not supported: %s", o)
		}
	}
	return nil
}

// checkWorlds checks the scenario against every world that it lists, and that at least one
// world can run it.
func (s Scenario) checkWorlds() error {
	if s.Target.Image != "" { // it is often chosen on the command line, whatever the file lists
		return s.RunsIn(WorldDocker)
	}
	named := s.file.List("worlds", nil)
	for _, world := range named {
		if worlds.IsSimulated(world) && s.adaptsTo(WorldProcess) && (s.Target.Program != "" || len(s.Target.Flags) > 0) {
			continue // a real binary or its flags were chosen, so the scenario is meant for the other worlds
		}
		if s.omitsUnsupported() && world != named[0] {
			continue // --set may add a fault that only the first world supports
		}
		if s.SweepsFiles() && filesRunIn(world) != nil {
			continue // the faults may have been chosen on the command line
		}
		if needed := s.chosenCapabilities(); needed != 0 && !worlds.Has(world, needed) {
			continue // these are often chosen on the command line, so a world that lacks one is dropped
		}
		if path, err := s.checkWorld(world); err != nil {
			return s.contradiction(path, "is not supported by one of the environments that the key \"worlds\" lists: %v", err)
		}
	}
	switch {
	case len(s.Worlds) > 0:
		return nil
	case len(named) > 0:
		return s.RunsIn(named[0])
	case s.Target.InProject():
		return s.RunsIn(WorldDocker)
	case len(s.Target.Running) > 0, s.Target.Description != nil, s.Target.Config != nil, s.most.demands().HasService:
		return s.RunsIn(WorldProcess)
	}
	return fmt.Errorf("%w; and no other value of --world can run the scenario: %w", s.RunsIn(WorldProcess), s.RunsIn(WorldDocker))
}

// chosenCapabilities returns what the scenario's use of TLS, discovery and a client program
// requires of a world.
func (s Scenario) chosenCapabilities() (needed worlds.Capability) {
	if s.Target.TLS {
		needed |= worlds.TLS
	}
	if s.most.Discovery != "" {
		needed |= worlds.Discovery
	}
	if s.most.Client == target.ByCommand && !s.hasKey(clientImageKey) {
		needed |= worlds.UserPrograms
	}
	return needed
}

// checkWorld returns an error, and the key that causes it, if the given world cannot run
// the scenario.
func (s Scenario) checkWorld(world string) (path string, err error) {
	if err := filesRunIn(world); err != nil && s.SweepsFiles() {
		return "faults", err
	}
	adapts := s.adaptsTo(world)
	if path, err := targetRunsIn(world, s.Target, s.hasKey("network") && !adapts); err != nil {
		return path, err
	}
	if adapts && neighboursRunIn(world, s.Target) != nil {
		return processKey, fmt.Errorf("its features require Pestle's own broker, started by the run")
	}
	if !worlds.Has(world, worlds.ShapesMachine) && !adapts && s.file.Number("features."+slowDisks) > 0 {
		return "features." + slowDisks, fmt.Errorf("the process world uses this machine's disk and cannot make it slow")
	}
	for _, name := range []string{neighbours, stalledUploads, unreadBacklog} {
		if err := neighboursRunIn(world, s.Target); err != nil && s.file.Number("features."+name) > 0 {
			return "features." + name, err
		}
	}
	if err := clientRunsIn(world, s.Target, s.most.Client, s.file.Text(clientImageKey)); err != nil {
		return "workload.client", err
	}
	if err := s.service().RunsIn(world); err != nil {
		return services.Key, err
	}
	if err := discoveryRunsIn(world, s.Target, s.most.Discovery); err != nil {
		return "workload.discovery", err
	}
	if err := s.checkChosenGroups(world); err != nil {
		return "groups", err
	}
	for _, f := range s.linesIn(world) {
		if err := filePointsRunIn(world, s.Target); err != nil && f.atFilePoint() {
			return f.path + ".after.point", err
		}
		if o := s.obstacleTo(f, world, ofWorld); o != nil && !adapts {
			return f.path, errors.New(o.String())
		}
	}
	return "", nil
}

// withWorlds sets Worlds to the worlds that can run the scenario. If the file lists none,
// real processes come first, unless it asks for a fault that requires root there. A world that
// wraps another is listed only if the file names it; see worlds.Inner.
func (s Scenario) withWorlds() Scenario {
	order := slices.DeleteFunc(worlds.Names(), func(world string) bool { return worlds.Inner(world) != world })
	needsRoot := func(f faultLine) bool { return faults.Kind(f.kind).Spec().NeedsRoot() && !f.sample().FailsCall() }
	asksForEpisodes := s.hasEpisodes() && (!s.isDefault("faults") || s.hasKey(episodesKey))
	if !slices.ContainsFunc(s.faults, needsRoot) && !asksForEpisodes {
		order = append([]string{WorldProcess}, slices.DeleteFunc(order, func(world string) bool { return world == WorldProcess })...)
	}
	if s.most.Discovery == "" && s.Target.Image == "" && !s.fromCommandLine(clientCommandKey) {
		order = s.file.List("worlds", order)
	} else if named := s.file.List("worlds", nil); len(named) > 0 && worlds.Inner(named[0]) != named[0] {
		order = append([]string{named[0]}, order...)
	}
	s.Worlds = slices.DeleteFunc(slices.Clone(order), func(world string) bool { return s.RunsIn(world) != nil })
	return s
}

func clientRunsIn(world string, t Target, client, image string) error {
	if client == target.ByCommand {
		return clientProgramRunsIn(world, t, image)
	}
	if worlds.IsSimulated(world) && client != "" {
		return fmt.Errorf("the sim world has no real sockets, which %s needs", client)
	}
	return nil
}

func neighboursRunIn(world string, t Target) error {
	switch {
	case worlds.IsSimulated(world):
		return fmt.Errorf("the sim world does not support neighbours (real background clients); use features.tenants to simulate background clients")
	case !Own(t) || len(t.Running) > 0:
		return fmt.Errorf("neighbours (background clients) require Pestle's own broker, started by the run")
	}
	return nil
}

// hasHeldDisks reports whether the brokers run in containers, and need a privileged one to hold their disks.
func hasHeldDisks(world string, t Target) bool {
	return t.InProject() || isInstalledInContainers(world, t)
}

// isInstalledInContainers reports whether the world runs another broker than Pestle's in containers, from
// its installation on this machine.
func isInstalledInContainers(world string, t Target) bool {
	return worlds.Has(world, worlds.Processes) && !worlds.Has(world, worlds.DiskFaultsInAnySystem) && !Own(t) && !t.InProject()
}

// Own reports whether the target is Pestle's own broker.
func Own(t Target) bool {
	kind, err := t.Describe()
	return err == nil && kind.Own
}

// targetRunsIn returns an error, and the key that causes it, if the given world does not
// support the target's configuration.
func targetRunsIn(world string, t Target, network bool) (path string, err error) {
	switch {
	case !worlds.Exists(world):
		return "worlds", fmt.Errorf("%q is not a valid value of --world", world)
	case !worlds.Has(world, worlds.Images) && t.InProject():
		return "target", fmt.Errorf("--world %s cannot run images; use --world docker", world)
	case !worlds.Has(world, worlds.ExistingCluster) && t.Existing():
		return "target.running", fmt.Errorf("--world %s cannot connect to an existing cluster", world)
	case t.Config != nil && isInstalledInContainers(world, t):
		return configKey, fmt.Errorf("--world %s connects an installed broker to this machine's network, where it could reach the hosts that the file names; set target.image, or use --world process", world)
	case !worlds.Has(world, worlds.UserPrograms) && t.Description != nil:
		return "target.file", fmt.Errorf("--world %s cannot run a system that is described in a file; use --world process", world)
	case !worlds.Has(world, worlds.TLS) && t.TLS:
		return "target.tls", fmt.Errorf("--world %s does not support TLS; use --world process", world)
	case worlds.IsSimulated(world) && !Own(t):
		return "target.kind", fmt.Errorf("the sim world runs only Pestle's own broker, not %s", t.Kind)
	case worlds.IsSimulated(world) && len(t.Flags) > 0:
		return "target.flags", fmt.Errorf("the sim world starts no broker process, so it cannot pass flags to one")
	case worlds.IsSimulated(world) && t.Program != "":
		return "target.program", fmt.Errorf("the sim world runs only the broker of this binary")
	case !worlds.Has(world, worlds.ShapesMachine) && t.Disk != "":
		return "target.disk", fmt.Errorf("the process world uses this machine's disk and cannot provide a %s disk", t.Disk)
	case !worlds.Has(world, worlds.ShapesMachine) && network:
		return "network", fmt.Errorf("the process world cannot change how the network behaves when no fault is active")
	}
	return "", nil
}
