package generator

import (
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/history/queue"
	"pestle/history/random"
	"pestle/scenarios"
	"pestle/systems/target"
)

const (
	millisecond = int64(1_000_000)
	second      = 1000 * millisecond
	hour        = 3600 * second

	prefix = "side-"
	// MostReady is the highest RDY count that a consumer sends.
	MostReady = 50
	// largestRequest limits the bytes of one publish.
	largestRequest = 12 << 10
)

// Owns reports whether a topic or client name is one of the generator's.
func Owns(name string) bool { return strings.HasPrefix(name, prefix) }

// Config describes the generator's topics, and what it must know about the brokers.
type Config struct {
	Seed    uint64
	Kinds   []string // entries of scenarios.Workload.SideTopics; a drawn one stands for two topics
	Process string   // the name by which fault events refer to the TCP clients; "" if no fault reaches them

	MaxReady   int64 // the highest RDY count that the brokers allow
	MaxRequest int   // the size of the largest publish that they accept, in bytes
	MaxLevel   int   // the highest feature level that the cluster can reach in this run
	TrueClocks bool  // no fault changes a broker's clock, so a request may name a time of day
	FewKeys    bool  // the brokers remember fewer idempotency keys than usual
	SharedKeys int   // how many the topics of a group share in that case
	Aims       bool  // the clients of drawn topics act on what the world reports to PassedAt

	round int // how many rounds came before; see Rounds

	Tenants   int       // the number of tenants
	Inspector Inspector // required if there are any
}

// ConfigOf returns the configuration for the given side topics of a plan.
func ConfigOf(p scenarios.Plan, kinds []string) Config {
	has := func(class faults.Class) bool {
		return slices.ContainsFunc(p.Faults, func(f faults.Fault) bool {
			spec, _ := faults.Find(f.Kind)
			return spec.Class == class
		})
	}
	c := Config{
		Seed: p.Seed, Kinds: kinds, MaxReady: MostReady, MaxRequest: largestRequest, MaxLevel: target.MaxLevel,
		TrueClocks: !has(faults.OfClock),
	}
	if k := p.Target.Knobs; k != nil && k.Largest > 0 {
		c.MaxReady, c.MaxRequest = min(k.Ready, MostReady), min(int(k.Largest), largestRequest)
	}
	if p.Target.Level != 0 && !has(faults.OfOperation) {
		c.MaxLevel = p.Target.Level
	}
	return c
}

// Generator runs the side topics of one run.
type Generator struct {
	Config
	world World
	draws *random.Stream // for the choices that belong to no topic

	topics    []*topic // including the dead-letter topics
	messages  int      // how many there have been
	undealt   []theme
	points    map[string]*point
	tenants   []*tenant
	resting   bool   // the tenants do nothing
	preferred string // the broker to which requests go while an aimed action starts; "" for any
	sockets   map[Conn]*socket

	level                          int // the feature level that every broker has reached; 0 until it is known
	requests, subscribers, writers int // how many requests, consumer connections and producer connections there have been
	pending                        int // requests without a result
	ending
}

// New returns a generator.
func New(c Config, w World) *Generator {
	return &Generator{Config: c, world: w, draws: random.New(c.Seed, "generator"), sockets: map[Conn]*socket{}, points: map[string]*point{}}
}

// Start finds out the cluster's feature level, and then creates the topics and starts their
// clients.
func (g *Generator) Start() {
	if g.Tenants > 0 {
		g.startTenants()
	}
	if len(g.Kinds) == 0 {
		return
	}
	for _, kind := range g.Kinds {
		if g.addTopic(g.topicName(kind)).kind = kind; scenarios.IsDrawnTopic(kind) {
			g.addTopic(g.topicName(kind + "b")).kind = kind
		}
	}
	g.watchLevel()
}

// watchLevel asks all brokers for the feature level, until it cannot rise any more.
func (g *Generator) watchLevel() {
	brokers := g.world.Brokers()
	open, least, members := len(brokers), g.MaxLevel, 0
	again := func() {
		pause := second
		if g.level == 0 {
			pause = 100 * millisecond
		}
		if g.level < g.MaxLevel {
			g.later(pause, g.watchLevel)
		}
	}
	if open == 0 {
		again()
	}
	for _, broker := range brokers {
		g.exchange(broker, Request{Method: get, Target: "/cluster"}, func(r Response) {
			status := decode[clusterJSON](r)
			least, members = min(least, status.Level), max(members, len(status.Members))
			if open--; open > 0 || g.stopped {
				return
			}
			if len(brokers) < members { // a broker that is down may be behind
				least = min(least, 1)
			}
			if least > g.level {
				g.reach(least)
			}
			again()
		})
	}
}

// reach records that every broker has reached a feature level, and lets the topics use it.
func (g *Generator) reach(level int) {
	before := g.level
	g.level = level
	g.record(&queue.Level{Least: level, Most: g.MaxLevel, FewKeys: g.FewKeys})
	for _, t := range g.topics {
		switch {
		case t.kind == "":
		case !t.started && (level >= 2 || scenarios.IsDrawnTopic(t.kind)):
			t.start(t.profileOf(t.kind))
		case t.started && before < 2:
			t.setUp(func() {})
		}
	}
}

// anyBroker returns a random broker that is serving, or "" if there is none.
func (g *Generator) anyBroker() string {
	brokers := g.world.Brokers()
	switch {
	case len(brokers) == 0:
		return ""
	case slices.Contains(brokers, g.preferred):
		return g.preferred
	}
	return pick(g.draws, brokers...)
}

// later starts new work after a delay, unless the generator has been stopped by then.
func (g *Generator) later(delay int64, do func()) {
	g.world.After(delay, func() {
		if !g.stopped {
			do()
		}
	})
}

func (g *Generator) record(r queue.Record) { g.world.Note(queue.Encode(r)) }

// complain reports a response that no correct broker sends.
func (g *Generator) complain(broker, what string) {
	if g.Inspector != nil {
		g.Inspector.Report(broker, what)
		return
	}
	g.world.Note(history.Event{Ev: history.Note, What: history.NoteInvariant, Target: broker, Text: history.InvariantNeighbours + ": " + what})
}

func pick[T any](r *random.Stream, list ...T) T { return list[r.Below(int64(len(list)))] }

// deal removes a random item from those that are left, and starts again with all when none is. A short
// run thus gets more different items than from pick.
func deal[T any](r *random.Stream, left *[]T, all []T) T {
	if len(*left) == 0 {
		*left = slices.Clone(all)
	}
	i := int(r.Below(int64(len(*left))))
	item := (*left)[i]
	*left = slices.Delete(*left, i, i+1)
	return item
}

// drawDuration returns a whole number of milliseconds that is well below, near or well above the
// length of an election, which is 0.4 to 0.8 s.
func drawDuration(r *random.Stream) int64 {
	limits := pick(r, [2]int64{10, 300}, [2]int64{300, 1500}, [2]int64{1500, 5000})
	return r.Between(limits[0], limits[1]) * millisecond
}

// drawShare returns a probability in permille. It is above 0 with the given probability.
func drawShare(r *random.Stream, chance int64) int64 {
	if !r.Permille(chance) {
		return 0
	}
	return pick[int64](r, 100, 300, 600, 1000)
}
