package catalog_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"pestle/faults"
	"pestle/internal/testsize"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/adapter"
	"pestle/systems/catalog"
	"pestle/systems/nsqclient"
	"pestle/systems/target"
	"pestle/workload"
)

// These tests pair every system with every scenario feature and fault kind. Loading a
// scenario must reject a pair if and only if the system's adapter does not implement it.
// The tests do not trust the declarations in package target. They run the real workload
// with the feature, and ask the system's real clients whether they support each action that
// it requests. Package systemtest checks on real brokers that the supported actions work.

// subject is one case of these tests: a system under test together with one of its clients.
type subject struct {
	*testing.T
	systems.System
	target             target.Target
	client             string
	producer, consumer workload.Client
}

// probe reports whether a system's adapter implements a capability that does not show in
// its clients' actions.
type probe func(subject) bool

func always(subject) bool { return true }

func only(kinds ...string) probe {
	return func(s subject) bool { return slices.Contains(kinds, s.target.Kind) }
}

func except(kinds ...string) probe { return func(s subject) bool { return !only(kinds...)(s) } }

func implements[I any](s subject) bool {
	_, ok := s.System.(I)
	return ok
}

// declares returns a probe for a capability that needs the interface I. One interface can
// serve several capabilities, and an adapter can inherit it from another adapter. Only a real
// broker could confirm what works, so the probe also reads the declaration.
func declares[I any](c target.Capability) probe {
	return func(s subject) bool {
		_, refused := s.target.Refuses(s.client, c)
		return implements[I](s) && !refused
	}
}

// mutes reports whether producers can turn heartbeats off. Only Pestle's own NSQ client can.
func mutes(s subject) bool {
	_, ok := s.producer.(*nsqclient.Sockets)
	return ok
}

// takesKnobs reports whether a plan's size settings (target.Knobs) reach the command line of a broker.
func takesKnobs(s subject) bool {
	tuned := s.target
	tuned.Knobs = &target.Knobs{FileSize: 123456, Cache: 1}
	system, _ := catalog.Open(tuned)
	node := systems.Node{Name: "broker-1", Number: 1, Endpoints: systems.Endpoints{TCP: "127.0.0.1:1", HTTP: "127.0.0.1:2", Peer: "127.0.0.1:3"}}
	command, _ := system.Command(node, systems.Site{Dir: s.TempDir(), Nodes: []systems.Node{node}})
	return strings.Contains(strings.Join(command.Args, " "), "123456")
}

// drains reports whether the adapter implements the admin operation that moves leadership
// away from a broker. It recognizes such an adapter by its HTTP request to a path under
// /cluster/.
func drains(s subject) bool {
	system, ok := s.System.(systems.Operated)
	if !ok {
		return false
	}
	var asked atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		asked.Store(strings.HasPrefix(r.URL.Path, "/cluster/"))
	}))
	defer server.Close()
	node := systems.Node{Endpoints: systems.Endpoints{Call: server.Listener.Addr().String()}}
	return system.Operate(s.Context(), node, scenarios.Drain, "orders", "broker-1") == nil && asked.Load()
}

// replaces reports whether the adapter tries to replace a node.
func replaces(s subject) bool {
	ctx, cancel := context.WithCancel(s.Context())
	cancel()
	return !errors.Is(s.Replace(ctx, nil, systems.Node{}, systems.Node{}), systems.ErrRefused)
}

func hasCluster(s subject) bool { return s.target.Nodes > 1 }

// featureProbes maps each scenario feature to a function that reports whether a system
// supports it, apart from the client actions that it needs.
var featureProbes = map[string]probe{
	"batches": always, "edges": always, "mistakes": always, "other-topics": always, "large-messages": always, "huge-messages": always,
	"stragglers": always, "long-deferrals": always, "far-deferrals": always, "silence": always, "patience": always,
	"work": always, "touches": always, "late-answers": always, "again": always, "credit": always, "breaks": always,
	"hang-ups": always, "slow-readers": always, "absent-consumers": always, "backlog": always, "slow-reconnects": always,

	"no-heartbeats":   mutes,
	"poison-messages": takesKnobs, "mass-requeue": takesKnobs, "redrive": takesKnobs, "rebalance": takesKnobs, "replay": takesKnobs, "expiry": takesKnobs, "side-topics": takesKnobs, "drawn-topics": takesKnobs,
	"peer-streams": takesKnobs, "disk-throughput": takesKnobs, "overload": takesKnobs, "full-disks": takesKnobs,
	"aimed-requests": takesKnobs, "slow-reads": takesKnobs, "near-limits": takesKnobs, "tenants": takesKnobs, "small-files": takesKnobs, "uneven-nodes": takesKnobs, "slow-disks": takesKnobs,
	"tiny-thresholds": takesKnobs, "tiny-capacities": takesKnobs, "old-cluster": takesKnobs, "limits": takesKnobs, "long-waits": takesKnobs, "wrong-starts": takesKnobs, "one-broker": takesKnobs, "bursts": takesKnobs,
	"neighbours": implements[systems.Shared], "stalled-uploads": implements[systems.Shared], "unread-backlog": implements[systems.Shared],
	"operators":   implements[systems.Operated],
	"maintenance": drains,
	"runbooks":    drains,

	// These results are hard-coded, because only a real broker could confirm them.
	"ephemeral":     only("pestle"),
	"late-channels": except("activemq", "rabbitmq"),
}

// faultProbes maps each fault kind to sample parameters and a function that reports whether
// a system's adapter supports it. Most kinds need no support, because they are injected
// from outside.
var faultProbes = map[faults.Kind]struct {
	parameters string
	probe      probe
}{
	faults.Kill: {"for: 1s", always}, faults.Stop: {"for: 1s", always}, faults.Pause: {"for: 1s", always},
	faults.PowerLoss: {"for: 1s", always}, faults.OutOfMemory: {"for: 1s", always}, faults.CPUSlow: {"for: 1s, factor: 2", always},
	faults.DiskFull: {"for: 1s", always}, faults.DiskSlow: {"for: 1s, factor: 2", always}, faults.DiskStuck: {"for: 1s", always},
	faults.DiskReadError: {"for: 1s, rate: 5%", always}, faults.DiskWriteShort: {"for: 1s, count: 1", always}, faults.FsyncError: {"for: 1s, count: 1", always},
	faults.FileError: {`for: 1s, after: {point: "sync *"}`, always},
	faults.BitRot:    {"for: 1s, count: 1", always}, faults.MisdirectedWrite: {"for: 1s, rate: 5%", always}, faults.LostWrite: {"for: 1s, rate: 5%", always},
	faults.Cut: {"for: 1s, peer: producer", always}, faults.Clog: {"for: 1s, bytes_per_second: 1KiB", always}, faults.Jam: {"for: 1s", always},
	faults.Latency: {"for: 1s, delay: 10ms", always}, faults.Loss: {"for: 1s, rate: 5%", always}, faults.Reorder: {"for: 1s, rate: 5%, delay: 10ms", always},
	faults.Duplicate: {"for: 1s, rate: 5%", always}, faults.Refuse: {"for: 1s", always}, faults.Reset: {"times: 1", always},
	faults.HalfOpen: {"for: 1s", always}, faults.Silence: {"for: 1s", always}, faults.CutConnection: {"for: 1s", always}, faults.FileDamage: {"for: 1s", always},
	faults.ClockJump: {"for: 1s, offset: 1s", always}, faults.ClockDrift: {"for: 1s, drift: 100ppm", always}, faults.ClockFreeze: {"for: 1s", always},

	faults.Replace: {"for: 1s", replaces},

	faults.Command:     {"run: [echo]", always},
	faults.Topics:      {"count: 1", declares[systems.TopicAdmin](target.TopicAdmin)},
	faults.Reassign:    {"topic: workload", declares[systems.Administrator](target.Reassign)},
	faults.SetReplicas: {"count: 1", declares[systems.Administrator](target.SetReplicas)},
	faults.Admin:       {"action: no-such-action", only()},
	faults.Redeploy:    {"for: 1s", only()}, // it needs a Compose project

	faults.RollingRestart: {"for: 1s", always}, faults.Upgrade: {"for: 1s", declares[systems.System](target.Upgrade)},
	faults.Add: {"count: 1", declares[systems.Reconfigurable](target.Resize)}, faults.Remove: {"count: 1", declares[systems.Reconfigurable](target.Resize)},

	// These results are hard-coded, because only real brokers could confirm them. NSQ
	// brokers do not talk to each other, and Kafka does not start on an unformatted
	// directory.
	faults.Partition: {"for: 1s, shape: isolate", except("nsq")},
	faults.Corrupt:   {"for: 1s, rate: 5%", func(s subject) bool { return hasCluster(s) && except("nsq")(s) }},
	faults.Wipe:      {"for: 1s", func(s subject) bool { return hasCluster(s) && except("kafka")(s) }},
}

// eachSubject runs a test for every system with each of its clients, at up to three nodes.
func eachSubject(t *testing.T, test func(s subject)) {
	for _, kind := range target.Kinds() {
		for _, name := range append([]string{""}, kind.Clients...) {
			t.Run(strings.TrimSuffix(kind.Name+" "+name, " "), func(t *testing.T) {
				s := subject{T: t, client: name, target: target.Target{Kind: kind.Name, Nodes: min(3, slices.Max(kind.Nodes))}.Complete()}
				var err error
				if s.System, err = catalog.Open(s.target); err != nil {
					t.Fatal(err)
				}
				s.producer = s.connect(workload.ClientConfig{Name: "producer-1"})
				s.consumer = s.connect(workload.ClientConfig{Name: "consumer-a-1", Topic: "orders", Channel: "a", InFlight: 1, MsgTimeout: 5e9})
				test(s)
			})
		}
	}
}

// connect makes a real client for a broker that never answers.
func (s subject) connect(config workload.ClientConfig) workload.Client {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		s.Fatal(err)
	}
	config.Brokers = []workload.Broker{{Name: "broker-1", Address: listener.Addr().String()}}
	if config.Channel == "" { // some producers connect before they return
		listener.Close()
	}
	c, err := s.Connect(s.client, config, func(workload.Event) {})
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(func() {
		listener.Close()
		c.Stop()
	})
	return c
}

// carries reports whether the system's clients support all the given actions, such as a
// batch publish or a requeue.
func (s subject) carries(effects []workload.Effect) bool {
	for _, e := range effects {
		c := s.consumer
		if e.Kind == workload.FxSend || e.Kind == workload.FxMistake || e.Kind == workload.FxAside {
			c = s.producer
		}
		if limited, ok := c.(workload.Limited); ok {
			if limited.Check(e) != nil {
				return false
			}
		} else if _, native := c.(*nsqclient.Sockets); !native {
			s.Fatalf("%T does not say which effects it implements; wrap it with adapter.Implementing", c)
		}
	}
	return true
}

// load loads a scenario for this system and client, with the given YAML as its fourth line.
func (s subject) load(line string) (scenarios.Scenario, error) {
	return load(s.target, s.client, line)
}

func load(t target.Target, client, line string) (scenarios.Scenario, error) {
	if client == "" {
		client = "pestle"
	}
	if !strings.HasPrefix(line, "faults:") { // the default would add channels with needs of their own
		line += "\nfaults: []"
	}
	source := fmt.Sprintf("name: pair\ntarget: {kind: %s, nodes: %d}\nworkload: {client: %s, channels: [{name: a, consumers: 2, in_flight: 2}]}\n%s\nproperties: [no-data-corruption]\n",
		t.Kind, t.Nodes, client, line)
	return scenarios.Parse("pair.yaml", []byte(source), nil)
}

// expect loads a scenario that contains the given YAML line. If the system does not
// implement what the line asks for, loading must fail and give the line's position.
func (s subject) expect(line string, implemented bool) {
	s.Helper()
	scenario, err := s.load(line)
	switch {
	case err == nil && !implemented:
		s.Errorf("%s is accepted, but the adapter does not implement it", line)
	case err != nil && implemented:
		s.Errorf("%s is implemented, but refused: %v", line, err)
	case err != nil && !strings.HasPrefix(err.Error(), "pair.yaml:4:"):
		s.Errorf("the refusal of %s does not name its line: %v", line, err)
	case err == nil:
		plan, err := scenarios.Expand(scenario, 1)
		if err == nil {
			err = plan.RunsIn(scenario.Worlds[0])
		}
		if err != nil {
			s.Errorf("%s is accepted, but its plan is not: %v", line, err)
		}
	}
}

// featureNames reads the features from the scenario schema, which follows the key table.
func featureNames(t *testing.T) []string {
	var schema struct {
		Properties struct {
			Features struct{ Properties map[string]any }
		}
	}
	data, err := os.ReadFile("../../scenarios/schema.json")
	if err == nil {
		err = json.Unmarshal(data, &schema)
	}
	if err != nil {
		t.Fatal(err)
	}
	return slices.Sorted(maps.Keys(schema.Properties.Features.Properties))
}

// planWith returns a plan for Pestle's own broker, which supports everything.
func planWith(t *testing.T, line string) scenarios.Plan {
	scenario, err := load(target.Target{Kind: "pestle", Nodes: 3}, "", line)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := scenarios.Expand(scenario, 1)
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

// effectsOf runs the plan's clients for a few simulated minutes in which every send is
// acked and messages keep arriving. It returns one example of each kind of action that they
// request.
func effectsOf(t *testing.T, plan scenarios.Plan) []workload.Effect {
	sorts := map[string]workload.Effect{}
	for _, name := range []string{"producer-1", "consumer-a-2"} {
		config, err := plan.Client(name)
		if err != nil {
			t.Fatal(err)
		}
		if producer, ok := config.(workload.ProducerConfig); ok { // small payloads are faster and lead to the same kinds of client action
			producer.MinSize, producer.MaxSize, producer.EdgePermille = 1, 1, 0
			config = producer
		}
		m, _, err := config.Resume(nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		pending := []workload.Event{{Kind: workload.EvStart}}
		for step := uint64(1); step <= 600; step++ {
			var fx workload.Effects
			for _, e := range pending {
				m.Step(int64(step)*500e6, e, &fx)
			}
			body, _ := workload.Message{ID: workload.ID{Producer: 1, Counter: step}, Topic: plan.Workload.Topic}.Encode()
			pending = []workload.Event{{Kind: workload.EvDelivery, Delivery: workload.Delivery{Token: step, Position: fmt.Sprint(step), Attempts: 1, Body: body}}}
			for _, e := range fx.List {
				for _, one := range e.Sends {
					pending = append(pending, workload.Event{Kind: workload.EvAck, ID: one.ID, Try: one.Try})
				}
				if e.Kind != workload.FxState && e.Kind != workload.FxHistory {
					sorts[fmt.Sprint(e.Kind, adapter.Needs(e))] = e
				}
			}
		}
	}
	return slices.Collect(maps.Values(sorts))
}

func TestStaticEveryFeatureHasAProbe(t *testing.T) {
	names := featureNames(t)
	if want := slices.Sorted(maps.Keys(featureProbes)); !slices.Equal(names, want) {
		t.Fatalf("the features are %v, but featureProbes has %v; a new one also needs its capabilities in package target", names, want)
	}
}

func TestEverySystemWithEveryFeature(t *testing.T) {
	testsize.Large(t)
	names := slices.Sorted(maps.Keys(featureProbes))
	plans, effects := map[string]scenarios.Plan{}, map[string][]workload.Effect{}
	for _, name := range names {
		plans[name] = planWith(t, "features: {"+name+": 100%}")
		effects[name] = effectsOf(t, plans[name])
	}
	eachSubject(t, func(s subject) {
		for _, name := range names {
			implemented := s.carries(effects[name]) && featureProbes[name](s)
			// A client library is allowed no scenario features, because it is there to
			// test that library's own behaviour.
			s.expect("features: {"+name+": 0.1%}", implemented && s.client != "go-nsq" && s.client != target.GoLibrary)

			// Plan.Supported must give the same answer for a hand-built plan.
			plan := plans[name]
			knobs, disk := plan.Target.Knobs, plan.Target.Disk
			plan.Target, plan.Workload.Client, plan.Features = s.target, s.client, nil
			if name != "stragglers" && name != "backlog" { // these two features set the broker's sizes only if it is Pestle's own
				plan.Target.Knobs, plan.Target.Disk = knobs, disk
			}
			if err := plan.Supported(); (err == nil) != implemented {
				s.Errorf("a plan with %s: implemented is %v, but Supported returns %v", name, implemented, err)
			}
		}
	})
}

func TestStaticEverySystemWithEveryFaultKind(t *testing.T) {
	eachSubject(t, func(s subject) {
		if s.client != "" {
			return
		}
		for _, spec := range faults.Kinds() {
			fault, listed := faultProbes[spec.Kind]
			if !listed {
				s.Fatalf("faultProbes has no %s; if not every system can be given it, it also needs a capability in package target", spec.Kind)
			}
			s.expect(fmt.Sprintf("faults: [{kind: %s, target: broker, chance: 30%%, %s}]", spec.Kind, fault.parameters), fault.probe(s))
		}
	})
}

// The declared capabilities match what the clients implement, for every kind of client
// action. That includes actions that a scenario can request only under "workload", and not
// under "features".
func TestStaticClientsImplementWhatIsDeclared(t *testing.T) {
	effects := []workload.Effect{
		{Kind: workload.FxSend, Sends: make([]workload.Send, 2)},
		{Kind: workload.FxSend, Sends: make([]workload.Send, 1), Delay: 1e6},
		{Kind: workload.FxRequeue, Delay: 1e6},
	}
	for kind := workload.FxSend; kind < workload.FxDone; kind++ {
		e := workload.Effect{Kind: kind}
		if kind != workload.FxSend && kind != workload.FxFinish && len(adapter.Needs(e)) == 0 {
			t.Errorf("adapter.Needs does not know effects of kind %d", kind)
		}
		effects = append(effects, e)
	}
	eachSubject(t, func(s subject) {
		for _, e := range effects {
			refusal, refused := s.target.Refuses(s.client, adapter.Needs(e)...)
			if carries := s.carries([]workload.Effect{e}); carries == refused {
				s.Errorf("%v: the client accepts it: %v; the declaration refuses it: %v %s", adapter.Needs(e), carries, refused, refusal.Why)
			}
		}
	})
}
