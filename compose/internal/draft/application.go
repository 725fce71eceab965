package draft

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"pestle/scenarios"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

// This file guesses the application, and writes its commented part of the scenario.

var (
	tool      = regexp.MustCompile(`(?i)[-_]ui\b|exporter|console|admin|registry|connect\b|ksql|-rest\b|control-center|akhq|kafdrop|k(afka)?cat|commander|insight|proxy|bouncer|nginx|envoy|traefik|prometheus|grafana|collector|flink|flower|-box\b`)
	handler   = regexp.MustCompile(`(?i)consum|worker|process|handler|subscri|listener|sink`)
	plainName = regexp.MustCompile(`^[A-Za-z][\w.:-]{0,63}$`)
	otherUse  = regexp.MustCompile(`(?i)(^|_)(OUT|OUTPUT|DLQ|DEAD|RETRY|RESULT)_|PASS|SECRET|TOKEN`)
)

func (d *Draft) container(service string) (c catalog.Container) {
	if i := slices.IndexFunc(d.containers, func(c catalog.Container) bool { return c.Service == service }); i >= 0 {
		c = d.containers[i]
	}
	return c
}

// uses reports whether a container depends on a service, or names it in its settings.
func (d *Draft) uses(c catalog.Container, service string) bool {
	s := d.project.Services[c.Service]
	if s == nil || c.Service == service {
		return false
	}
	_, depends := s.DependsOn[service]
	return depends || d.container(service).NamedIn(strings.ReplaceAll(c.Text(), "://", "-scheme ")) // a URL's scheme is no host
}

func (d *Draft) usesBrokers(c catalog.Container) bool {
	return slices.ContainsFunc(d.Brokers, func(n target.Node) bool { return d.uses(c, n.Service) })
}

// storeOf returns the first store that a container uses, or the zero value.
func (d *Draft) storeOf(c catalog.Container) (s Store) {
	if i := slices.IndexFunc(d.Stores, func(s Store) bool { return d.uses(c, s.Service) }); i >= 0 {
		s = d.Stores[i]
	}
	return s
}

func (d *Draft) findApplication() {
	best, below := 0, d.project.WithDependencies(d.needed()...)
	for _, c := range d.containers {
		s := d.project.Services[c.Service]
		built := d.project.Builder(s) != nil
		ofVendor := d.isInfrastructure(c) ||
			!built && c.Image == d.container(d.Brokers[0].Service).Image
		if ofVendor || slices.Contains(below, s) || d.endsByItself(c) || d.isStore(c.Service) || len(d.project.Hazards(s)) > 0 || !built && !d.usesBrokers(c) {
			continue
		}
		score := 0 // each sign outweighs all later ones
		for _, sign := range []bool{d.usesBrokers(c), handler.MatchString(c.Service + " " + strings.Join(c.Command, " ")), nameIn(c, "group") != "", d.storeOf(c).Service != "", built, len(s.Ports) == 0} {
			if score *= 2; sign {
				score++
			}
		}
		if score > best {
			d.Application, best = c.Service, score
		}
	}
}

// nameIn returns the name that a container's variables or flags give to a topic, a group or the
// like, or "". what is a regular expression.
func nameIn(c catalog.Container, what string) string {
	variable := regexp.MustCompile(`(?i)(^|_)(` + what + `)(_?(NAME|ID))?$`)
	for _, name := range slices.Sorted(maps.Keys(c.Env)) {
		if variable.MatchString(name) && !otherUse.MatchString(name) && plainName.MatchString(c.Env[name]) {
			return c.Env[name]
		}
	}
	if m := regexp.MustCompile(`--(?:consumer-)?(?:` + what + `)(?:-id)?[ =](\S+)`).FindStringSubmatch(strings.Join(c.Command, " ")); m != nil && plainName.MatchString(m[1]) {
		return m[1]
	}
	return ""
}

// undeclared lists the services that the application seems to need without depending on them.
func (d *Draft) undeclared(app catalog.Container, store string) (names []string) {
	started := d.project.WithDependencies(append(d.needed(), app.Service, store)...)
	for _, c := range d.containers {
		s := d.project.Services[c.Service]
		if !slices.Contains(started, s) && len(d.project.Hazards(s)) == 0 && (d.uses(app, c.Service) || s.SetsUp() && (d.usesBrokers(c) || d.uses(c, store))) {
			names = append(names, c.Service)
		}
	}
	return names
}

// applicationPart returns comments that continue the key compose. Its instructions start with ##, so
// they stay comments when the part is uncommented.
func (d *Draft) applicationPart(kind target.Kind) string {
	app := d.container(d.Application)
	name := cmp.Or(app.Service, "YOUR_SERVICE")
	store := d.storeOf(app)
	switch {
	case store.Service != "":
	case sqliteFileOf(app) != "":
		store = Store{Service: name, listing: []string{"sqlite3", sqliteFileOf(app), query}}
	case len(d.Stores) > 0:
		store = d.Stores[0]
	case d.chosen.Listing != nil:
		store = Store{Service: d.Brokers[0].Service, listing: d.chosen.Listing}
	default:
		store = Store{Service: name, listing: []string{"cat", "YOUR_FILE"}}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "\n## To test whether %s loses work (see docs/guides/compose.md):\n## - Delete the test of the brokers, between the two marks above.\n", name)
	b.WriteString("## - Uncomment the lines below, check the guesses, and replace each YOUR_ word.\n")
	b.WriteString("## - If the inputs arrive through an API, add send: {http: {url: \"http://SERVICE:PORT/PATH\"}} to application.\n")
	if more := d.undeclared(app, store.Service); more != nil {
		fmt.Fprintf(&b, "## - Add what it needs without depends_on to compose.services, probably %s.\n", strings.Join(more, ", "))
	}
	if source := d.project.Source; len(source.Allow) == 0 {
		b.WriteString("#   allow: [power-loss]   # of the store; a container with CAP_SYS_ADMIN attaches a loop device\n")
	} else if !source.Allows(scenarios.AllowPowerLoss) {
		b.WriteString("## - Add power-loss to compose.allow, so that the store can lose power.\n")
	}
	fmt.Fprintf(&b, "# workload: {topic: %s}   # the topic, stream or exchange of the inputs\n", scalar(cmp.Or(nameIn(app, "topic|stream|exchange|tube"), "YOUR_TOPIC")))
	fmt.Fprintf(&b, "# application:\n#   service: %s\n", scalar(name))
	if s := d.project.Services[app.Service]; s != nil && s.Replicas() > 1 {
		fmt.Fprintf(&b, "#   instances: %d\n", s.Replicas())
	}
	for _, key := range kind.Names {
		guess := nameIn(app, strings.Replace(key, "group", "group|durable|channel", 1))
		if guess != "" || slices.Contains([]string{"group", "queue", "subject", "field"}, key) {
			fmt.Fprintf(&b, "#   %s: %s", key, scalar(cmp.Or(guess, "YOUR_"+strings.ToUpper(key))))
			if key == "field" {
				b.WriteString("   # the field of a stream entry that holds the input")
			}
			b.WriteString("\n")
		}
	}
	fmt.Fprintf(&b, `#   input: '{"id": "{id}"}'   # a message that the service accepts; Pestle fills in {id}
#   effects:   # the command prints a line with the id of each input that was handled
#     service: %s
#     command: %s
#   guarantee: at-least-once   # or exactly-once
# faults: standard
# phases: {recovery: %s}   # the time that a broker may take to restart
`, scalar(store.Service), list(store.listing), d.chosen.Recovery)
	return b.String()
}
