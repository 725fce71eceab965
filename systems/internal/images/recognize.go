package images

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"pestle/internal/form"
	"pestle/systems/target"
)

// Cluster is one broker, or several that work together.
type Cluster struct {
	Traits
	Kind     string
	Nodes    []target.Node
	Auth     target.Auth
	Secret   string   // the password or token, which must not be stored or printed
	Needs    []string // further services without which it does not work, such as its controllers
	Warnings []string // sentences
	Losses   []Loss   // the settings that lose acknowledged data
	Refusal  string   // why it cannot be tested and what to do, or ""
	Client   string   // if it can be an application's store, the start of a shell command that logs in to it
	Listing  []string // if it can be an application's store, the outline of a command that lists the effects; Pestle itself uses Client

	// SharedData has sentences if several servers keep their data in one place. Warnings has them too.
	SharedData string

	// Doubtful lists the project's other brokers of this system that may belong to the cluster, although no
	// setting that could be read says so. Warnings names them too.
	Doubtful []string

	Data map[string]string // by service, a data directory that the settings have moved out of the image's volumes
}

// Loss is a setting that loses acknowledged data in an outage.
type Loss struct {
	After  target.Outage // the mildest outage that does so
	Remedy string        // sentences that name the setting and the change
}

// Traits holds what a scenario must know of a system with its vendor's defaults.
type Traits struct {
	Recovery time.Duration // the time to work again after a crash, on a busy machine

	// Pestle does not read the next two fields. They are public through catalog.Cluster.

	Independent bool // its brokers do not talk to each other
	LosesOnKill bool // no setting makes it keep its messages in a crash
}

// system describes the images of one system. Its texts are regular expressions.
type system struct {
	Traits
	kind     string
	images   string // the repositories that hold nothing else
	programs string // the programs that start a broker

	// Any two of these signs identify a broker in an unknown image.
	names, variables, ports, health string

	// read fills in a broker from its container, and reports whether it is one.
	read func(*broker) bool
}

// systemsByRank lists first the systems that are most likely a project's main broker.
func systemsByRank() []system {
	return []system{redpandaImages(), kafkaImages(), rabbitImages(), natsImages(), pestleImages(), nsqImages(), artemisImages(), beanstalkdImages(), redisImages(), streamImages()}
}

// broker is a container that runs a broker, and a cluster of that one broker.
type broker struct {
	Container
	Cluster
	project []Container
	args    []string // the arguments of its program
	node    target.Node
	peers   string // a text with the host names of its peers and of the services that it needs
	group   string // if not empty, a value that the brokers of one cluster share
	quorum  int    // the number of brokers that its settings need
	tooFew  string // the warning for a smaller cluster

	uncopied string // the warning for a cluster of several brokers, or ""
	store    string // a path that no other server may write, or ""
	data     string // its entry in Cluster.Data, or ""

	onlyRoutes bool // it stores nothing, so its Refusal counts only if that goes for its whole cluster
	isGuessed  bool // some of its settings could not be read, so a missing one proves nothing
}

func (b *broker) refuse(format string, args ...any) {
	b.Refusal = cmp.Or(b.Refusal, "the service "+b.Service+" "+fmt.Sprintf(format, args...))
}

func (b *broker) warn(sentence string) { b.Warnings = append(b.Warnings, sentence) }

// readFile returns the text of a configuration file that the broker's command names. guesses says what
// is not known without all of it.
func (b *broker) readFile(name, guesses string) string {
	b.needFiles(name)
	f := b.file(name)
	switch {
	case f.Unsure:
		b.guess("The command of " + b.Service + " writes " + name + " in a way that Pestle cannot follow, so " + guesses + " are guesses.")
	case f.Path == "":
		b.guess("The configuration file " + name + " of " + b.Service + " is not among the project's files, so " + guesses + " are guesses.")
	}
	return f.Text
}

func (b *broker) guess(warning string) {
	b.isGuessed = true
	b.warn(warning)
}

// losesInKill warns of a setting that loses data in a kill, and keeps it for the run's diagnosis.
func (b *broker) losesInKill(sentences string) {
	b.warn(sentences)
	b.Losses = append(b.Losses, Loss{target.BrokerEnded, sentences})
}

// Recognize returns the clusters among a project's containers, the likeliest system first.
func Recognize(project []Container) (clusters []Cluster) {
	taken := map[[2]string]bool{}
	project = slices.Clone(project)
	for i, c := range project {
		project[i] = c.withWrittenFiles()
	}
	for _, s := range systemsByRank() {
		var found []*broker
		for _, c := range project {
			args, runs := s.runsIn(c)
			b := &broker{Container: c, Cluster: Cluster{Kind: s.kind, Traits: s.Traits}, project: project, args: args, node: target.Node{Service: c.Service}}
			if key := [2]string{s.kind, c.Service}; runs && !taken[key] && s.read(b) {
				found, taken[key] = append(found, b), true
			}
		}
		findSharedData(found)
		for rest := slices.Clone(found); len(rest) > 0; {
			var members []*broker
			members, rest = connected(rest)
			cluster := join(members)
			cluster.doubt(members, found)
			clusters = append(clusters, cluster)
		}
	}
	return clusters
}

// runsIn reports whether a container starts the system's server, and returns the server's arguments.
func (s system) runsIn(c Container) (args []string, runs bool) {
	if c.Job {
		return nil, false
	}
	commands := c.commands()
	for _, words := range slices.Backward(commands) {
		if len(words) > 0 && matches(`(^|/)(`+s.programs+`)$`, words[0]) {
			return words[1:], true
		}
	}
	signs := s.signsIn(c)
	if signs < 2 && !matches(`^(`+s.images+`)$`, c.Repository()) {
		return nil, false
	}
	for _, words := range commands {
		if len(commands) == 1 && (len(words) == 0 || matches(`^-|\.conf$`, words[0])) {
			return words, true
		} else if len(words) == 0 {
			continue
		}
		program := path.Base(words[0])
		ownScript := signs >= 2 && len(commands) == 1 && strings.HasSuffix(program, ".sh") && !matches(`^kafka-|connect|zookeeper|topic|creat`, program)
		if ownScript || matches(`^(docker-)?(run|start|launch|broker)(\.sh)?$`, program) {
			return words[1:], true
		}
	}
	return nil, signs >= 2 && slices.ContainsFunc(commands, func(words []string) bool { return len(words) == 0 })
}

func (s system) signsIn(c Container) (signs int) {
	for _, sign := range []bool{
		matches(`(?im)(^|[-_.])(`+s.names+`|broker|queue|mq|bus)([-_.]?(server|broker|node|primary|master|replica))?[-_.]?\d*$`, c.Service+"\n"+c.Repository()),
		matches(`(?m)^(`+s.variables+`)$`, strings.Join(slices.Collect(maps.Keys(c.Env)), "\n")),
		matches(`(?m)^(`+s.ports+`)$`, strings.Join(c.Ports, "\n")),
		matches(s.health, strings.Join(slices.Concat(c.Health, c.Command), " ")),
	} {
		if sign {
			signs++
		}
	}
	for name, value := range c.Env {
		if strings.Contains(name, "ADVERTISED") && matches(`^(`+s.variables+`)$`, name) && c.NamedIn(value) {
			signs++
		}
	}
	return signs
}

// connected splits the brokers into the cluster of the first one, and the rest.
func connected(all []*broker) (members, rest []*broker) {
	members, rest = []*broker{all[0]}, all[1:]
	for i := 0; i < len(members); i++ {
		a := members[i]
		rest = slices.DeleteFunc(rest, func(b *broker) bool {
			together := a.NamedIn(b.peers) || b.NamedIn(a.peers) || a.group != "" && a.group == b.group
			if together {
				members = append(members, b)
			}
			return together
		})
	}
	return members, rest
}

// doubt warns of the brokers that are not members, but may be.
func (c *Cluster) doubt(members, all []*broker) {
	for _, other := range all {
		mayBelong := func(b *broker) bool {
			isCopy := matches(`(?i)replica|slave|secondary|follower`, other.Service)
			return b.isGuessed || other.isGuessed || isCopy || b.NamedIn(other.Text()) && b.Service != b.Kind
		}
		if !slices.Contains(members, other) && !other.onlyRoutes && slices.ContainsFunc(members, mayBelong) {
			c.Doubtful = append(c.Doubtful, other.Service)
		}
	}
	if c.Doubtful != nil {
		c.Warnings = append(c.Warnings, "No setting that Pestle could read makes "+strings.Join(c.Doubtful, " or ")+" a replica or a peer of "+
			c.Nodes[0].Service+", so the test leaves that out. If it is one, add it to target.running.")
	}
}

func join(connected []*broker) Cluster {
	members := slices.DeleteFunc(slices.Clone(connected), func(b *broker) bool { return b.onlyRoutes })
	if len(members) == 0 {
		members = connected
	}
	c := members[0].Cluster
	for _, b := range connected {
		c.Needs = append(c.Needs, b.Service) // the brokers go again below
	}
	c.Data = map[string]string{}
	for _, b := range members {
		if !form.ValidAddress(b.node.Address) || b.node.HTTP != "" && !form.ValidAddress(b.node.HTTP) {
			b.refuse("has a listener without a fixed host and port; set the variables that it uses, or write them out")
		}
		if len(members) < b.quorum && !b.isGuessed {
			b.warn(b.tooFew)
		}
		if len(members) > 1 && b.uncopied != "" {
			b.warn(b.uncopied)
		}
		if b.data != "" {
			c.Data[b.Service] = b.data
		}
		if b.Auth.ServerName != c.Auth.ServerName || b.Auth.SkipVerify {
			c.Auth.CA, c.Auth.ServerName, c.Auth.SkipVerify = "", "", true
		}
		for _, other := range b.project {
			if other.NamedIn(b.peers) {
				c.Needs = append(c.Needs, other.Service)
			}
		}
		for _, loss := range b.Losses {
			if !slices.Contains(c.Losses, loss) {
				c.Losses = append(c.Losses, loss)
			}
		}
		c.SharedData = cmp.Or(c.SharedData, b.SharedData)
		c.Nodes, c.Refusal = append(c.Nodes, b.node), cmp.Or(c.Refusal, b.Refusal)
		c.Needs, c.Warnings = slices.Concat(c.Needs, b.Needs), slices.Concat(c.Warnings, b.Warnings)
	}
	if c.Auth.SkipVerify {
		c.Warnings = append(c.Warnings, "No PEM file of the project verifies the brokers' certificates, so the scenario accepts any. To verify them, replace skip_verify with ca.")
	}
	slices.Sort(c.Warnings)
	slices.Sort(c.Needs)
	c.Warnings, c.Needs = slices.Compact(c.Warnings), slices.DeleteFunc(slices.Compact(c.Needs), c.Has)
	return c
}

// Has reports whether a service is one of the brokers.
func (c Cluster) Has(service string) bool {
	return slices.ContainsFunc(c.Nodes, func(n target.Node) bool { return n.Service == service })
}
