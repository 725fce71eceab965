//det:ring0

package scenarios

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
	"pestle/services"
	"pestle/systems/target"
)

// This file handles the key compose. It never reads a Compose file, so a plan holds none of a
// project's secrets.

// Compose names a Compose project, of which each run starts a private copy.
type Compose struct {
	Dir      string            `json:"dir"` // Absolute path of the directory that the other paths start from. The plan hash ignores it.
	Files    []string          `json:"files,omitempty"`
	Profiles []string          `json:"profiles,omitempty"`
	EnvFiles []string          `json:"env_files,omitempty"`
	Env      map[string]string `json:"env,omitempty"`
	Services []string          `json:"services,omitempty"` // The services to start besides those that the plan names; none means all.
	Without  []string          `json:"without,omitempty"`  // The services that do not start, even as dependencies.
	Allow    []string          `json:"allow,omitempty"`
	Data     map[string]string `json:"data,omitempty"`  // The data directory of a service that declares no volume for it.
	Binds    map[string]string `json:"binds,omitempty"` // BindCopy or BindEmpty, by the path of a bound directory.
	MaxCopy  int64             `json:"max_copy"`        // Limit of the bound files, in bytes.

	// Prepare lists the commands that run once, in order, before the services that handle inputs start.
	Prepare []ServiceCommand `json:"prepare,omitempty"`

	// Others lists the services that get faults, but are neither brokers nor part of the application.
	Others []string `json:"others,omitempty"`
}

// ServiceCommand is a command that runs with the image, variables and volumes of a Compose service.
type ServiceCommand struct {
	Service string   `json:"service"`
	Command []string `json:"command"` // The program and its arguments.
}

// The words of Compose.Allow and Compose.Binds.
const (
	AllowNetwork   = "network"
	AllowPowerLoss = string(faults.PowerLoss)

	BindCopy  = "copy"
	BindEmpty = "empty"
)

const (
	composeKey  = "compose"
	imageKey    = "target.image"
	prepareKey  = "compose.prepare"
	mostPrepare = 8
	// servicePrefix marks a fault's target as a service, whatever else its name could mean.
	servicePrefix = "service:"

	allowPowerLoss = "add power-loss to compose.allow"

	// projectWarmUp gives a project's own services as long as pestle init does.
	projectWarmUp = "phases: {warm_up: {within: 3m}}"

	// composeRecovery is the longest default of phases.recovery in a project.
	composeRecovery = 40 * second
)

// composeDefaults returns phases that allow for brokers with their vendors' timeouts, and for an
// engine's delays.
func composeDefaults(phases *form.Node) string {
	if phases.At("chaos") != nil || phases.At("quiet") != nil || phases.At("recovery") != nil {
		return "phases: {warm_up: {within: 90s}}"
	}
	return "phases: {warm_up: {within: 90s}, chaos: 90s, quiet: {every: 46s, for: 44s}, recovery: 40s}"
}

func composeKeys() []form.Key {
	files := form.WordsKey("compose.files", "paths", "The Compose files, as for docker compose -f. They are required, except with target.image. Paths in this section start from the directory of the scenario file.")
	return []form.Key{
		{Path: composeKey, Shape: form.Map, About: "A Compose project, of which each run starts a private copy in the docker world. target.running names its brokers. Any service is a fault's target or peer by its name, or as service:NAME if the name is also a role such as consumer."},
		files,
		form.WordsKey("compose.services", "services", "The services to start, with their dependencies and the services that other keys name. The default is all services of the active profiles."),
		form.WordsKey("compose.without", "services", "Services that do not start, even if another one depends on them."),
		form.WordsKey("compose.profiles", "profiles", "The profiles to activate."),
		form.WordsKey("compose.env_files", "paths", "The files with the variables of the Compose files, in place of .env."),
		{Path: "compose.env", Shape: form.Any, Form: "a mapping of names to single values", About: "Variables of the Compose files, which override your environment."},
		form.WordsKey("compose.allow", "permissions", "What the copy may do although it reaches beyond itself. With network, services reach other networks. With power-loss, a container with CAP_SYS_ADMIN attaches loop devices, so that volumes can lose power and brokers can get disk faults. That entry alone needs no project, and also serves an installed broker in the docker world. SERVICE.KEY, such as agent.privileged, keeps a key that gives access to the engine's machine. A path outside the repository is copied or, if it is a socket or a device, mounted."),
		{Path: prepareKey, Shape: form.List, Lo: 1, Hi: mostPrepare, About: "Commands that set up the empty copy, such as a migration. They run in order, after the stores and brokers have started, and before application.prepare and the services that handle inputs. Each must succeed within three tries and five minutes."},
		{Path: prepareKey + "[].service", Shape: form.Text, Hi: 2 * maxName, Required: true, About: "The service in whose container the command runs. If that is not running by then, the command gets a further container with the same image, variables and volumes."},
		{Path: prepareKey + "[].command", Shape: form.Command, Lo: 1, Hi: form.MaxCommandWords, Required: true, About: "The command. As with docker compose exec, neither a shell nor the image's entry point reads it."},
		{Path: "compose.data", Shape: form.Any, Form: "a mapping of services to paths", About: "The directory in which a service keeps its data, if that is not on a volume. A power loss needs it."},
		{Path: "compose.binds", Shape: form.Any, Form: "a mapping of paths to copy or empty", About: "Whether the copy of a bound directory starts with its files or empty. By default, a directory that holds the data of a broker or a database starts empty."},
		{Path: "compose.max_copy", Shape: form.Sizes, Lo: 1, Hi: 64 << 30, Default: "512MiB", About: "The most that a run copies from bound files and directories."},
	}
}

// withCompose completes a scenario with its project, whose paths start from dir.
func (s Scenario) withCompose(dir string, root *form.Node) (Scenario, error) {
	r, n := newReader(s.file), root.At(composeKey)
	words := func(key string) []string { return r.Names(form.Join(composeKey, key), n.At(key)) }
	texts := func(key string) map[string]string { return r.Mapping(form.Join(composeKey, key), n.At(key)) }
	s.compose = &Compose{
		Dir: dir, Files: words("files"), Profiles: words("profiles"), EnvFiles: words("env_files"), Env: texts("env"),
		Services: words("services"), Without: words("without"), Allow: words("allow"), Data: texts("data"), Binds: texts("binds"),
		MaxCopy: s.file.Span("compose.max_copy").Hi,
	}
	commands, _ := n.At("prepare").Items()
	for i := range commands {
		at := prepareKey + "." + strconv.Itoa(i) + "."
		s.compose.Prepare = append(s.compose.Prepare, ServiceCommand{Service: r.Text(at + "service"), Command: r.List(at+"command", nil)})
	}
	s.faults = slices.Clone(s.faults)
	for i, f := range s.faults {
		if !s.isDefault(f.path+".target") && !s.hasHazardFaults() {
			s.faults[i].target, s.faults[i].peer = s.resolveService(f.target), s.resolveService(f.peer)
		}
	}
	return s.withWorlds(), r.Err // compose.allow may have permitted a fault
}

// resolveService translates a fault's target that names a service. A word without another meaning
// is taken for a service, which Preflight then looks up in the project.
func (s Scenario) resolveService(word string) string {
	name, marked := strings.CutPrefix(word, servicePrefix)
	if name == "" {
		return word
	}
	brokers := s.withNodes(slices.Max(s.nodes)).Target.Running // those of an image follow from their number
	if i := slices.IndexFunc(brokers, func(n target.Node) bool { return n.Service == name }); i >= 0 {
		return BrokerName(i + 1)
	}
	for _, p := range s.most.demands().Programs {
		if p.Compose == name {
			return p.Name
		}
	}
	known := len(s.candidates(word)) > 0 || faults.IsSelector(word) || slices.Contains(services.ReservedNames(), word)
	if !marked && known && !slices.Contains(s.compose.Services, name) || !form.ValidService(name) {
		return word
	}
	s.compose.Others = distinct(append(s.compose.Others, name))
	return faults.ServiceProcess(name)
}

// Allows reports whether compose.allow has an entry. c may be nil.
func (c *Compose) Allows(entry string) bool { return c != nil && slices.Contains(c.Allow, entry) }

// allowsPrivilegedDisks reports whether a scenario without a project has power-loss in compose.allow. Any
// other content of that section needs a project.
func (s Scenario) allowsPrivilegedDisks() bool { return s.hasKey(composeKey) && !s.Target.InProject() }

// permitsHolder reports whether compose.allow has power-loss, with or without a project.
func (s Scenario) permitsHolder() bool {
	return s.allowsPrivilegedDisks() || s.compose.Allows(AllowPowerLoss)
}

// permitsHolder reports whether compose.allow has power-loss, with or without a project.
func (p Plan) permitsHolder() bool { return p.PrivilegedDisks || p.Compose.Allows(AllowPowerLoss) }

// FailsContainerDisks reports whether, in the docker world, the plan's disk faults and the models of its power
// losses reach brokers whose disks Pestle holds for them. That needs power-loss in compose.allow, and a plan
// that tests its broker and not a service.
func (p Plan) FailsContainerDisks() bool {
	return p.permitsHolder() && hasHeldDisks(WorldDocker, p.Target) && testsBroker(p.Target, p.Workload)
}

// processes lists the names of the other services that get faults. c may be nil.
func (c *Compose) processes() (names []string) {
	if c != nil {
		for _, service := range c.Others {
			names = append(names, faults.ServiceProcess(service))
		}
	}
	return names
}

// ServiceOf returns the Compose service that a process runs, or "".
func (p Plan) ServiceOf(process Process) string {
	switch {
	case p.Compose == nil:
	case process.Role == faults.Broker:
		return p.Target.Running[process.Number-1].Service
	case process.Role == faults.Service:
		return strings.TrimPrefix(process.Name, faults.ServiceProcess(""))
	default:
		return p.Demands().ProgramOf(process).Compose
	}
	return ""
}

// contradiction returns the first key that does not suit the presence or absence of a project, and
// a clause that says why. c may be nil.
func (c *Compose) contradiction(t Target) (key, why string) {
	var brokers []string
	for i, n := range t.Running {
		switch at := "target.running." + strconv.Itoa(i); {
		case c == nil && n.Service != "":
			return at + ".service", "needs a project; add compose.files"
		case c == nil:
		case !form.ValidService(n.Service) || slices.Contains(brokers, n.Service):
			return at + ".service", "must name the service that runs this broker, and no other broker"
		case len(slices.Concat(n.Start, n.Kill, n.Stop, n.Pause, n.Resume)) > 0:
			return at, "has commands, but Pestle controls the services of a Compose project itself; remove them"
		}
		brokers = append(brokers, n.Service)
	}
	switch {
	case c == nil:
		return "", ""
	case t.Image != "" && len(c.Files) > 0:
		return imageKey, "cannot be used with compose.files, which name the images; remove one of them"
	case t.Image == "" && len(c.Files) == 0:
		return "compose.files", "is missing or empty; list the Compose files"
	case t.Config != nil && c.Allows(AllowNetwork):
		return "compose.allow", "cannot have network with target.config, because the brokers could reach the hosts that the file names"
	case len(brokers) == 0 && !t.Absent():
		return "target.running", "is missing; list the project's brokers, such as [{service: queue, address: \"queue:5672\"}], or let pestle init --compose find them; for a queue that Pestle does not know, write target: none"
	case slices.ContainsFunc(c.Others, func(name string) bool { return !form.ValidService(name) }):
		return "faults", "name an invalid service"
	case slices.ContainsFunc(c.Prepare, func(p ServiceCommand) bool { return !form.ValidService(p.Service) || len(p.Command) == 0 }):
		return prepareKey, "needs a valid service and a command in each entry"
	}
	for _, path := range slices.Sorted(maps.Keys(c.Binds)) {
		if c.Binds[path] != BindCopy && c.Binds[path] != BindEmpty {
			return "compose.binds", fmt.Sprintf("has %.64q for %.200s; write copy or empty", c.Binds[path], path)
		}
	}
	for _, service := range slices.Sorted(maps.Keys(c.Data)) {
		if !strings.HasPrefix(c.Data[service], "/") || c.Data[service] == "/" {
			return "compose.data", fmt.Sprintf("has %.200q for %.64s; write the absolute path of a directory in its container", c.Data[service], service)
		}
	}
	return "", ""
}

func (s Scenario) checkCompose() error {
	if s.Target.Image != "" && s.hasKey("target.version") {
		return s.contradiction("target.version", "cannot be used with target.image, because Pestle learns the release from the image; remove one of them")
	}
	for _, key := range []string{"target.running", "target.knobs"} {
		if s.Target.Image != "" && s.hasKey(key) {
			return s.contradiction(key, "cannot be used with target.image; remove one of them")
		}
	}
	if key, why := s.compose.contradiction(s.Target); key != "" {
		return s.contradiction(key, "%s", why)
	}
	return nil
}

func (p Plan) validateCompose() error {
	if key, why := p.Compose.contradiction(p.Target); key != "" {
		return errors.New(key + " " + why)
	}
	return nil
}

// describe writes the project's line of a timetable. c may be nil.
func (c *Compose) describe(b *strings.Builder) {
	if c != nil && len(c.Files) > 0 {
		fmt.Fprintf(b, "project   a private copy of %s in %q\n", strings.Join(c.Files, ", "), c.Dir)
	}
}
