//det:ring0

package scenarios

import (
	"fmt"
	"strings"

	"pestle/faults"
	"pestle/internal/worlds"
)

// This file decides whether a fault can hit a target in a world, from the traits of its kind.

// site is a target in a world, with what its test may do there.
type site struct {
	world        string
	target       Target
	client       string
	testsBroker  bool
	permitted    bool // compose.allow has power-loss.
	unprivileged bool // This process may not create disks and networks.
}

func (s Scenario) siteIn(world string) site {
	return site{world, s.Target, s.most.Client, testsBroker(s.Target, s.most), s.permitsHolder(), s.unprivileged}
}

// siteIn assumes root, because a plan has left out what its scenario could not do without.
func (p Plan) siteIn(world string) site {
	return site{world, p.Target, p.Workload.Client, testsBroker(p.Target, p.Workload), p.permitsHolder(), false}
}

// cause is a set of causes of obstacles, with the hardest to remove first.
type cause uint8

const (
	ofExistingCluster cause = 1 << iota // Pestle controls only its clients, their proxy, and the scenario's commands.
	ofWorld                             // The world, or the way in which it runs the brokers, lacks the kind.
	ofService                           // The test of a service leaves the disks and containers of its brokers alone.
	ofSystem                            // The system lacks a capability, whatever its settings are.
	ofCommands                          // A broker of an existing cluster lacks a command.
	ofPermission                        // compose.allow lacks power-loss.
	ofRoot
)

// obstacle is what keeps a fault from its target.
type obstacle struct {
	cause  cause
	why    string // a clause
	remedy string // a clause that says what would allow the fault; "" if nothing would
}

func (o *obstacle) String() string { return strings.TrimSuffix(o.why+"; "+o.remedy, "; ") }

// onAnyBroker returns a fault that may hit each of the brokers.
func onAnyBroker(kind faults.Kind) faults.Fault {
	return faults.Fault{Kind: kind, Target: faults.Leader}
}

// obstacleTo is site.obstacleTo for the kind of an entry of the faults list.
func (s Scenario) obstacleTo(f faultLine, world string, causes cause) *obstacle {
	return s.siteIn(world).obstacleTo(faults.Fault{Kind: faults.Kind(f.kind)}, causes)
}

// obstacleTo returns the first obstacle to a fault that has one of the causes, or nil if there is none. Callers
// ask for the causes that they must refuse, and work around the others.
func (s site) obstacleTo(f faults.Fault, causes cause) *obstacle {
	rules := [...]func(site, faults.Fault, *faults.Spec) (why, remedy string){ // one for each cause
		site.inExistingCluster, site.inWorld, site.inService, site.inSystem, site.inCommands, site.inPermission, site.inPrivileges,
	}
	spec := f.Kind.Spec()
	for i, rule := range rules {
		if causes&(1<<i) == 0 {
			continue
		}
		why, remedy := rule(s, f, &spec)
		if why != "" {
			return &obstacle{1 << i, why, remedy}
		}
	}
	return nil
}

// needsCommands reports whether only the scenario's commands could bring a fault to its target.
func (s site) needsCommands(f faults.Fault, spec *faults.Spec) bool {
	role, _ := faults.TargetRole(f.Target)
	hasOtherWay := spec.ByProxy || faults.IsAdmin(f.Kind) || f.Kind == faults.Command
	return s.target.Existing() && role == faults.Broker && !hasOtherWay
}

func (s site) inExistingCluster(f faults.Fault, spec *faults.Spec) (why, remedy string) {
	const startOwn = "remove target.running"
	role, _ := faults.TargetRole(f.Target)
	peer, _ := faults.TargetRole(f.Peer)
	shape, _ := faults.FindShape(f.Shape)
	isBetweenBrokers := shape.Brokers || role == faults.Broker && peer == faults.Broker
	switch {
	case s.target.Existing() && isBetweenBrokers:
		return fmt.Sprintf("this %s fault affects traffic between brokers, and with target.running that traffic does not pass through Pestle's proxy", f.Kind), startOwn
	case s.needsCommands(f, spec) && (spec.Commands == nil || f.Count > 0):
		return fmt.Sprintf("Pestle cannot inject this %s fault into the brokers of target.running", f.Kind), startOwn
	}
	return "", ""
}

// needsProject ends a sentence about a fault that gives a broker a new container.
const needsProject = "applies only to the test of a broker in compose.files"

// hasOwnersContainers reports whether the user's Compose files define the containers of the brokers.
func hasOwnersContainers(t Target) bool { return t.InProject() && t.ConfiguredElsewhere() }

// testsProject reports whether a run judges the brokers of the user's Compose files.
func testsProject(t Target, w Workload) bool { return hasOwnersContainers(t) && testsBroker(t, w) }

func (s site) inWorld(f faults.Fault, spec *faults.Spec) (why, remedy string) {
	switch {
	case spec.NewContainer && !hasOwnersContainers(s.target):
		return fmt.Sprintf("a %s fault %s", f.Kind, needsProject), ""
	case s.target.InProject() && !reachesProject(spec):
		return fmt.Sprintf("a %s fault cannot be injected into an image", f.Kind), "the services of a project get " + faultsOfProject()
	case s.target.InProject():
	case !spec.In(s.world):
		return fmt.Sprintf("--world %s cannot inject a %s fault", s.world, f.Kind), "use --world " + strings.Join(spec.Worlds, " or ")
	case s.target.Existing() && spec.Class == faults.OfNetwork && !spec.ByProxy:
		return fmt.Sprintf("the proxy for target.running works on connections, not packets, so it cannot inject a %s fault", f.Kind), ""
	}
	return "", ""
}

// reachesProject reports whether the services of a project can get a kind of fault.
func reachesProject(spec *faults.Spec) bool {
	isOfClass := (spec.Class == faults.OfNetwork || spec.ImpairsDisk()) && spec.In(worlds.Docker)
	return spec.InProject || faults.IsAdmin(spec.Kind) || isOfClass
}

// faultsOfProject names the kinds for which reachesProject is true.
func faultsOfProject() (phrase string) {
	for _, spec := range faults.Kinds() {
		if spec.InProject {
			phrase += string(spec.Kind) + ", "
		}
	}
	return phrase + "the administrative operations, the network faults and the disk faults other than file-damage"
}

func (s site) inService(f faults.Fault, spec *faults.Spec) (why, remedy string) {
	touchesStorage := spec.ImpairsDisk() || spec.NewContainer
	if s.testsBroker || !touchesStorage || !hasHeldDisks(s.world, s.target) {
		return "", ""
	}
	return fmt.Sprintf("--world %s injects a %s fault only in the test of a broker", s.world, f.Kind), "remove the fault or the key application"
}

// inSystem allows a fault that only a setting makes ineffective; see Scenario.tolerates.
func (s site) inSystem(f faults.Fault, _ *faults.Spec) (why, remedy string) {
	for _, need := range faultNeeds(s.target, f) {
		r, refused := s.target.Refuses(s.client, need.capability)
		if refused && !bySetting(r) {
			return fmt.Sprintf("the %s %s cannot be used with %s: %s", need.key, need.value, r.With, r.Why), ""
		}
	}
	return "", ""
}

func (s site) inCommands(f faults.Fault, spec *faults.Spec) (why, remedy string) {
	if !s.needsCommands(f, spec) {
		return "", ""
	}
	var missing []string
	for i := range s.target.Running {
		if faults.IsSelector(f.Target) || f.Target == BrokerName(i+1) {
			missing = append(missing, missingCommands(s.target, i+1, f.Kind)...)
		}
	}
	if missing == nil {
		return "", ""
	}
	return fmt.Sprintf("a %s fault requires %s", f.Kind, strings.Join(missing, " and ")), "write each command as a list of the program and its arguments"
}

func (s site) inPermission(f faults.Fault, spec *faults.Spec) (why, remedy string) {
	needsHeldDisk := spec.CutsPower || spec.ImpairsDisk()
	if s.permitted || !needsHeldDisk || !hasHeldDisks(s.world, s.target) {
		return "", ""
	}
	remedy = "to permit that, " + allowPowerLoss
	if !s.target.InProject() {
		remedy += ", or use --world process"
	}
	return fmt.Sprintf("a %s fault needs a container with CAP_SYS_ADMIN, which attaches a loop device on the engine's machine", f.Kind), remedy
}

func (s site) inPrivileges(f faults.Fault, spec *faults.Spec) (why, remedy string) {
	usesKernel := worlds.Has(s.world, worlds.DiskFaultsInAnySystem) && !worlds.Has(s.world, worlds.Emulated)
	if !s.unprivileged || !usesKernel || !spec.NeedsRoot() {
		return "", ""
	}
	return fmt.Sprintf("a %s fault needs root", f.Kind), "run as root"
}
