package scenarios

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"pestle/internal/form"
	"pestle/internal/loopdisk"
	"pestle/internal/rundir"
	"pestle/internal/secret"
	"pestle/internal/textfile"
	"pestle/services"
	"pestle/systems/target"
)

// MaxScenario is the maximum size of a scenario file, in bytes.
const MaxScenario = 1 << 20

// builtIn holds the built-in scenarios, which are embedded so that they work in any
// directory.
//
//go:embed *.yaml known-bugs/*.yaml targets/*.yaml
var builtIn embed.FS

// The default channels and faults, as YAML fragments, for scenarios that omit them. Every
// system supports them.
const (
	defaultChannels = `
workload:
  channels:
    - {name: ordered}
`
	// defaultSharedChannel adds slow consumers, so that some messages are always in flight.
	defaultSharedChannel = `    - {name: shared, consumers: 2, in_flight: 50, work: 100ms}
`
	// afterChaosFaults take the place of "faults: hazards", whose episodes need consumers. They have a
	// chance just below 100%, so that they are dropped if the chaos phase is too short.
	afterChaosFaults = `
faults:
  # For longer than a send waits, so that it is tried again.
  - {kind: pause, target: broker, times: 5, for: 1200ms..1500ms, chance: 99.9%}
  - {kind: kill, target: broker, times: 3, for: 200ms..500ms, chance: 99.9%}
  - {kind: power-loss, target: broker, times: 2, for: 200ms..500ms, chance: 99.9%, otherwise: kill}
`
	// defaultProxyFaults extend a default list for an external cluster, which may have no commands to
	// kill or pause its brokers.
	defaultProxyFaults = `  - {kind: silence, target: broker, times: 3, for: 1200ms..1500ms, chance: 99.9%}
  - {kind: reset, target: broker, times: 3, chance: 99.9%}
`
)

// Load reads a scenario, applies the settings in order (path=value, as for --set) and
// validates the result. scenario is a file path, or the name of a scenario in the scenarios
// directory or in the binary. An error gives the position (file:line:column, or the
// setting), the value found and the values allowed.
func Load(scenario string, settings []string) (Scenario, error) {
	path, source, err := Read(scenario)
	if err != nil {
		return Scenario{}, err
	}
	return Parse(path, source, settings)
}

// Read finds a scenario as Load does, but does not parse it. It returns the file path, or
// the name of a built-in scenario, and the contents.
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
	if source, err := builtIn.ReadFile(scenario + ".yaml"); err == nil {
		return scenario, source, nil
	}
	if info, err := os.Stat(scenario); err == nil && info.IsDir() {
		return scenario, nil, fmt.Errorf("read scenario: %s is a directory; name a scenario file", scenario)
	}
	return scenario, nil, unknownScenarioError(scenario)
}

// unknownScenarioError returns the error for a scenario that was not found, with a
// suggestion.
func unknownScenarioError(scenario string) error {
	names := Names()
	bare := strings.TrimSuffix(filepath.Base(scenario), ".yaml")
	near := form.DidYouMean(bare, names)
	for _, name := range names {
		// The user probably means the built-in scenario with the same base name, and gave a
		// wrong or missing directory.
		if filepath.Base(name) == bare {
			near = "; the built-in scenario is named " + name
		}
	}
	return fmt.Errorf("read scenario %s: no such file%s (pestle scenarios lists the built-in ones)", scenario, near)
}

// BuiltIn returns the built-in scenario with one of the names from Names. Unlike Load, it
// never reads a file of that name.
func BuiltIn(name string) (Scenario, error) {
	source, err := builtIn.ReadFile(name + ".yaml")
	if err != nil {
		return Scenario{}, unknownScenarioError(name)
	}
	return Parse(name, source, nil)
}

// Names lists the built-in scenarios in alphabetical order.
func Names() []string {
	var names []string
	err := fs.WalkDir(builtIn, ".", func(path string, entry fs.DirEntry, err error) error {
		if !entry.IsDir() {
			names = append(names, strings.TrimSuffix(path, ".yaml"))
		}
		return err
	})
	if err != nil {
		panic(fmt.Sprintf("scenarios: list the built-in scenarios: %v", err)) // an embedded file system cannot fail
	}
	return names
}

// starters holds the scenario that Draft starts from, for each system.
//
//go:embed starters/*.yaml
var starters embed.FS

// Draft returns a starter scenario with the given name for a system. It tests every hazard that
// the system promises to survive, and has comments on what can be changed.
func Draft(system, name string) ([]byte, error) {
	kind, err := target.Find(system)
	if err != nil {
		return nil, err
	}
	source, err := starters.ReadFile("starters/" + system + ".yaml")
	if err != nil {
		return nil, fmt.Errorf("there is no scenario for %s yet: %w", system, err)
	}
	return []byte(draft(kind, name, string(source))), nil
}

// DraftForConfig returns a commented scenario with a name, which tests the configuration file at path.
func DraftForConfig(file target.ConfigFile, name, path string) ([]byte, error) {
	source, err := starters.ReadFile("starters/" + file.Kind + ".yaml")
	if err != nil {
		return nil, fmt.Errorf("there is no scenario for %s yet: %w", file.Kind, err)
	}
	return []byte(draftForConfig(file, name, path, string(source))), nil
}

// Parse is like Load for a scenario in memory. Errors use file as its name.
func Parse(file string, source []byte, settings []string) (Scenario, error) {
	return ParseLoaded(file, source, settings, Loaded{})
}

// ParseLoaded is like Parse, but reads no file whose content loaded has.
func ParseLoaded(file string, source []byte, settings []string, loaded Loaded) (Scenario, error) {
	s, err := parseWithSettings(file, source, settings, loaded)
	if err != nil { // it may quote a value
		return s, hiderOfSettings(settings...).Error(err)
	}
	return s, nil
}

func parseWithSettings(file string, source []byte, settings []string, loaded Loaded) (Scenario, error) {
	root, err := form.Parse(source, form.In(file))
	if err != nil {
		return Scenario{}, err
	}
	if root.At("start") != nil && root.At("client") != nil {
		return Scenario{}, fmt.Errorf("%s is a system file, not a scenario; test it with pestle systems check, or name it in a scenario's target.file", file)
	}
	if root.At(mixKey) != nil || slices.ContainsFunc(settings, func(s string) bool { return strings.HasPrefix(s, mixKey) && belongsToMix(s) }) {
		return parseMix(root, settings)
	}
	listed := listedSettings(root)
	// Apply the --set overrides of the target first, because the defaults depend on them.
	// Apply the other overrides last, so that they can replace the defaults.
	// The keys of restored and avoided triggers come before both, so that an override can replace them.
	ofTarget := func(setting string) bool { return strings.HasPrefix(setting, "target") }
	for _, setting := range settings {
		if selectsOmissions(setting) {
			err = firstError(err, set(root, setting))
		}
	}
	err = firstError(err, switchTriggers(root))
	for _, setting := range settings {
		if ofTarget(setting) {
			err = firstError(err, set(root, setting))
		}
	}
	err = firstError(err, addDefaults(root))
	for _, setting := range settings {
		if !ofTarget(setting) && !selectsOmissions(setting) {
			err = firstError(err, set(root, setting))
		}
	}
	if err = firstError(err, addLateDefaults(root), checkMisplacedAuth(root), checkSettingNames(root)); err != nil {
		return Scenario{}, err
	}
	if loaded.System, err = describedSystem(file, root, loaded.System); err != nil {
		return Scenario{}, err
	}
	v, err := form.Check(keysFor(loaded.System), root, "scenario")
	if err != nil {
		return Scenario{}, err
	}
	if loaded.Config, err = configIn(file, v, loaded.Config); err != nil {
		return Scenario{}, err
	}
	s := bind(v, faultMode(v.Text("faults")), loaded)
	if s.hasHazardFaults() {
		if s, err = withHazardFaults(s, root, loaded); err != nil {
			return Scenario{}, err
		}
	}
	s.listed = listed
	if s.Target.Auth, err = authIn(file, s); err != nil {
		return Scenario{}, err
	}
	if s.program, err = clientProgramIn(file, s, root); err != nil {
		return Scenario{}, err
	}
	if s, err = s.withPrograms(file, root); err != nil {
		return Scenario{}, err
	}
	omissions, err := bindOmissions(v, root)
	if err != nil {
		return Scenario{}, err
	}
	s.knownOmissions, s.unprivileged = append(omissions, s.knownOmissions...), !loopdisk.Available()
	if s, err = s.withAvoidance(root); err != nil {
		return Scenario{}, err
	}
	if s, err = s.withOmittedParts(); err != nil {
		return Scenario{}, err
	}
	s = s.withoutKnownTriggers()
	return s, firstError(s.checkExistingTopic(), s.checkConsistency())
}

// withHazardFaults replaces "faults: hazards" in the file's tree with its lines, and binds the file again.
func withHazardFaults(s Scenario, root *form.Node, loaded Loaded) (Scenario, error) {
	if err := s.checkHazardFaults(); err != nil {
		return s, err
	}
	channels := s.hazardChannels()
	origin := hazardsName
	if s.isDefault("faults") {
		origin = defaultsName
	} else if s.fromCommandLine("faults") {
		origin = "--set faults=" + hazardsWord
	}
	list, err := form.Parse([]byte(hazardLines), form.In(origin))
	if err != nil {
		return s, err
	}
	err = firstError(form.Override(root, "faults", list), complete(root, fmt.Sprintf("workload: {producers: {count: %d}}", slices.Max(s.nodes))))
	if err != nil {
		return s, err
	}
	for _, keys := range channels {
		channel, err := form.Parse([]byte(keys), form.In(hazardsName))
		if err != nil {
			return s, err
		}
		root.At("workload").At("channels").Append(channel)
	}
	v, err := form.Check(keysFor(loaded.System), root, "scenario")
	if err != nil {
		return s, err
	}
	return bind(v, hazardFaults, loaded), nil
}

// authIn returns the scenario's target.auth, or nil. A relative path starts at the directory of
// the file, or at the working directory if --set gave it.
func authIn(file string, s Scenario) (*target.Auth, error) {
	var failed error
	auth, err := s.bindAuth(func(key string) string {
		path := s.file.Text(key)
		if path == "" || filepath.IsAbs(path) {
			return path
		}
		if !s.fromCommandLine(key) {
			path = filepath.Join(filepath.Dir(file), path)
		}
		path, err := filepath.Abs(path)
		failed = firstError(failed, err)
		return path
	})
	return auth, firstError(err, failed)
}

// configIn reads the file that a scenario names in target.config, unless it has been loaded. It returns nil
// if the scenario names none. A relative path starts where those of target.auth do.
func configIn(scenario string, v form.Values, loaded *target.Config) (*target.Config, error) {
	path, where := v.Text(configKey), v.Where[configKey]
	if path == "" || loaded != nil {
		return loaded, nil
	}
	kind := v.Text("target.kind")
	if k, _ := target.Find(kind); !k.TakesConfig { // the kind was validated earlier
		return nil, fmt.Errorf("%s: target.config does not apply to %s; set target.kind to the broker whose file it is", where, kind)
	}
	if !filepath.IsAbs(path) && !strings.HasPrefix(where, "--set target") {
		path = filepath.Join(filepath.Dir(scenario), path)
	}
	file, err := target.ReadConfig(kind, path)
	if err != nil {
		return nil, fmt.Errorf("%s: target.config: %w", where, err)
	}
	return &file.Config, nil
}

// withPrograms completes the application and the Compose project of the scenario in a file.
func (s Scenario) withPrograms(file string, root *form.Node) (Scenario, error) {
	dir, err := filepath.Abs(filepath.Dir(file))
	if err != nil {
		return s, fmt.Errorf("find the directory of the scenario: %w", err)
	}
	s, err = s.withServiceFiles(dir, root)
	if err != nil || !hasProject(root) {
		return s, err
	}
	return s.withCompose(dir, root)
}

// clientProgramIn returns the scenario's client program, or nil. The program runs in the
// directory of the file, or in the working directory if --set gave the command.
func clientProgramIn(file string, s Scenario, root *form.Node) (*ClientProgram, error) {
	program, err := bindClientProgram(s.file, root)
	if program == nil || err != nil {
		return nil, err
	}
	dir := filepath.Dir(file)
	if s.fromCommandLine(clientCommandKey) {
		dir = "."
	}
	if program.Dir, err = filepath.Abs(dir); err != nil {
		return nil, fmt.Errorf("find the directory of the client program: %w", err)
	}
	return program, nil
}

// set applies one --set override, written path=value, which replaces or adds a value.
func set(root *form.Node, setting string) error {
	where := "--set " + displaySetting(setting)
	path, text, ok := strings.Cut(setting, "=")
	if !ok || path == "" {
		return fmt.Errorf("%s: write --set path=value, such as --set target.durability=memory", where)
	}
	if strings.HasPrefix(text, "*") { // a pattern; YAML would read an alias, which has no anchor here
		text = fmt.Sprintf("%q", text)
	}
	value, err := form.Parse([]byte(text), func(int, int) string { return where })
	if err != nil {
		return err
	}
	// A client program replaces a client that the file names with a word.
	if _, named := root.At("workload").At("client").Scalar(); named && strings.HasPrefix(path, clientKey+".") {
		if err := set(root, clientKey+"={}"); err != nil {
			return err
		}
	}
	return form.Override(root, path, value)
}

// hiderOfSettings returns what hides the secrets of --set arguments, however they are mistyped.
func hiderOfSettings(settings ...string) *secret.Hider {
	var finder secret.Finder
	for _, setting := range settings {
		path, value := setting, ""
		if end := strings.IndexAny(setting, "=: "); end >= 0 {
			path, value = setting[:end], strings.TrimSpace(setting[end+1:])
		}
		key := path[strings.LastIndex(path, ".")+1:]
		if key == "auth" { // a section, whose keys name files and variables
			key = ""
		}
		// YAML may take a secret for a tag, or for a mapping whose first key an error quotes.
		firstKey, _, _ := strings.Cut(value, ": ")
		finder.SearchVariable(key, value)
		finder.SearchVariable(key, firstKey)
		SearchSetting(&finder, key, value)
	}
	return secret.NewHider(finder.Known(), "")
}

// displaySetting formats a setting for an error message: without its secrets, on one line, and
// truncated if long.
func displaySetting(setting string) string {
	const most = 200
	setting = hiderOfSettings(setting).Quoted(setting)
	if utf8.RuneCountInString(setting) > most {
		setting = fmt.Sprintf("%.*s…", most, setting)
	}
	if strings.ContainsFunc(setting, unicode.IsControl) || !utf8.ValidString(setting) {
		return strconv.Quote(setting)
	}
	return setting
}

// addDefaults adds the default channels, and any default list of faults, to a scenario that omits them.
func addDefaults(root *form.Node) error {
	channels := defaultChannels
	if !consumesAfterChaos(root) && root.At(services.Key) == nil || hasEpisodeList(root) {
		channels += defaultSharedChannel
	}
	return complete(root, channels+defaultFaultList(root))
}

func consumesAfterChaos(root *form.Node) bool {
	return root.At("workload").At("consume").Says("after-chaos")
}

func hasEpisodeList(root *form.Node) bool {
	listed, _ := root.At(episodesKey).Items()
	return len(listed) > 0
}

// defaultFaultList returns the YAML of the faults of a scenario whose default is a list, and "" if its
// default is "faults: hazards".
func defaultFaultList(root *form.Node) string {
	if hasEpisodeList(root) {
		return listedEpisodesDefaults
	}
	list := services.DefaultFaults(root, !root.At("target").Says(target.None))
	if list == "" && consumesAfterChaos(root) {
		list = afterChaosFaults
	}
	if list != "" && !hasProject(root) && root.At("target").At("running") != nil {
		list += defaultProxyFaults
	}
	return list
}

// addLateDefaults adds the defaults that depend on keys which --set may change.
func addLateDefaults(root *form.Node) (err error) {
	phases := composeDefaults(root.At("phases"))
	if root.At("faults") == nil {
		err = complete(root, cmp.Or(defaultFaultList(root), "faults: "+hazardsWord))
	}
	if root.At("faults").Says(hazardsWord) {
		err = firstError(err, complete(root, "phases: {chaos: "+hazardsChaos+"}"))
	}
	if hasProject(root) && root.At(services.Key) != nil {
		err = firstError(err, complete(root, projectWarmUp))
	}
	if hasProject(root) || root.At("target").At("config") != nil {
		err = firstError(err, complete(root, phases))
	}
	if pace := services.DefaultPace(root); pace != "" {
		err = firstError(err, complete(root, pace))
	}
	if root.At("faults").Says(filesKey) {
		err = firstError(err, complete(root, filesDefaults))
	}
	return err
}

func hasProject(root *form.Node) bool {
	return root.At(composeKey) != nil && !onlyAllowsPowerLoss(root) || root.At("target").At("image") != nil
}

// onlyAllowsPowerLoss reports whether the section compose names no project, but permits the power losses
// of an installed broker in the docker world.
func onlyAllowsPowerLoss(root *form.Node) bool {
	keys, _ := root.At(composeKey).Entries()
	allow := root.At(composeKey).At("allow")
	if items, _ := allow.Items(); len(items) == 1 {
		allow = items[0]
	}
	return len(keys) == 1 && allow.Says(AllowPowerLoss) && !root.At("target").Says(target.None)
}

// complete adds the keys of defaults that a scenario lacks.
func complete(root *form.Node, defaults string) error {
	usual, err := form.Parse([]byte(defaults), form.In(defaultsName))
	if err == nil {
		root.Complete(usual)
	}
	return err
}

// ReadPlan reads and checks a plan file, with the secrets beside it if it may read them. Errors name the file.
func ReadPlan(path string) (Plan, error) {
	data, err := form.ReadBounded(path, MaxPlan)
	if err != nil {
		return Plan{}, fmt.Errorf("read plan: %w", err)
	}
	text := textfile.Decode(data)
	p, err := ParsePlan(text)
	if err != nil {
		return Plan{}, fmt.Errorf("%s: %w", path, textfile.LocateJSON(text, err))
	}
	if secret.HasReference(string(text)) {
		p.Secrets, err = rundir.ReadSecrets(filepath.Dir(path))
	}
	return p, err
}

// WritePlan seals p and writes its canonical encoding to path, replacing any existing contents.
// The values of its secrets go into a private file beside it.
func WritePlan(path string, p Plan) error {
	p = p.Sealed()
	if err := os.WriteFile(path, p.Canonical(), 0o644); err != nil {
		return fmt.Errorf("write plan: %w", err)
	}
	return rundir.WriteSecrets(filepath.Dir(path), p.Secrets)
}

// LoadSystem reads and validates a system file, which describes a system that has no built-in
// adapter. An error gives the position in the file.
func LoadSystem(file string) (*target.Description, error) {
	source, err := form.ReadBounded(file, maxSystemFile)
	if err != nil {
		return nil, fmt.Errorf("read the system file: %w", err)
	}
	return parseSystem(file, source)
}

func parseSystem(file string, source []byte) (*target.Description, error) {
	root, err := form.Parse(source, form.In(file))
	if err != nil {
		return nil, err
	}
	if root.At("start") == nil && (root.At("target") != nil || root.At("workload") != nil) {
		return nil, fmt.Errorf("%s is a scenario, not a system file; name the file that has the keys start and client", file)
	}
	dir, err := filepath.Abs(filepath.Dir(file))
	if err != nil {
		return nil, fmt.Errorf("find the directory of %s: %w", file, err)
	}
	return bindSystem(root, dir)
}

// describedSystem loads the system file that a scenario names in target.file, unless the
// caller already has its description. It returns nil if the scenario names none. A relative
// path starts at the scenario's directory, or at the working directory if --set gave it.
func describedSystem(scenario string, root *form.Node, loaded *target.Description) (*target.Description, error) {
	named := root.At("target").At("file")
	file, ok := named.Scalar()
	if !ok || file == "" {
		return nil, nil // form.Check reports a value of the wrong shape
	}
	bySet := func(n *form.Node) bool { return strings.HasPrefix(n.Where(), "--set target") }
	// With --set target.file, a scenario for a built-in system can be tried on another one.
	if kind := root.At("target").At("kind"); kind != nil && (bySet(kind) || !bySet(named)) {
		return nil, fmt.Errorf("%s: target.kind cannot be used with target.file, which describes the system; remove one of them", kind.Where())
	}
	if loaded != nil {
		return loaded, nil
	}
	if !filepath.IsAbs(file) && !bySet(named) {
		file = filepath.Join(filepath.Dir(scenario), file)
	}
	source, err := form.ReadBounded(file, maxSystemFile)
	if err != nil && bySet(named) {
		return nil, fmt.Errorf("%s: %w", named.Where(), err)
	} else if err != nil {
		return nil, fmt.Errorf("%s: target.file: %w; a relative path starts at the scenario's directory", named.Where(), err)
	}
	return parseSystem(file, source)
}
