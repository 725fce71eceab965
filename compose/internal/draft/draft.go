// Package draft writes a first scenario for a Compose project. It starts nothing, and none of its
// results holds a secret.
//
//	d, err := draft.New(ctx, scenarios.Compose{Dir: dir, Files: files}, "")
//	fmt.Print(d.Guesses())
//	err = os.WriteFile(d.File, d.Text, 0o644)
//
// # Which jobs a draft starts
//
// A job may create the project's topics. pestle init therefore lists a job under compose.services
// if it uses the brokers, and one of these holds:
//
//   - Another service waits for its end.
//   - Its command or script ends with a broker's tool or API, such as kafka-topics, rabbitmqadmin,
//     nats stream add or a request to /api/definitions.
//   - Its name has a word such as init, setup or topics.
//
// init names every other service with the reason why it does not start.
package draft

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"pestle/compose/internal/propose"
	"pestle/compose/internal/stack"
	"pestle/scenarios"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

// Draft is a scenario, with the guesses that led to it.
type Draft struct {
	File string `json:"file"` // its name, in the directory that the project's paths start from; "" if there is no broker to test
	Text []byte `json:"-"`

	Files       []string      `json:"compose_files"`
	Kind        string        `json:"kind"`
	Brokers     []target.Node `json:"brokers"`
	Auth        target.Auth   `json:"auth,omitzero"`
	Starts      []string      `json:"services"`
	Without     []string      `json:"without,omitempty"`
	LeftOut     []LeftOut     `json:"left_out,omitempty"` // the other services, apart from those of Without
	Stores      []Store       `json:"stores,omitempty"`
	Application string        `json:"application,omitempty"` // the service that seems to handle the inputs
	Learned     *Learned      `json:"learned,omitempty"`     // nil without an example
	Notes       []string      `json:"notes,omitempty"`
	Warnings    []string      `json:"warnings,omitempty"`

	JobLibrary string             `json:"job_library,omitempty"` // that of Application
	Proposals  []propose.Proposal `json:"proposals,omitempty"`   // the examples that would test the team's code, the best first

	project    *stack.Project
	containers []catalog.Container
	clusters   []catalog.Cluster
	chosen     catalog.Cluster
}

var errNoBroker = errors.New("no service of the project runs a broker that Pestle knows")

// forProject drafts the scenario for a resolved project. choice is a broker's service, a system, or "".
func forProject(ctx context.Context, p *stack.Project, choice string) (*Draft, error) {
	d := &Draft{File: "stack.yaml", Files: p.Source.Files, project: p, containers: p.Containers(ctx)}
	d.clusters = catalog.Recognize(d.containers)
	if len(d.clusters) == 0 {
		return d.withoutBroker(choice, errNoBroker)
	}
	if err := d.choose(choice); err != nil {
		return d.withoutBroker(choice, err)
	}
	d.adoptChosen()
	d.findStores()
	d.findApplication()
	d.findProposals()
	d.leaveOutHazards()
	d.Text = []byte(d.scenario())
	if err := d.check(); err != nil {
		return d, err
	}
	d.findLeftOut()
	return d, nil
}

// adoptChosen copies what the user is told of the chosen cluster.
func (d *Draft) adoptChosen() {
	d.Kind, d.Brokers, d.Auth, d.Warnings = d.chosen.Kind, d.chosen.Nodes, d.chosen.Auth, d.chosen.Warnings
	for _, file := range []*string{&d.Auth.CA, &d.Auth.Cert, &d.Auth.Key, &d.Auth.CredentialsFile} {
		if relative, err := filepath.Rel(d.project.Source.Dir, *file); err == nil {
			*file = relative
		}
	}
}

// withoutBroker returns a draft that only proposes examples. It returns the reason why no broker can be
// tested if the user has asked for one, or if the project has no code to test either.
func (d *Draft) withoutBroker(choice string, reason error) (*Draft, error) {
	if choice != "" || d.hazardOfBrokers() != "" {
		return nil, reason
	}
	if d.chosen.Refusal != "" {
		d.Notes = append(d.Notes, "Pestle cannot test the broker by itself: "+d.chosen.Refusal+".")
	}
	d.chosen = catalog.Cluster{}
	d.File = ""
	d.Brokers = []target.Node{}
	d.Starts = []string{}
	d.findStores()
	d.findApplication()
	if d.Application == "" {
		return nil, reason
	}
	d.findProposals()
	return d, nil
}

func servicesOf(c catalog.Cluster) (names []string) {
	for _, n := range c.Nodes {
		names = append(names, n.Service)
	}
	return names
}

func title(c catalog.Cluster) string { return c.Kind + " in " + strings.Join(servicesOf(c), ", ") }

// choose takes the likeliest cluster that fits the choice. It does not fall back to another system,
// because a pass for a cache would say nothing of the project's broker.
func (d *Draft) choose(choice string) error {
	fit := slices.DeleteFunc(slices.Clone(d.clusters), func(c catalog.Cluster) bool { return !c.Has(choice) })
	if len(fit) == 0 {
		fit = slices.DeleteFunc(slices.Clone(d.clusters), func(c catalog.Cluster) bool { return c.Kind != cmp.Or(choice, d.clusters[0].Kind) })
	}
	doubt := func(c catalog.Cluster) int {
		points := 100*min(1, len(c.Refusal)) + 10*min(1, strings.Count(title(c), "cache")) + len(c.Warnings)
		if !d.isInSettings(c) {
			points += 5
		}
		return points
	}
	if len(fit) > 0 {
		d.chosen = slices.MinFunc(fit, func(a, b catalog.Cluster) int { return doubt(a) - doubt(b) })
	}
	var others []string
	for _, c := range d.clusters {
		if word := c.Nodes[0].Service; title(c) != title(d.chosen) && (c.Refusal == "" || len(fit) == 0) {
			if d.clusters[slices.IndexFunc(d.clusters, func(o catalog.Cluster) bool { return o.Has(word) })].Kind != c.Kind {
				word = c.Kind
			}
			others = append(others, fmt.Sprintf("%s (--broker %s)", title(c), word))
		}
	}
	if len(fit) == 0 {
		return fmt.Errorf("--broker is %q, but the project has only %s", choice, strings.Join(others, " and "))
	}
	if others != nil {
		d.Notes = append(d.Notes, "The project also has "+strings.Join(others, " and ")+".")
	}
	if why := cmp.Or(d.hazardOfBrokers(), d.chosen.Refusal); why != "" {
		return errors.New(strings.Join(append([]string{why, "A change to a service can go into a further file, with another --compose."}, d.Notes...), "\n  "))
	}
	return nil
}

// isInSettings reports whether the command or the variables of another service name one of the brokers.
func (d *Draft) isInSettings(c catalog.Cluster) bool {
	return slices.ContainsFunc(d.containers, func(o catalog.Container) bool {
		return !c.Has(o.Service) && slices.ContainsFunc(servicesOf(c), func(service string) bool { return d.names(o, service) })
	})
}

// needed lists the brokers and the services without which they do not work.
func (d *Draft) needed() []string { return append(servicesOf(d.chosen), d.chosen.Needs...) }

func (d *Draft) hazardOfBrokers() string {
	for _, name := range d.needed() {
		s := d.project.Services[name]
		if hazards := d.project.Hazards(s); len(hazards) > 0 {
			why := fmt.Sprintf("the test needs the service %s, which %s; remove that", name, hazards[0].Does)
			if hazards[0].Allow != "" && s.NetworkMode != "host" {
				why += ", or permit it with --allow " + hazards[0].Allow
			}
			return why
		}
	}
	return ""
}

// leaveOutHazards fills in compose.without.
func (d *Draft) leaveOutHazards() {
	for _, s := range d.project.WithDependencies(d.needed()...) {
		if hazards := d.project.Hazards(s); len(hazards) > 0 {
			d.Without, d.Notes = append(d.Without, s.Name), append(d.Notes, fmt.Sprintf("The service %s is left out, because it %s.", s.Name, hazards[0].Does))
		}
	}
}

// incompleteImage matches an image's name in which a variable was empty.
var incompleteImage = regexp.MustCompile(`^[/:]|[/:]$|//|:-`)

// check loads the scenario as a run would, and records the services that start.
func (d *Draft) check() error {
	var plan scenarios.Plan
	s, err := scenarios.Parse(filepath.Join(d.project.Source.Dir, d.File), d.Text, nil)
	if err == nil {
		plan, err = scenarios.Expand(s, 1)
	}
	if err != nil {
		return fmt.Errorf("the scenario for %s would be invalid: %w", title(d.chosen), err)
	}
	p := *d.project
	p.Source = *plan.Compose
	private, err := p.Isolate(plan)
	if err != nil {
		return err
	}
	for _, s := range private.Selected {
		if d.Starts = append(d.Starts, s.Name); p.Builder(s) == nil && incompleteImage.MatchString(s.Image) {
			return fmt.Errorf("the image of the service %s is %q, so a variable seems to be missing; %s", s.Name, s.Image, giveVariables)
		}
	}
	return nil
}

// Guesses describes the draft to the user, in lines.
func (d *Draft) Guesses() string {
	var b strings.Builder
	row := func(label string, lines ...string) {
		for _, line := range lines {
			fmt.Fprintf(&b, "%-12s %s\n", label, line)
		}
	}
	row("project", strings.Join(d.Files, ", "))
	if d.Learned != nil {
		d.Learned.describe(row)
		row("note", d.Notes...)
		row("warning", d.Warnings...)
		return b.String()
	}
	if d.Kind != "" {
		row("system", d.Kind)
		for _, n := range d.Brokers {
			row("broker", strings.TrimSuffix(n.Service+" at "+n.Address+", HTTP at "+n.HTTP, ", HTTP at "))
		}
		row("credentials", cmp.Or(strings.Join(d.authKeys(), ", "), "none, or the system's default"))
		row("starts", fmt.Sprintf("%s (%d of the project's %d)", strings.Join(d.Starts, ", "), len(d.Starts), len(d.containers)))
		for _, l := range d.LeftOut {
			row("left out", strings.Join(l.Services, ", ")+": "+l.Why)
		}
	}
	for _, s := range d.Stores {
		row("store", s.Service+" ("+s.Kind+")")
	}
	if d.Application != "" {
		row("application", d.Application)
	}
	row("note", d.Notes...)
	row("warning", d.Warnings...)
	return b.String()
}
