package testfile

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"

	"pestle/internal/form"
	"pestle/scenarios"
	"pestle/systems/target"
)

func targetOf(t scenarios.Target) (*node, error) {
	system := text("kind", t.Kind).always()
	if t.Description != nil {
		path, err := findSystemFile(t.Description)
		if err != nil {
			return nil, err
		}
		system = text("file", path).always()
	}
	var running, level, knobs, config *node
	if t.Config != nil {
		config = text("config", t.Config.Path)
	}
	if t.Image == "" { // otherwise the list follows from that key
		running = sameKeys("running", t.Running)
	}
	if t.Level > 0 {
		level = number("level", int64(t.Level))
	}
	if k := t.Knobs; k != nil {
		knobs = mapping("knobs", size("file_size", k.FileSize), size("cache", k.Cache), size("log", k.Log))
	}
	return mapping("target",
		system, text("version", t.Version), text("image", t.Image), config, number("nodes", int64(t.Size())),
		text("durability", t.Durability), settingsOf(t), words("flags", t.Flags),
		running, text("existing_topic", t.ExistingTopic), sameKeys("auth", t.Auth),
		text("program", t.Program), level, on("tls", t.TLS), text("disk", t.Disk), text("plant", t.Plant), knobs,
	), nil
}

// size returns a number of bytes, or nil for 0.
func size(key string, bytes int64) *node {
	if bytes == 0 {
		return nil
	}
	return literal(key, form.Sizes.Format()(bytes))
}

func settingsOf(t scenarios.Target) *node {
	kind, _ := t.Describe() // a plan that has run has a known kind
	var settings []*node
	for _, name := range slices.Sorted(maps.Keys(t.Settings)) {
		isNumber := slices.ContainsFunc(kind.Settings, func(s target.Setting) bool { return s.Name == name && len(s.Choices) == 0 })
		if isNumber {
			settings = append(settings, literal(name, t.Settings[name]))
		} else {
			settings = append(settings, text(name, t.Settings[name]))
		}
	}
	return mapping("settings", settings...)
}

// findSystemFile returns the path of a system file. A plan has only its content and its directory.
func findSystemFile(want *target.Description) (string, error) {
	entries, _ := os.ReadDir(want.Dir) // the error below says what is missing
	for _, entry := range entries {
		path := filepath.Join(want.Dir, entry.Name())
		if !slices.Contains([]string{".yaml", ".yml", ".json"}, filepath.Ext(path)) {
			continue
		}
		found, err := scenarios.LoadSystem(path)
		if err == nil && reflect.DeepEqual(sameKeys("", found), sameKeys("", want)) {
			return path, nil
		}
	}
	return "", fmt.Errorf("%s has no system file with the content that the run had", want.Dir)
}

func composeOf(p scenarios.Plan) *node {
	if p.PrivilegedDisks {
		return mapping("compose", words("allow", []string{scenarios.AllowPowerLoss}))
	}
	c := p.Compose
	if c == nil {
		return nil
	}
	binds := map[string]string{}
	for path, content := range c.Binds {
		binds[absolute(c.Dir, path)] = content
	}
	return mapping("compose",
		words("files", absolutes(c.Dir, c.Files)), words("env_files", absolutes(c.Dir, c.EnvFiles)), texts("env", c.Env),
		words("profiles", c.Profiles), words("services", c.Services), words("without", c.Without), words("allow", c.Allow),
		sameKeys("prepare", c.Prepare), texts("data", c.Data), texts("binds", binds), size("max_copy", c.MaxCopy),
	)
}

// absolute returns the absolute path of a file in a directory. Any other word stays as it is.
func absolute(dir, word string) string {
	path := filepath.Join(dir, word)
	if _, err := os.Stat(path); err != nil || word == "" || filepath.IsAbs(word) {
		return word
	}
	return path
}

func absolutes(dir string, words []string) (paths []string) {
	for _, word := range words {
		paths = append(paths, absolute(dir, word))
	}
	return paths
}

func namesLocalFiles(p scenarios.Plan) bool {
	isProject := p.Compose != nil && len(p.Compose.Files) > 0
	return isProject || p.Target.Description != nil || p.Target.Config != nil || p.Workload.Program != nil
}
