package scenarios

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"pestle/internal/textfile"
	"pestle/scenarios/form"
	"pestle/systems/target"
)

// MaxScenario is the largest scenario file that is read, in bytes.
const MaxScenario = 1 << 20

// inBinary holds the scenarios that come with Pestle, so that they are at hand
// wherever the program is.
//
//go:embed *.yaml known-bugs/*.yaml targets/*.yaml
var inBinary embed.FS

// What a scenario has that does not say otherwise, beside the defaults of its keys.
// Any system can do what is asked here.
const (
	usualChannels = `
workload:
  channels:
    - {name: ordered}
`
	// Some messages are always under way.
	usualShared = `    - {name: shared, consumers: 2, in_flight: 50, work: 100ms}
`
	// With a chance below 100% faults give way where chaos is short.
	usualFaults = `
faults:
  # For longer than a send waits, so that it is tried again.
  - {kind: pause, target: broker, times: 5, for: 1200ms..1500ms, chance: 99.9%}
`
	// One after the other, so that a channel has a backlog when a broker ends.
	usualKills = `  - {name: absence, kind: kill, target: consumer, times: 5, for: 500ms..700ms, chance: 99.9%}
  - {kind: kill, target: broker, times: 3, for: 200ms..500ms, after: {fault: absence, delay: 200ms..400ms}, chance: 99.9%}
`
	// usualEnds is for consumers that come after chaos.
	usualEnds = `  - {kind: kill, target: broker, times: 3, for: 200ms..500ms, chance: 99.9%}
`
	// usualWay is what else the clients of a cluster meet that runs already: it may come
	// without a way to kill or pause its brokers.
	usualWay = `  - {kind: silence, target: broker, times: 3, for: 1200ms..1500ms, chance: 99.9%}
  - {kind: reset, target: broker, times: 3, chance: 99.9%}
`
)

// Load reads a scenario, applies the settings (path=value, as after --set) in
// order and checks the whole. The scenario is a file, or the bare name of one in
// the folder scenarios or in the binary. A mistake is one error that says where it
// stands (file:line:column, or the setting), what was found and what is allowed.
func Load(scenario string, settings []string) (Scenario, error) {
	path, source, err := Read(scenario)
	if err != nil {
		return Scenario{}, err
	}
	return Parse(path, source, settings)
}

// Read returns what Load parses, for those who parse it elsewhere or again: the
// file that is meant, or the name in the binary, and its content.
func Read(scenario string) (file string, source []byte, err error) {
	for _, file := range []string{scenario, filepath.Join("scenarios", scenario+".yaml")} {
		if info, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) || err == nil && info.IsDir() {
			continue
		}
		source, err := form.ReadBounded(file, MaxScenario)
		if err != nil {
			return file, nil, fmt.Errorf("read scenario: %w", err)
		}
		return file, source, nil
	}
	if source, err := inBinary.ReadFile(scenario + ".yaml"); err == nil {
		return scenario, source, nil
	}
	if info, err := os.Stat(scenario); err == nil && info.IsDir() {
		return scenario, nil, fmt.Errorf("read scenario: %s is a directory; name a scenario file", scenario)
	}
	return scenario, nil, unknown(scenario)
}

// unknown is the error for a word that means no scenario.
func unknown(scenario string) error {
	names := Names()
	bare := strings.TrimSuffix(filepath.Base(scenario), ".yaml")
	near := form.DidYouMean(bare, names)
	for _, name := range names {
		// Who names a file of the checkout from elsewhere, or leaves its folder out,
		// means the one in the binary.
		if filepath.Base(name) == bare {
			near = "; the one in the binary is named " + name
		}
	}
	if near == "" {
		near = "; in the binary are " + strings.Join(names, ", ")
	}
	return fmt.Errorf("read scenario %s: no such file%s", scenario, near)
}

// Names lists the scenarios in the binary, in the order of the alphabet.
func Names() []string {
	var names []string
	err := fs.WalkDir(inBinary, ".", func(path string, entry fs.DirEntry, err error) error {
		if !entry.IsDir() {
			names = append(names, strings.TrimSuffix(path, ".yaml"))
		}
		return err
	})
	if err != nil {
		panic(fmt.Sprintf("scenarios: list those in the binary: %v", err)) // it is memory
	}
	return names
}

// Draft returns a scenario to begin with for a system: the one that it has to
// pass, with comments on what can be changed. name becomes its name.
func Draft(system, name string) ([]byte, error) {
	kind, err := target.Find(system)
	if err != nil {
		return nil, err
	}
	from := "targets/" + system + "-safe"
	if kind.Own {
		from = "first-light"
	}
	source, err := inBinary.ReadFile(from + ".yaml")
	if err != nil {
		return nil, fmt.Errorf("there is no scenario for %s yet: %w", system, err)
	}
	return []byte(draft(kind, name, string(source))), nil
}

// Parse is Load for a source in memory; file is its name in errors.
func Parse(file string, source []byte, settings []string) (Scenario, error) {
	root, err := form.Parse(source, form.In(file))
	if err != nil {
		return Scenario{}, err
	}
	// What is usual depends on the target, and can be changed itself.
	ofTarget := func(setting string) bool { return strings.HasPrefix(setting, "target") }
	for _, setting := range settings {
		if ofTarget(setting) {
			err = firstError(err, set(root, setting))
		}
	}
	err = firstError(err, withUsual(root))
	for _, setting := range settings {
		if !ofTarget(setting) {
			err = firstError(err, set(root, setting))
		}
	}
	if err != nil {
		return Scenario{}, err
	}
	v, err := form.Check(keys(), root, "scenario")
	if err != nil {
		return Scenario{}, err
	}
	s := bind(v)
	return s, s.consistent()
}

// set replaces or adds one value, written path=value.
func set(root *form.Node, setting string) error {
	where := "--set " + shown(setting)
	path, text, ok := strings.Cut(setting, "=")
	if !ok || path == "" {
		return fmt.Errorf("%s: write --set path=value, such as --set target.durability=memory", where)
	}
	value, err := form.Parse([]byte(text), func(int, int) string { return where })
	if err != nil {
		return err
	}
	return form.Override(root, path, value)
}

// shown returns a setting as errors name it: on one line, and cut if it is long.
func shown(setting string) string {
	const most = 200
	if utf8.RuneCountInString(setting) > most {
		setting = fmt.Sprintf("%.*s…", most, setting)
	}
	if strings.ContainsFunc(setting, unicode.IsControl) || !utf8.ValidString(setting) {
		return strconv.Quote(setting)
	}
	return setting
}

// withUsual gives a scenario what it leaves out.
func withUsual(root *form.Node) error {
	rest := usualChannels + usualShared + usualFaults + usualKills
	if root.At("workload").At("consume").Says("after-chaos") {
		rest = usualChannels + usualFaults + usualEnds
	}
	if root.At("target").At("running") != nil {
		rest += usualWay
	}
	usual, err := form.Parse([]byte(rest), form.In(defaultsName))
	if err != nil {
		return err
	}
	root.Complete(usual)
	return nil
}

// ReadPlan reads and checks a plan file. Errors name the file.
func ReadPlan(path string) (Plan, error) {
	data, err := form.ReadBounded(path, MaxPlan)
	if err != nil {
		return Plan{}, fmt.Errorf("read plan: %w", err)
	}
	text, err := textfile.Decode(data)
	if err != nil {
		return Plan{}, fmt.Errorf("%s: %w", path, err)
	}
	p, err := ParsePlan(text)
	if err != nil {
		return Plan{}, fmt.Errorf("%s: %w", path, textfile.LocateJSON(text, err))
	}
	return p, nil
}

// WritePlan writes the canonical bytes of p to a new or emptied file.
func WritePlan(path string, p Plan) error {
	if err := os.WriteFile(path, p.Canonical(), 0o644); err != nil {
		return fmt.Errorf("write plan: %w", err)
	}
	return nil
}
