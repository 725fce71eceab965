package draft

import (
	"cmp"
	"fmt"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"pestle/compose/internal/propose"
	"pestle/internal/format"
	"pestle/systems/catalog"
)

// This file proposes the examples that would test the team's code, and says what the draft leaves untested.

// mostTrees is the number of directories of a project that are searched.
const mostTrees = 12

// findProposals fills in Proposals, and the notes on the project's queue.
func (d *Draft) findProposals() {
	var services []propose.Service
	trees := map[string]*propose.Tree{}
	for _, c := range d.containers {
		if d.mayHandleWork(c) && !isScheduler(c) {
			services = append(services, d.describeService(c, trees))
		}
	}
	d.Proposals = propose.For(services)
	d.explainQueue(services)
}

func (d *Draft) describeService(c catalog.Container, trees map[string]*propose.Tree) propose.Service {
	s := propose.Service{Name: c.Service, Startup: startup(c), Env: c.Env, Ports: c.Ports, Worker: isWorker(c)}
	if d.usesBrokers(c) {
		s.Topic = nameIn(c, "topic|stream|tube")
	}
	for _, cluster := range d.clusters {
		if n := cluster.Nodes[0]; isKeyValue(cluster) && d.uses(c, n.Service) {
			s.Redis = cmp.Or(s.Redis, n.Address)
		}
	}
	for _, dir := range d.codeOf(c) {
		if trees[dir] == nil && len(trees) < mostTrees {
			name, _ := filepath.Rel(d.project.Source.Dir, dir) // both are absolute
			trees[dir] = propose.Read(os.DirFS(dir), filepath.ToSlash(name))
			if trees[dir].Cut {
				d.Notes = append(d.Notes, "Only a part of "+dir+" was searched for examples, because it is large.")
			}
		}
		if trees[dir] != nil {
			s.Code = append(s.Code, trees[dir])
		}
	}
	return s
}

// codeOf returns the directories that may hold a service's code: its build context, and the bound
// directories outside it.
func (d *Draft) codeOf(c catalog.Container) (dirs []string) {
	s := d.project.Services[c.Service]
	var candidates []string
	if builder := d.project.Builder(s); builder != nil {
		candidates = append(candidates, fmt.Sprint(builder.Build["context"]))
	}
	for _, m := range s.Volumes {
		if m.Type == "bind" {
			candidates = append(candidates, m.Source)
		}
	}
	for _, dir := range candidates {
		info, err := os.Stat(dir)
		isCovered := slices.ContainsFunc(dirs, func(other string) bool { return strings.HasPrefix(dir+"/", other+"/") })
		if err == nil && info.IsDir() && filepath.IsAbs(dir) && !isCovered {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// startup returns a container's command, followed by the shell scripts that it names.
func startup(c catalog.Container) string {
	text := strings.Join(c.Command, " ")
	words := strings.Fields(text)
	for _, f := range c.Files() {
		isNamed := slices.ContainsFunc(words, func(word string) bool { return strings.HasSuffix(f.Path, path.Join("/", word)) })
		// A script with cases can start any of the project's services.
		if isNamed && shellScript.MatchString(f.Text) && !chooses.MatchString(f.Text) {
			text += "\n" + comment.ReplaceAllString(strings.ReplaceAll(f.Text, "\\\n", " "), "")
		}
	}
	return text
}

var (
	shellScript = regexp.MustCompile(`^#!.*sh\b`)
	chooses     = regexp.MustCompile(`\besac\b|\belif\b`)
	comment     = regexp.MustCompile(`(?m)^\s*#.*`)
	queueName   = regexp.MustCompile(`(?i)queue|broker|job|task|stream|celery|sidekiq|bull|\brq\b|group`)
)

// explainQueue adds the notes on where the project's work waits, as far as the scenario does not test that.
func (d *Draft) explainQueue(services []propose.Service) {
	for _, c := range d.containers {
		if product := foreignBroker(c); product != "" && !d.endsByItself(c) {
			d.Notes = append(d.Notes, fmt.Sprintf("The service %s runs %s, which Pestle has no adapter for. With an example, Pestle tests your code on it all the same.", c.Service, product))
		}
	}
	var library propose.Library
	for _, s := range services {
		if s.Name == d.Application {
			library = s.Library()
		}
	}
	d.JobLibrary = library.Name
	switch {
	case library.Queue == propose.InDatabase:
		d.Notes = append(d.Notes, fmt.Sprintf("%s uses %s, whose queue is in the database.", d.Application, library.Name))
	case library.Name != "" && isKeyValue(d.chosen):
		d.Notes = append(d.Notes, fmt.Sprintf("%s uses %s. The test of the broker uses Redis streams, and not that library's queues.", d.Application, library.Name))
	}
	if isKeyValue(d.chosen) && d.Application != "" && !d.isRedisQueue(library, services) {
		d.Notes = append(d.Notes, "Nothing shows that "+d.Brokers[0].Service+" is a queue. If it is a cache, the verdict of "+d.File+" says nothing about your work.")
	}
}

// isRedisQueue reports whether anything shows that the chosen Redis holds work.
func (d *Draft) isRedisQueue(library propose.Library, services []propose.Service) bool {
	redis := d.container(d.Brokers[0].Service)
	if strings.Contains(redis.Service, "cache") {
		return false
	}
	if queueName.MatchString(redis.Service) {
		return true
	}
	isOnlyRedis := !slices.ContainsFunc(d.clusters, func(c catalog.Cluster) bool { return c.Kind == d.Kind && !c.Has(redis.Service) })
	return slices.ContainsFunc(services, func(s propose.Service) bool {
		for name, value := range s.Env {
			address, _ := url.Parse(value)
			isNamed := address != nil && redis.NamedIn(cmp.Or(address.Host, value))
			if isNamed && queueName.MatchString(name) && !strings.Contains(name, "RESULT") {
				return true
			}
		}
		return isOnlyRedis && (library.Queue == propose.InRedis || s.QueuesInRedis()) // code does not say which Redis it means
	})
}

// Next returns the lines that say what the draft tests, and how to test the team's code. flags are the
// words that select the project in a command line.
func (d *Draft) Next(flags []string) string {
	var b strings.Builder
	if d.Text == nil {
		b.WriteString("No scenario was created, because there is no broker that Pestle can test by itself.\n")
	} else {
		fmt.Fprintf(&b, "Created %s from these guesses. It tests only the broker, and none of your code. To run it:\n  pestle run %[1]s\n", d.File)
	}
	proposals := d.Proposals
	if len(proposals) == 0 {
		b.WriteString("\nTo test your code, give init one piece of its work, with {id} in it. The project's files suggest\nnone; pestle init --help has the forms of an example. For instance:\n")
		proposals = []propose.Proposal{{Examples: []string{`curl -d "order={id}" http://SERVICE:PORT/PATH`}}}
	} else {
		fmt.Fprintf(&b, "\nTo test your code, check this example and run it.\nIt is from %s.\n", format.Printable(proposals[0].Source))
	}
	command := "  pestle init"
	for _, flag := range flags {
		command += " " + format.Quoted(flag)
	}
	for _, example := range proposals[0].Examples {
		command += " \\\n    --example " + format.Quoted(example)
	}
	b.WriteString(command + "\n")
	for _, note := range proposals[0].Notes {
		b.WriteString(format.Printable(note) + "\n")
	}
	if len(proposals) > 1 {
		b.WriteString("\nOther work, whose examples --json prints:\n")
	}
	for _, p := range proposals[1:] {
		b.WriteString("  " + format.Printable(p.Source) + "\n")
	}
	return b.String()
}
