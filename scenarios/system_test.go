package scenarios

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"pestle/internal/form/formtest"
	"pestle/internal/testsize"
	"pestle/systems/target"
)

const smallSystem = `name: beans
start: [server, "{port}", "{sync}"]
client: [python3, client.py]
settings: {sync: {choices: [0, 50]}}
`

const fullSystem = `name: full
about: Uses every key.
nodes: [5, 3]
start: [server, --save, "", "{log}", "{peers}", "{files}/a.conf"]
prepare: [format, "{data}"]
client: ["{here}/client", "{sync}"]
env: {NODE_ID: "{number}", LEVEL: 3}
files:
  a.conf: |
    store { dir: "{data}", home: ${HOME}, raw: {{raw}} }
stop_codes: [1]
can: [touch, leader]
settings:
  sync: {about: When to sync., choices: [always, 50]}
  log: {choices: {on: [--log, "{data}"], off: []}}
peers: {each: [--peer, "{name}={peer}"], self: false}
promises: {order: partition, available: true, not: {not-early: it has no delays}}
`

// loadWithSystem writes a scenario and a system file into different directories, and loads
// the scenario. It also returns the system file's directory.
func loadWithSystem(t *testing.T, system, scenario string, settings ...string) (Scenario, string, error) {
	t.Helper()
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "sys"), 0o755); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"sys/system.yaml": system, "s.yaml": "name: s\ntarget:\n  file: sys/system.yaml\n" + scenario} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	s, err := Load(filepath.Join(dir, "s.yaml"), settings)
	return s, filepath.Join(dir, "sys"), err
}

func TestPlanContainsTheSystemFile(t *testing.T) {
	s, dir, err := loadWithSystem(t, fullSystem, "  settings: {sync: 50}\n")
	if err != nil {
		t.Fatal(err)
	}
	plan, err := Expand(s, 1)
	if err != nil {
		t.Fatal(err)
	}
	got := plan.Target
	if got.Kind != "file:full" || got.Size() != 3 || got.Description.Dir != dir || !reflect.DeepEqual(got.Settings, map[string]string{"sync": "50", "log": "on"}) {
		t.Errorf("the target is %+v", got)
	}
	if !reflect.DeepEqual(s.Worlds, []string{WorldProcess}) {
		t.Errorf("the worlds are %v", s.Worlds)
	}
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	stored, err := ParsePlan(plan.Canonical())
	if err != nil || !reflect.DeepEqual(stored.Target, got) {
		t.Fatalf("without the file, the stored plan has the target %+v, %v", stored.Target, err)
	}
	if stored.Target.Description.Start[0] = "other"; stored.Hash() == plan.Hash() {
		t.Error("the plan's hash does not cover the start command")
	}
	for from, to := range map[string]string{`"nodes":[3,5]`: `"nodes":[]`, `"{peers}"`: `"{pears}"`, `"a.conf":`: `"../a":`, "file:full": "kafka", `["on","off"]`: `["on"]`} {
		if _, err := ParsePlan(bytes.Replace(plan.Canonical(), []byte(from), []byte(to), 1)); err == nil {
			t.Errorf("a plan with %s is accepted", to)
		}
	}
}

func TestSystemFileErrors(t *testing.T) {
	for _, c := range []struct{ from, to, want string }{
		{"start:", "starts:", `system.yaml:2:1: unknown key "starts" in the system file; did you mean "start"?`},
		{"client: [python3, client.py]\n", "", `key "client" is missing`},
		{`"{port}"`, `"{prot}"`, `system.yaml:2:17: start.1 has the unknown placeholder {prot}; did you mean "port"?`},
		{`"{port}"`, `{port}`, `system.yaml:2:18: start.1 is a mapping, because YAML reads braces that way; put a placeholder in quotes, as in "{port}"`},
		{"[python3, client.py]", "python3 client.py", "system.yaml:3:9: client must be a list"},
		{"[python3, client.py]", "[]", "client is empty"},
		{"client.py", `"{port}"`, "client.1 uses {port}, which belongs to a node"},
		{"[0, 50]", "[0, 0]", `lists "0" twice`},
		{"[0, 50]", "[]", "has 0 values"},
		{"[0, 50]", `{a: ["{sync}"]}`, "settings.sync.choices.a.0 uses {sync}, which is not available"},
		{"{sync: {", "{port: {", "is taken by the placeholder {port}"},
		{"{choices: [0, 50]}", "[0, 50]", "settings.sync must be a mapping"},
		{"[0, 50]}}", "{a: [x]}}}\nenv: {A: \"{sync}\"}", "system.yaml:5:7: env.A uses {sync}, which stands for several arguments"},
		{"name: beans", "name: beans\nfiles: {../x: y}", "and no directory"},
		{"name: beans", "name: beans\nfiles: {a.conf: \"{dta}\"}", `system.yaml:2:9: files.a.conf has the unknown placeholder {dta}; did you mean "data"?`},
		{"name: beans", "name: beans\nenv: {A: 1, A: 2}", "env.A appears twice"},
		{"name: beans", "name: beans\ncan: [reque]", `did you mean "requeue"?`},
		{"name: beans", "name: beans\ncan: [wipe]", "a single node has no other copy"},
		{"name: beans", "name: beans\nlog: {serious: ['']}", `log.serious has the value ""`},
		{"name: beans", "name: beans\nlog: {serius: [x]}", `did you mean "serious"?`},
		{"name: beans", "name: beans\nstop_signal: SIGKILL", "SIGINT"},
		{"name: beans", "name: beans\nuser: a b", "must be a user name"},
		{"name: beans", "name: beans\nuser: ''", "is empty"},
		{"name: beans", "name: beans\nstop_codes: [x]", "must be an exit code"},
		{"name: beans", "name: beans\npromises: {available: maybe}", "write true or false"},
		{"name: beans", "name: beans\npromises: {not: {puntual: x}}", `did you mean "punctual"?`},
		{smallSystem, "name: s\ntarget: {kind: nats}", "is a scenario, not a system file"},
	} {
		_, _, err := loadWithSystem(t, strings.Replace(smallSystem, c.from, c.to, 1), "")
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("with %q: got %v, want %s", c.to, err, c.want)
		}
	}
}

func TestScenarioMustFitItsSystemFile(t *testing.T) {
	for scenario, want := range map[string]string{
		"  kind: nats":                           "s.yaml:4:9: target.kind cannot be used with target.file",
		"  settings: {snyc: 0}":                  `s.yaml:4:14: unknown key "snyc" in target.settings; did you mean "sync"?`,
		"  settings: {binlog: none}":             `unknown key "binlog" in target.settings; allowed: sync`,
		"  settings: {sync: 5}":                  "allowed: 0, 50",
		"  nodes: 3":                             "target.nodes is \"3\"; write one of 1",
		"  version: 1.2.3":                       "target.version does not apply to file:beans",
		"worlds: [sim]":                          "--world sim cannot run a system that is described in a file",
		"worlds: [docker]":                       "--world docker cannot run a system that is described in a file",
		"workload: {msg_timeout: 3s}":            "the system file does not list lease under can",
		"features: {operators: 100%}":            "needs an adapter written in Go",
		"faults: [{kind: wipe, target: broker}]": "file:beans",
	} {
		if _, _, err := loadWithSystem(t, smallSystem, scenario); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("with %q: got %v, want %s", scenario, err, want)
		}
	}
}

func TestSetReplacesTheKindWithAFileInTheWorkingDirectory(t *testing.T) {
	_, dir, err := loadWithSystem(t, smallSystem, "")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	s, err := Parse("elsewhere/s.yaml", []byte("name: s\ntarget: {kind: nats}"), []string{"target.file=system.yaml"})
	if err != nil || s.Target.Kind != "file:beans" {
		t.Errorf("the kind is %q, %v", s.Target.Kind, err)
	}
	if _, err := Parse("elsewhere/s.yaml", []byte("name: s\ntarget: {file: system.yaml}"), nil); err == nil || !strings.Contains(err.Error(), "elsewhere/system.yaml") {
		t.Errorf("a path in a scenario must start at its directory; got %v", err)
	}
}

func TestPlaceholderSyntax(t *testing.T) {
	for template, want := range map[string]string{
		"{a}:{b_2}":           "<a>:<b_2>",
		"{{a}} ${a} $ {a}":    "{a} ${a} $ <a>",
		`{"k": {a}} {} { a }`: `{"k": <a>} {} { a }`,
		"{{a}, {1} {a":        "{<a>, {1} {a",
	} {
		if got := target.ReplacePlaceholders(template, func(name string) string { return "<" + name + ">" }); got != want {
			t.Errorf("%s becomes %s, want %s", template, got, want)
		}
	}
}

func TestGeneratedSystemFileReference(t *testing.T) {
	formtest.Same(t, *update, "../docs/reference/system-file-keys.md", func(old []byte) []byte {
		return formtest.Fill(t, old, "keys", []byte(strings.ReplaceAll(string(formtest.Tables(systemKeys([]string{"NAME"}))), "\n### ", "\n## ")))
	})
}

// FuzzSystemFile checks that an accepted system file gives a plan that can be stored and read
// again, and that an error is one bounded line.
func FuzzSystemFile(f *testing.F) {
	testsize.LimitMinimizing(f)
	f.Add([]byte(smallSystem))
	f.Add([]byte(fullSystem))
	f.Fuzz(func(t *testing.T, source []byte) {
		d, err := parseSystem("system.yaml", source)
		if err != nil {
			if text := err.Error(); !strings.HasPrefix(text, "system.yaml") || len(text) > 8192+len(source) {
				t.Fatalf("the error has no position, or is too long: %.200q", text)
			}
			return
		}
		s, err := ParseLoaded("s.yaml", []byte("name: s\ntarget: {file: x}\nfaults: []"), nil, Loaded{System: d})
		if err != nil {
			t.Fatal(err)
		}
		plan, err := Expand(s, 1)
		if err != nil {
			t.Fatal(err)
		}
		encoded := plan.Canonical()
		if len(encoded) > MaxPlan {
			return // aliases can expand a small file; ParsePlan refuses the result
		}
		if stored, err := ParsePlan(encoded); err != nil || stored.Hash() != plan.Hash() {
			t.Fatalf("the stored plan differs: %v", err)
		}
	})
}
