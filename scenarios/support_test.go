package scenarios

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"pestle/faults"
	"pestle/systems/target"
)

func parseLines(lines string, settings ...string) (Scenario, error) {
	return Parse("s.yaml", []byte("name: s\n"+lines+"\n"), settings)
}

func mustParse(t *testing.T, lines string, settings ...string) Scenario {
	t.Helper()
	s, err := parseLines(lines, settings...)
	if err != nil {
		t.Fatalf("%s\n%v", lines, err)
	}
	return s
}

const (
	runningRedis  = "target: {kind: redis, running: [{address: \"127.0.0.1:1\"}]}\n"
	runningPestle = "target: {running: [{address: \"127.0.0.1:1\", http: \"127.0.0.1:2\"}]}\n"
	killMetadata  = "faults: [{kind: kill, target: metadata-leader, for: 1s}]"
)

// TestRefusals covers scenarios that are rejected because of how the system is configured.
// Package catalog already tests each kind of system with every feature and fault.
func TestRefusals(t *testing.T) {
	for _, c := range []struct{ name, lines, setting, want string }{
		{"a feature", "target: {kind: kafka}\nfeatures: {hang-ups: 30%}", "",
			"s.yaml:3:22: features.hang-ups cannot be used with kafka: Pestle's client for this system cannot close a connection instead of answering a delivery; remove it, or use --set features.hang-ups=0%"},
		{"a feature by --set", "target: {kind: nats}", "features.tenants=1%", "--set features.tenants=1%: features.tenants cannot be used with nats"},
		{"a system by --set", "features: {again: 1%}", "target.kind=redis", "s.yaml:2:19: features.again cannot be used with redis"},
		{"a drawn setting", "target: {kind: nats, settings: {retention: [limits, interest]}}\nfeatures: {late-channels: 1%}", "",
			"s.yaml:3:27: features.late-channels cannot be used with target.settings.retention interest"},
		{"a client", "workload: {client: http}\nfeatures: {no-heartbeats: 1%}", "", "s.yaml:3:27: features.no-heartbeats cannot be used with workload.client http"},
		{"a client of another system", "target: {kind: redis}\nworkload: {client: http}", "", "s.yaml:3:20: workload.client is http, which does not support redis"},
		{"maintenance without a cluster", "features: {maintenance: 1%}", "", "s.yaml:2:25: features.maintenance needs other brokers to take over leadership, but the target has only one broker: set target.nodes"},
		{"sizes of a running broker", runningPestle + "features: {small-files: 1%}", "", "s.yaml:3:25: features.small-files cannot be used with target.running"},
		{"a fault in a mix", "target: {kind: nsq, nodes: 3}\nfew: {faults: 0..1}\nfaults: [{kind: replace, target: broker, for: 1s, chance: 1%}]", "",
			"s.yaml:4:17: faults.0.kind is replace, which cannot be used with nsq"},
		{"growing a standalone server", "target: {kind: nats}\nfaults: [{kind: add, target: broker}]", "", "s.yaml:3:17: faults.0.kind is add, which cannot be used with target.nodes 1: a standalone server"},
		{"two channels of a work queue", "target: {kind: nats, settings: {retention: workqueue}}\nworkload: {channels: [{name: a}, {name: b}]}", "",
			"workload.channels has 2 channels, which cannot be used with target.settings.retention workqueue"},
		{"a selector", "target: {kind: nsq, nodes: 3}\nfaults: [{kind: kill, target: followers, for: 1s}]", "", "s.yaml:3:31: faults.0.target is followers, which cannot be used with nsq"},
		{"a link between brokers", "target: {kind: nsq, nodes: 3}\nfaults: [{kind: cut, target: broker-1, peer: broker-2, for: 1s}]", "", "s.yaml:3:46: faults.0.peer is broker-2, which cannot be used with nsq"},
		{"a selector and a setting", "target: {kind: kafka, nodes: 3, settings: {controller: apart}}\n" + killMetadata, "",
			"s.yaml:3:31: faults.0.target is metadata-leader, which cannot be used with target.settings.controller apart"},
		{"a chance on a running cluster", runningRedis + "faults: [{kind: disk-full, target: broker, for: 1s, chance: 1%}]", "",
			"s.yaml:3:17: faults.0.kind is not supported: Pestle cannot inject this disk-full fault into the brokers of target.running"},
		{"no world for a running cluster", runningRedis + "faults: [{kind: loss, target: producer, for: 1s, rate: 5%}]", "", "faults.0 is not supported: the proxy"},
		{"a foreign disk in containers", "target: {kind: redis}\nworlds: [docker]\nfaults: [{kind: power-loss, target: broker, for: 1s}]", "",
			"faults.0 is not supported: a power-loss fault needs a container with CAP_SYS_ADMIN, which attaches a loop device on the engine's machine; to permit that, add power-loss to compose.allow"},
		{"no world for two faults", "target: {kind: redis}\nfaults: [{kind: power-loss, target: broker, for: 1s}, {kind: out-of-memory, target: broker, for: 1s}]", "", "no other value of --world can run the scenario"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if _, err := parseLines(c.lines, strings.FieldsFunc(c.setting, func(r rune) bool { return r == '\n' })...); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v\nwant %s", err, c.want)
			}
		})
	}
}

// A key or fault that is disabled (0%) requires nothing of the system under test, so --set
// can switch off an unsupported one.
func TestSwitchedOffIsAccepted(t *testing.T) {
	s := mustParse(t, `target: {kind: rabbitmq, nodes: 3}
workload: {consume: always, defer: {share: 0%, by: 1s}, channels: [{name: a, forget: 0%}]}
features: {hang-ups: 0%}
faults: [{kind: replace, target: broker, for: 1s, chance: 0%}]`)
	if p := expand(t, s, 1); len(p.Features)+len(p.Faults) > 0 {
		t.Errorf("the plan has %v and %v", p.Features, p.Faults)
	}
}

func TestCapabilitiesNameKeys(t *testing.T) {
	for _, c := range target.Capabilities() {
		for _, path := range c.Keys {
			if _, known := keys().At(path); !known {
				t.Errorf("%s is needed by %s, which is no key", c.Name, path)
			}
		}
	}
}

// The scenario features "backlog" and "stragglers" normally shrink the broker's journal
// files. They must also work on an external broker, whose files cannot be configured.
func TestBacklogOnARunningBroker(t *testing.T) {
	if err := expand(t, mustParse(t, runningPestle+"features: {backlog: 100%, stragglers: 100%}"), 1).Validate(); err != nil {
		t.Error(err)
	}
}

// A stored plan that its system does not support can be read, but not run.
func TestUnsupportedPlanIsReadButNotRun(t *testing.T) {
	good := expand(t, mustParse(t, "target: {kind: nats, nodes: 3}\nfaults: [{kind: kill, target: broker-1, for: 1s}]"), 1)
	for want, change := range map[string]func(*Plan){
		"fault 1: the first drain cannot be used with nats": func(p *Plan) {
			p.Faults[0].Kind, p.Faults[0].First, p.Faults[0].Away = faults.RollingRestart, faults.FirstDrain, 0
		},
		"hang_up_permille of consumer-ordered-1 cannot be used with nats": func(p *Plan) { p.Workload.Consumers[0].HangUpPermille = 10 },
		"the client is go-nsq, which does not support nats":               func(p *Plan) { p.Workload.Client = "go-nsq" },
	} {
		p, _ := ParsePlan(good.Canonical())
		change(&p)
		stored, err := ParsePlan(p.Canonical())
		if err != nil {
			t.Fatal(err)
		}
		if err := stored.RunsIn(WorldProcess); !errors.Is(err, ErrUnsupported) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v\nwant %s", err, want)
		}
	}
}

// Expand must check capabilities again, because a Go caller can change the target after the
// scenario was loaded.
func TestExpandChecksThePlan(t *testing.T) {
	s := mustParse(t, "features: {hang-ups: 100%}")
	s.Target = Target{Kind: "redis"}.Complete()
	if _, err := Expand(s, 1); !errors.Is(err, ErrUnsupported) {
		t.Errorf("Expand returns %v", err)
	}
}

// If a scenario lists a world, here docker, that cannot inject disk faults into a
// third-party system, that world is dropped and the others stay.
func TestWorldThatIsNotOffered(t *testing.T) {
	s := mustParse(t, "target: {kind: redis}\nworlds: [process, docker]\nfaults: [{kind: disk-full, target: broker, for: 1s}]")
	if err := s.RunsIn(WorldDocker); !slices.Equal(s.Worlds, []string{WorldProcess}) || err == nil || !strings.HasPrefix(err.Error(), "s.yaml:4:") {
		t.Errorf("it runs in %v; in docker: %v", s.Worlds, err)
	}
	if expand(t, s, 1).RunsIn(WorldDocker) == nil {
		t.Error("its plan runs in docker")
	}
}

// Each error for a rejected scenario gives advice, and following the advice gives a
// scenario that produces a plan.
func TestAdviceCanBeFollowed(t *testing.T) {
	const (
		first = "target: {nodes: 3}\nphases: {chaos: 10m, quiet: {every: 4m, for: 10s}}\nfaults:\n  - {name: first, kind: stop, target: broker-1, for: 22s}\n"
		again = first + "  - {kind: stop, target: broker-1, for: 25s, after: {fault: first, delay: 15s}}"
	)
	for _, c := range []struct {
		name, lines, advice, never string
		followed                   []string
	}{
		{"a delay beyond its limit", strings.Replace(again, "22s", "90s", 1), "shorten first to 59s and set after.delay to 1m", "wait longer", []string{"faults.0.for=59s", "faults.1.after.delay=1m"}},
		{"no other broker", "faults: [{name: a, kind: pause, target: broker, for: 1s}, {kind: disk-stuck, target: broker, for: 1s, after: {fault: a}}]",
			"wait longer with after.delay", "name another", []string{"faults.1.after.delay=2s"}},
		{"a required peer", "target: {nodes: 3}\nfaults: [{kind: cut, target: leader, peer: brokers, for: 1s}]", "such as producer", "leave it out", []string{"faults.0.peer=producer"}},
		{"a system without a cluster", "target: {kind: beanstalkd}\nfaults: [{kind: kill, target: brokers, for: 1s}]", "beanstalkd supports only one broker", "target.nodes", []string{"faults.0.target=broker"}},
		{"one running broker", runningRedis + "faults: [{kind: silence, target: leader, for: 1s}]", "list the other brokers under target.running", "target.nodes",
			[]string{`target.running=[{address: "a:1"}, {address: "b:1"}]`}},
		{"more nodes would not help", "target: {kind: nsq}\nfaults: [{kind: replace, target: broker, for: 1s}]", "cannot be used with nsq", "target.nodes", []string{"faults=[]"}},
		{"a ring", "target: {kind: nats, nodes: 3}\nfaults: [{kind: partition, shape: ring, target: broker, for: 1s}]", "use another shape", "target.nodes", []string{"faults.0.shape=bridge"}},
		{"allowed targets", "target: {kind: nsq, nodes: 3}\nfaults: [{kind: kill, target: leadr, for: 1s}]", "majority", "leader", []string{"faults.0.target=majority"}},
		{"not-early on a log", "target: {kind: kafka}\nproperties: [not-early]", "remove not-early from properties", "workload.defer", []string{"properties=[no-data-loss]"}},
		{"not-early without deferrals", "target: {kind: nats}\nproperties: [not-early]", "set a channel's requeue and requeue_delay", "workload.defer",
			[]string{"workload.channels.1.requeue=1%", "workload.channels.1.requeue_delay=1s"}},
		{"a fault longer than any gap", "faults: [{kind: pause, target: broker, for: 40s}]", "when: last", "make chaos longer", []string{"faults.0.when=last"}},
		{"a chaos shorter than two windows", "phases: {chaos: 10s}\nfaults: []", "phases.quiet.every and phases.quiet.for", "every shorter", []string{"phases.quiet={every: 5s, for: 3s}"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, err := parseLines(c.lines)
			if err == nil {
				_, err = Expand(s, 1)
			}
			if err == nil || !strings.Contains(err.Error(), c.advice) || strings.Contains(err.Error(), c.never) {
				t.Errorf("got %v\nwant the advice %q, and not %q", err, c.advice, c.never)
			}
			expand(t, mustParse(t, c.lines, c.followed...), 1)
		})
	}
}

// An error about a default value, which the user never wrote, still gives a position in the
// user's file.
func TestErrorsAboutDefaults(t *testing.T) {
	for _, c := range []struct{ lines, setting, begins, ends string }{
		{"workload: {producers: {count: 8, rate: 5000/s, pending: 100}}", "faults=[]", "s.yaml:2:12: workload.channels.1.work is 100ms",
			"(this value is a default, because the scenario has no workload.channels; add that key, or use --set workload.channels.1.work=VALUE)"},
		{"about: x", "workload.consume=after-chaos", "s.yaml:1:1: workload.channels has 2 channels",
			"(this value is a default, because the scenario has no workload.channels; add that key, or use --set workload.channels=VALUE)"},
		{"workload: {producers: {count: 8, rate: 5000/s, pending: 100}}", "about=x", "faults: hazards:", "list the faults to run without it)"},
		{"workload: {consume: after-chaos}", "faults.0.kind=reset", "s.yaml:1:1: faults.0.for does not apply to a reset fault",
			"(this value is a default, because the scenario has no faults; add that key, or use --set faults.0.for=VALUE)"},
		{"phases: {quiet: {every: 10s}}", "about=x", "s.yaml:2:18: phases.quiet.for is 12s",
			"(this value is a default; set it in the scenario, or use --set phases.quiet.for=VALUE)"},
		{"phases: {quiet: {for: 30s}}", "about=x", "s.yaml:2:23: phases.quiet.for is 30s", "set phases.quiet.every to more than its default"},
		{"phases: {recovery: 20s}", "about=x", "s.yaml:2:20: phases.recovery is 20s", "that length is the default, so increase phases.quiet.for, and keep phases.quiet.every longer than it"},
		{"faults: []", "workload.channels.1.work=10s", "--set workload.channels.1.work=10s: workload.channels.1.work is 10s", "in_flight"},
	} {
		_, err := parseLines(c.lines, c.setting)
		if err == nil || !strings.HasPrefix(err.Error(), c.begins) || !strings.HasSuffix(err.Error(), c.ends) {
			t.Errorf("got %v\nwant %s … %s", err, c.begins, c.ends)
		}
	}
}

func TestNotes(t *testing.T) {
	const kafka = "target: {kind: kafka, nodes: 3, settings: {controller: [brokers, apart]}}\n" + killMetadata
	for _, c := range []struct{ name, lines, setting, want string }{
		{"default faults", "about: x", "about=x", `scenario s has no faults key, so it uses "faults: hazards". For no faults, write "faults: []".`},
		{"default faults without consumers", "workload: {consume: after-chaos}", "about=x", "it uses the default faults:\n  pause a broker, up to 5 times, for 1200ms..1500ms\n"},
		{"default faults without commands", runningRedis, "about=x", "every plan leaves a fault out: a kill fault requires target.running.0.kill"},
		{"no faults", "faults: []", "about=x", ""},
		{"no faults by --set", "about: x", "faults=[]", ""},
		{"a missing command", runningRedis + "faults: [{kind: kill, target: broker, for: 1s, chance: 50%}]", "about=x", "faults.0 is left out of every plan: a kill fault requires target.running.0.kill"},
		{"a drawn setting", kafka, "about=x", ""},
		{"a pinned setting", kafka, "target.settings.controller=apart", "s.yaml:3:31: faults.0.target is metadata-leader, so this fault has no effect in runs with target.settings.controller apart"},
		{"a point of another broker", "target: {kind: nsq}\nfaults: [{kind: kill, target: broker, for: 1s, after: {point: ack}}]", "about=x", "with nsq the kill fault starts at a random time instead"},
		{"a feature without consumers for it", "faults: []\nworkload: {channels: [{name: a}]}", "features.again=5%", "features.again has no effect"},
	} {
		if got := strings.Join(mustParse(t, c.lines, c.setting).Notes(), "\n"); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got\n%s\nwant\n%s", c.name, got, c.want)
		}
	}
}

// An NSQ plan stored by release 0.1.0, which has no settings, is read unchanged.
func TestPlanOfTheFirstRelease(t *testing.T) {
	stored, err := os.ReadFile("testdata/0.1.0-nsq-safe.json")
	if err != nil {
		t.Fatal(err)
	}
	p, err := ParsePlan(stored)
	if err == nil {
		err = p.RunsIn(WorldProcess)
	}
	if err != nil || string(p.Canonical()) != string(stored) {
		t.Errorf("%v\n%s", err, p.Canonical())
	}
}
