package draft

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"pestle/compose/internal/stack"
	"pestle/internal/curl"
	"pestle/scenarios"
	"pestle/services/learn"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

// This file prepares the copy through which an example is followed.

// Lesson is what it takes to follow an example through a project.
type Lesson struct {
	Plan scenarios.Plan // starts the copy, and traces the team's services
	Task learn.Task

	draft   *Draft
	started []string
}

// NewLesson returns the Lesson for an example. choice is as for New.
func NewLesson(ctx context.Context, source scenarios.Compose, choice string, example learn.Example) (*Lesson, error) {
	p, notes, err := load(ctx, source)
	if err != nil {
		return nil, err
	}
	l, err := lessonFor(ctx, p, choice, example)
	if err != nil {
		return nil, err
	}
	l.draft.Notes = append(l.draft.Notes, notes...)
	return l, nil
}

func lessonFor(ctx context.Context, p *stack.Project, choice string, example learn.Example) (*Lesson, error) {
	d := &Draft{File: "stack.yaml", Files: p.Source.Files, project: p, containers: p.Containers(ctx)}
	d.clusters = catalog.Recognize(d.containers)
	l := &Lesson{draft: d, Task: learn.Task{Example: example}}
	if err := l.useBroker(choice); err != nil && (choice != "" || example.Topic != "") {
		return nil, err
	}
	d.findStores()
	if err := l.resolveExample(); err != nil {
		return nil, err
	}
	l.chooseServices()
	if len(l.Task.Services) == 0 {
		return nil, errors.New("no service of the project seems to run your own code; add the file that has one with another --compose, or activate it with --profile")
	}
	exploring := learn.Path{Effect: learn.Effect{Service: l.Task.Services[0], Command: []string{"true"}}}
	for _, service := range l.Task.Services {
		exploring.Handlers = append(exploring.Handlers, learn.Handler{Service: service, Peers: l.started})
	}
	file := filepath.Join(p.Source.Dir, d.File)
	s, err := scenarios.Parse(file, []byte(l.scenario(exploring)+"standard: {time: real}\n"), nil)
	if err == nil {
		l.Plan, err = scenarios.Expand(s, 1)
	}
	if err != nil {
		placeInFile := regexp.MustCompile(regexp.QuoteMeta(file) + `(:\d+)*: `) // the file does not exist
		return nil, fmt.Errorf("the scenario for this example would be invalid, so it was not written; check the example's names: %s", placeInFile.ReplaceAllString(err.Error(), ""))
	}
	return l, nil
}

// useBroker makes a broker the target. After an error, there is none.
func (l *Lesson) useBroker(choice string) error {
	d := l.draft
	notes := d.Notes
	err := errors.New("publish needs a broker that Pestle has an adapter for; give the example as a command that publishes the message: docker compose exec SERVICE COMMAND")
	if len(d.clusters) > 0 {
		err = d.choose(choice)
	}
	if err != nil {
		d.chosen = catalog.Cluster{}
	}
	d.Notes = notes
	d.adoptChosen()
	return err
}

// resolveExample makes the example's URLs name services, and guesses the names of its topic.
func (l *Lesson) resolveExample() error {
	d, e := l.draft, &l.Task.Example
	if e.Command != nil {
		l.Task.Entries = []string{e.Service}
	}
	for _, service := range append(l.preparedIn(), l.Task.Entries...) {
		if d.project.Services[service] == nil {
			return fmt.Errorf("--example names the service %q, but the project has only %s", service, strings.Join(d.project.Names(), ", "))
		}
	}
	if e.Request == nil {
		return nil
	}
	for i := range e.Before {
		if err := l.resolve(&e.Before[i]); err != nil {
			return err
		}
	}
	return l.resolve(e.Request)
}

// preparedIn lists the services of the commands that precede the example.
func (l *Lesson) preparedIn() (services []string) {
	for _, c := range l.Task.Example.Prepare {
		services = append(services, c.Service)
	}
	return services
}

var authority = regexp.MustCompile(`^https?://(?:[^/@]*@)?([^/?#]+)`)

// resolve replaces a published port of this machine with its service.
func (l *Lesson) resolve(r *curl.Request) error {
	at := authority.FindStringSubmatchIndex(r.URL)
	if at == nil {
		return fmt.Errorf("--example has the URL %.100q; it must start with http:// or https://", r.URL)
	}
	to := url.URL{Host: r.URL[at[2]:at[3]]}
	wanted := cmp.Or(to.Port(), "80")
	isLocal := slices.Contains([]string{"localhost", "127.0.0.1", "0.0.0.0", "::1"}, to.Hostname())
	var served []string
	for _, c := range l.draft.containers {
		isNamed := slices.Contains(c.Hosts, to.Hostname())
		for _, port := range l.draft.project.Services[c.Service].Ports {
			inside := net.JoinHostPort(c.Service, strconv.Itoa(port.Target))
			served = append(served, inside)
			published := fmt.Sprint(port.Published)
			switch {
			case isLocal && published == wanted:
				r.URL = r.URL[:at[2]] + inside + r.URL[at[3]:]
				keepHost(r, to.Host)
				l.Task.Entries = append(l.Task.Entries, c.Service)
				return nil
			case isNamed && strconv.Itoa(port.Target) == wanted && isPort.MatchString(published):
				keepHost(r, net.JoinHostPort("localhost", published))
			}
		}
		if isNamed {
			l.Task.Entries = append(l.Task.Entries, c.Service)
			return nil
		}
	}
	return fmt.Errorf("--example calls %s, which is no service of the project and no port that one publishes; write SERVICE:PORT, such as %s", to.Host, cmp.Or(strings.Join(served, " or "), "api:8000"))
}

var isPort = regexp.MustCompile(`^[0-9]+$`)

// keepHost gives a request the Host header that it has from the developer's machine, unless it has its
// own. Django and Rails refuse the name of the service.
func keepHost(r *curl.Request, host string) {
	if r.Headers == nil {
		r.Headers = map[string]string{}
	}
	r.Headers["Host"] = cmp.Or(r.Headers["Host"], host)
}

var frontEnd = regexp.MustCompile(`(?i)front|dashboard|docs|storybook|(^|[-_.])(ui|gui|spa|web-?app|client|tests?|e2e)($|[-_.])`)

// chooseServices decides which services start, and which of them may handle the work. It leaves out the
// tools and the front ends that nothing needs.
func (l *Lesson) chooseServices() {
	d := l.draft
	wanted := slices.Concat(d.needed(), l.Task.Entries, l.preparedIn())
	for _, c := range d.containers {
		isFrontEnd := frontEnd.MatchString(c.Service) && !l.usesData(c)
		isTool := d.isInfrastructure(c) && !l.keepsData(c)
		isNamed := slices.ContainsFunc(d.containers, func(o catalog.Container) bool { return l.isOwn(o) && l.usesData(o) && d.uses(o, c.Service) })
		if isNamed || !isFrontEnd && !isTool || d.endsByItself(c) {
			wanted = append(wanted, c.Service)
		}
	}
	for _, s := range d.project.WithDependencies(wanted...) {
		if hazards := d.project.Hazards(s); len(hazards) > 0 && !slices.Contains(l.Task.Entries, s.Name) {
			d.Without = append(d.Without, s.Name)
			d.Notes = append(d.Notes, fmt.Sprintf("The service %s is left out, because it %s.", s.Name, hazards[0].Does))
			continue
		}
		c := d.container(s.Name)
		l.started = append(l.started, s.Name)
		if l.isOwn(c) {
			l.Task.Services = append(l.Task.Services, s.Name)
		}
		if l.isBroker(s.Name) || foreignBroker(c) != "" {
			l.Task.Queues = append(l.Task.Queues, s.Name)
		}
		if store, readable := d.readable(s.Name); readable {
			l.Task.Stores = append(l.Task.Stores, store)
		}
	}
	l.Task.Brokers = servicesOf(d.chosen)
}

func (l *Lesson) isBroker(service string) bool {
	return slices.ContainsFunc(l.draft.clusters, func(c catalog.Cluster) bool { return c.Has(service) })
}

func (l *Lesson) keepsData(c catalog.Container) bool {
	return l.isBroker(c.Service) || l.draft.isStore(c.Service) || foreignBroker(c) != ""
}

func (l *Lesson) usesData(c catalog.Container) bool {
	return slices.ContainsFunc(l.draft.containers, func(o catalog.Container) bool { return l.keepsData(o) && l.draft.uses(c, o.Service) })
}

// isOwn reports whether a service keeps running, and may run the team's code.
func (l *Lesson) isOwn(c catalog.Container) bool {
	d := l.draft
	s := d.project.Services[c.Service]
	if s == nil || d.isInfrastructure(c) || d.endsByItself(c) || slices.Contains(d.needed(), c.Service) {
		return false
	}
	return d.project.Builder(s) != nil || l.usesData(c) || slices.Contains(l.Task.Entries, c.Service)
}

// topicNames returns the literal names of the example's topic, as keys of application. Those that the
// example lacks come from the settings of the team's services.
func (l *Lesson) topicNames() (keys []string) {
	e := l.Task.Example
	names := maps.Clone(e.Names)
	kind, _ := target.Find(l.draft.Kind) // it came from the catalog
	defaults := map[string]string{"queue": e.Topic, "subject": e.Topic}
	if strings.HasPrefix(e.Body, "{") && e.Body != "{id}" {
		defaults["field"] = target.EveryField
		defaults["content_type"] = "application/json"
	}
	for _, key := range kind.Names {
		for _, service := range l.Task.Services {
			if key == "queue" || key == "field" || key == "group" && !slices.Contains(kind.Names, "subject") { // Pestle would make that a pull consumer
				names[key] = cmp.Or(names[key], nameIn(l.draft.container(service), strings.Replace(key, "group", "group|channel", 1)))
			}
		}
		names[key] = cmp.Or(names[key], defaults[key])
	}
	for _, key := range slices.Sorted(maps.Keys(names)) {
		keys = append(keys, pairs(key, names[key])...)
	}
	return keys
}

// topic returns workload.topic for the example's message.
func (l *Lesson) topic() string {
	e := l.Task.Example
	kind, _ := target.Find(l.draft.Kind) // it came from the catalog
	if !slices.Contains(kind.Names, "subject") || e.Names["subject"] != "" {
		return e.Topic
	}
	stream := ""
	for _, service := range l.Task.Services {
		stream = cmp.Or(stream, nameIn(l.draft.container(service), "stream"))
	}
	return cmp.Or(stream, strings.ToUpper(strings.Split(e.Topic, ".")[0]))
}
