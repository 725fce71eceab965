package services

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
)

// This file handles an application whose programs are services of a Compose project.

func projectApplicationKeys() []form.Key {
	return []form.Key{
		form.WordsKey("application.service", "services", "The service or services of the Compose project that handle the inputs, in place of application.command. With one service, application.instances and application.ready apply to it. By default, a service is ready when its health check passes."),
		form.WordsKey("application.stores", "services", "The services of the project that keep the application's data. The default is application.effects.service, unless that is a broker or handles inputs."),
		form.ServiceKey("application.effects.service", "The service of the project in whose container application.effects.command and application.prepare run, as with docker compose exec. The default is the first service that handles inputs. With a list of effects, application.prepare runs in the first service that the list names."),
		declaredByKeyOf(),
		form.ServiceKey(sendKey+".service", "The service of the project whose image, variables and volumes the command gets, in a container of its own. The default is the first service that handles inputs."),
		form.ServiceKey(servicesKey+"[].service", "The service of the Compose project that this process runs, in place of command. Only name, instances, store and ready apply to it."),
	}
}

// ReservedNames lists the words, apart from the roles, that a process cannot be named: the fault targets
// of a cluster, the relative targets, and a placeholder.
func ReservedNames() []string {
	return append(faults.ClusterWords(), "same", "other", "others", "listen")
}

// processName returns a valid name for the process that runs a service.
func processName(service string) string {
	name := strings.Trim(strings.NewReplacer("_", "-", ".", "-").Replace(strings.ToLower(service)), "-")
	if _, hasRole := faults.RoleOf(name + "-1"); hasRole || slices.Contains(ReservedNames(), name) {
		name = "your-" + name
	}
	stem, suffix, _ := strings.CutLast(name, "-")
	_, numbered := form.ParseInt(suffix)
	if numbered && stem != "" {
		return stem + suffix
	}
	return name
}

// addProjectServices expands the keys service and stores of the application n into processes.
func (r *reader) addProjectServices(a *Application, n *form.Node, brokers []string) {
	add := func(service string, store bool) *Service {
		a.Processes = append(a.Processes, Service{Name: processName(service), Compose: service, Instances: 1, Store: store})
		return &a.Processes[len(a.Processes)-1]
	}
	handlers := r.Names("application.service", n.At("service"))
	for _, service := range handlers {
		if s := add(service, false); len(handlers) == 1 {
			s.Instances, s.Ready, a.Ready = a.Instances, a.Ready, nil
		} else if a.Ready != nil || r.Has("application.instances") {
			r.Fail("application.service", "lists several services, so instances and ready have no single owner; use application.processes, with one entry for each service")
		}
	}
	stores := r.Names("application.stores", n.At("stores"))
	if n.At("stores") == nil {
		stores = a.defaultStores(brokers)
	}
	for _, service := range stores {
		add(service, true)
	}
	if i := slices.IndexFunc(a.Processes, func(s Service) bool { return !s.Store }); i >= 0 {
		a.ListIn = cmp.Or(a.ListIn, a.Processes[i].Compose)
		for j, e := range a.Effects {
			a.Effects[j].ListIn = cmp.Or(e.ListIn, a.Processes[i].Compose)
		}
		if a.OwnInputs() && a.Send.HTTP == nil {
			a.Send.Service = cmp.Or(a.Send.Service, a.Processes[i].Compose)
		}
	}
}

// defaultStores returns the services in which effects are listed, and that have no role yet.
func (a *Application) defaultStores(brokers []string) (stores []string) {
	for _, e := range a.effects() {
		hasRole := slices.ContainsFunc(a.Processes, func(s Service) bool { return s.Compose == e.ListIn }) || slices.Contains(brokers, e.ListIn)
		if e.ListIn != "" && !hasRole {
			stores = append(stores, e.ListIn)
		}
	}
	return distinct(stores)
}

// projectContradiction returns the first key of the application that does not suit the presence or
// absence of a project, and why. taken lists the services of the brokers. a may be nil.
func (a *Application) projectContradiction(project bool, taken []string) (key, why string) {
	const needsProject = "names a service, but the scenario has no Compose project; add compose.files"
	switch {
	case a == nil:
		return "", ""
	case !project && a.OwnInputs() && a.Send.Service != "":
		return "send.service", needsProject
	case !project && (a.ListIn != "" || slices.ContainsFunc(a.Processes, func(s Service) bool { return s.Compose != "" })):
		return "service", needsProject
	case !project:
		return "", ""
	case len(a.Command) > 0:
		return "command", "would run on this machine, which cannot reach the containers; name a service of a Compose project in application.service"
	case a.OwnInputs() && a.Send.HTTP != nil && a.Send.Service != "":
		return "send.service", "belongs to application.send.command; name the service in the URL"
	}
	for i, s := range a.Processes {
		switch {
		case s.Compose == "" || len(s.Command)+len(s.Env)+len(s.Prepare)+len(s.User)+len(s.StopSignal) > 0:
			return "processes." + strconv.Itoa(i), "must have the key service, and besides it only name, instances, store and ready; the Compose file says how to run it"
		case !form.ValidService(s.Compose) || slices.Contains(taken, s.Compose):
			return "service", "has " + strconv.Quote(s.Compose) + ", which is invalid or already has a role; a service is either a broker, a store or a handler of inputs"
		}
		taken = append(taken, s.Compose)
	}
	return "", ""
}

// composeContradiction returns the full path of the first key that does not suit the presence or absence of a
// project, and why.
func (p Plan) composeContradiction() (key, why string) {
	if key, why := p.Application.outsideContradiction(p.Compose); key != "" {
		return key, why
	}
	if key, why := p.Application.projectContradiction(p.Compose != nil, slices.Clone(p.Target.Services)); key != "" {
		return form.Join(applicationKey, key), why
	}
	return "", ""
}

// Containers says which services of a Compose project the test needs, besides those of its processes.
type Containers struct {
	Listers []string // the services in which effects are listed; an entry may be ""
	Sender  string   // the service whose image runs application.send.command, or ""
	URL     string   // the URL of application.send.http, whose host may be a service; "" if there is none
}

// Containers returns what the test needs of a Compose project.
func (p Plan) Containers() (c Containers) {
	a := p.Application
	if a == nil {
		return c
	}
	c.Listers = []string{a.ListIn}
	for _, e := range a.Effects {
		c.Listers = append(c.Listers, e.ListIn)
	}
	if a.OwnInputs() {
		c.Sender = a.Send.Service
	}
	if a.OwnInputs() && a.Send.HTTP != nil {
		c.URL = a.Send.HTTP.URL
	}
	return c
}
