package stack

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
	"pestle/scenarios"
)

// This file chooses the services that a plan starts.

// Copy is the part of a project that one plan starts.
type Copy struct {
	*Project
	plan      scenarios.Plan
	Selected  []*Service
	processes map[string][]scenarios.Process // by service; those outside the plan have no Role
}

// Isolate selects the services of a plan. It fails if the plan does not fit the project, or if a
// service could reach beyond the copy.
func (p *Project) Isolate(plan scenarios.Plan) (*Copy, error) {
	c := &Copy{Project: p, plan: plan, processes: map[string][]scenarios.Process{}}
	for _, process := range scenarios.Cast(plan) {
		if name := plan.ServiceOf(process); name != "" {
			c.processes[name] = append(c.processes[name], process)
		}
	}
	named := slices.Concat(slices.Collect(maps.Keys(c.processes)), p.Source.Services)
	containers := plan.Service().Containers()
	called, err := p.called(containers.URL)
	if err != nil {
		return nil, err
	}
	named = slices.Concat(named, containers.Listers, []string{containers.Sender, called})
	for _, command := range p.Source.Prepare {
		named = append(named, command.Service)
	}
	named = sortedSet(named)
	for _, name := range slices.Concat(named, p.Source.Without, slices.Sorted(maps.Keys(p.Source.Data))) {
		if p.Services[name] == nil {
			return nil, fmt.Errorf("the scenario names the service %q, which the project does not have%s its services are %s; compose.profiles activates further ones",
				name, form.OrSemicolon(form.DidYouMean(name, p.Names())), strings.Join(p.Names(), ", "))
		}
		if slices.Contains(named, name) && slices.Contains(p.Source.Without, name) {
			return nil, fmt.Errorf("the scenario needs the service %s, but compose.without leaves it out; remove one of them", name)
		}
	}
	if len(p.Source.Services) == 0 {
		named = p.Names()
	}
	c.Selected = p.WithDependencies(named...)
	var problems []error
	for _, s := range c.Selected {
		problems = append(problems, c.checkRole(s))
		c.addReplicas(s)
		for _, h := range p.Hazards(s) {
			problems = append(problems, errors.New(h.String()))
		}
	}
	return c, errors.Join(append(problems, c.checkBinds())...)
}

// WithDependencies returns the named services and all that they need, except those of
// compose.without, in alphabetical order.
func (p *Project) WithDependencies(names ...string) (list []*Service) {
	for names = slices.Clone(names); len(names) > 0; names = names[1:] {
		if s := p.Services[names[0]]; s != nil && !slices.Contains(list, s) && !slices.Contains(p.Source.Without, s.Name) {
			list, names = append(list, s), slices.AppendSeq(names, maps.Keys(s.DependsOn))
		}
	}
	slices.SortFunc(list, func(a, b *Service) int { return cmp.Compare(a.Name, b.Name) })
	return list
}

// called returns the service that application.send.http.url names, or "".
func (p *Project) called(address string) (string, error) {
	if address == "" {
		return "", nil
	}
	to, _ := url.Parse(address)
	if to == nil { // its host is a placeholder
		return "", nil
	}
	example := "api:8080"
	for _, name := range p.Names() {
		if p.answersTo(p.Services[name], to.Hostname()) {
			return name, nil
		}
		for _, port := range p.Services[name].Ports {
			if fmt.Sprint(port.Published) == to.Port() {
				example = fmt.Sprint(name, ":", port.Target)
			}
		}
	}
	return "", fmt.Errorf("application.send.http.url has the host %q, which is no service of the project; the copy publishes no ports, so name the service and its own port, such as %s", to.Hostname(), example)
}

// first returns the first process of a service, or the zero value.
func (c *Copy) first(service string) (p scenarios.Process) {
	if list := c.processes[service]; len(list) > 0 {
		p = list[0]
	}
	return p
}

func (c *Copy) handlesInputs(s *Service) bool {
	return c.first(s.Name).HandlesInputs()
}

// IsJob reports whether another service waits for this one to finish.
func (p *Project) IsJob(s *Service) bool {
	return slices.ContainsFunc(p.Names(), func(name string) bool { return p.Services[name].DependsOn[s.Name].Condition == Completed })
}

// checkRole returns an error if a service cannot play its part in the plan.
func (c *Copy) checkRole(s *Service) error {
	for _, name := range s.joins() {
		if !slices.Contains(c.Selected, c.Services[name]) {
			return fmt.Errorf("the service %s shares a namespace or volumes with %s, which does not start; list both or neither in compose.without", s.Name, name)
		}
	}
	needs := c.WithDependencies(s.Name)
	switch role := c.first(s.Name).Role; {
	case role == "":
	case c.IsJob(s):
		return fmt.Errorf("the service %s runs once and ends, so it cannot be a broker, a part of the application or a fault's target; name a service that keeps running", s.Name)
	case s.NetworkMode == "host":
		return fmt.Errorf("the service %s has network_mode: host, where its faults would hit the engine's machine; remove that key in a further file under compose.files, with network_mode: !reset null", s.Name)
	case role == faults.Broker && s.Replicas() > 1:
		return fmt.Errorf("the service %s has %d replicas, but each broker needs a name of its own; give each a service", s.Name, s.Replicas())
	case c.handlesInputs(s) && s.Replicas() > 1 && len(c.processes[s.Name]) == 1:
		return fmt.Errorf("the service %s has %d replicas, and a single instance would hide the bugs between them; set application.instances to %[2]d or, with several services, write application.processes: [{service: %[1]s, instances: %[2]d}, ...]", s.Name, s.Replicas())
	case role == faults.Broker && slices.ContainsFunc(needs, c.handlesInputs):
		return fmt.Errorf("the broker %s depends on %s, which starts after the brokers because it handles the inputs; correct application.service", s.Name, needs[slices.IndexFunc(needs, c.handlesInputs)].Name)
	}
	return nil
}

// joins lists the services whose namespaces or volumes this one shares.
func (s *Service) joins() (names []string) {
	for _, key := range []string{"network_mode", "pid", "ipc"} {
		if name, shares := strings.CutPrefix(s.text(key), "service:"); shares {
			names = append(names, name)
		}
	}
	for _, from := range s.VolumesFrom {
		if name, _, _ := strings.Cut(from, ":"); name != "container" {
			names = append(names, name)
		}
	}
	return names
}

// addReplicas names the containers of a service that the plan does not count itself.
func (c *Copy) addReplicas(s *Service) {
	if c.first(s.Name).IsInstance() {
		return
	}
	for n := len(c.processes[s.Name]) + 1; n <= s.Replicas(); n++ {
		name := faults.ServiceProcess(s.Name)
		if n > 1 {
			name += "-replica-" + strconv.Itoa(n)
		}
		c.processes[s.Name] = append(c.processes[s.Name], scenarios.Process{Name: name})
	}
}

// Notes returns sentences on how the copy differs from what the user may expect.
func (c *Copy) Notes() (notes []string) {
	notes = c.UnsetNotes()
	for _, s := range c.Selected {
		if n := len(c.processes[s.Name]); n < s.Replicas() {
			notes = append(notes, fmt.Sprintf("the service %s has %d replicas, but the scenario's key instances starts %d.", s.Name, s.Replicas(), n))
		}
		for _, m := range s.Volumes {
			if m.Type == bindMount && c.startsEmpty(m.Source) && c.bindChoice(m.Source) == "" && hasEntries(m.Source) {
				notes = append(notes, fmt.Sprintf("%s seems to hold the data of %s, so its copy starts empty; compose.binds changes that.", m.Source, s.Name))
			}
		}
	}
	return notes
}

// UnsetNotes returns a sentence on the variables without a value, if there are any.
func (p *Project) UnsetNotes() []string {
	if len(p.Unset) == 0 {
		return nil
	}
	return []string{"Compose found no value for " + strings.Join(p.Unset, ", ") + "; set the variables that you start the project with."}
}
