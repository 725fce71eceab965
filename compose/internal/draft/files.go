package draft

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"pestle/compose/internal/stack"
	"pestle/scenarios"
	"pestle/systems/catalog"
)

// This file finds and loads the project's files.

const giveVariables = "give Pestle the variables that you start the project with, in your environment or with --env-file"

// New drafts the scenario for a project. choice is a broker's service, a system, or "" for the
// likeliest. If nothing can be tested, the error gives the cause and the remedy.
func New(ctx context.Context, source scenarios.Compose, choice string) (*Draft, error) {
	p, notes, err := load(ctx, source)
	if err != nil {
		return nil, err
	}
	d, err := forProject(ctx, p, choice)
	inactive := inactiveBroker(ctx, p)
	if errors.Is(err, errNoBroker) {
		return nil, fmt.Errorf("%w; %s", err, cmp.Or(inactive, addBroker))
	} else if err != nil {
		return d, err
	}
	if d.Warnings = append(d.Warnings, p.UnsetNotes()...); inactive != "" {
		d.Notes = append(d.Notes, "If you meant another broker: "+inactive+".")
	}
	d.Notes = append(d.Notes, notes...)
	return d, nil
}

// load reads the project that docker compose up would start. The notes are sentences for the user.
func load(ctx context.Context, source scenarios.Compose) (p *stack.Project, notes []string, err error) {
	for _, name := range slices.Concat(source.Files, source.EnvFiles) {
		if !isFile(source.Dir, name) {
			return nil, nil, fmt.Errorf("%q is not a file; --compose takes a file such as %s, and --env-file one such as .env", name, likelyFile(source.Dir, name))
		}
	}
	override := overrideOf(source)
	if override != "" {
		source.Files = []string{source.Files[0], override}
		notes = []string{override + " is included, as it is by docker compose up. To test without it, remove it from compose.files."}
	}
	p, err = stack.Load(ctx, source)
	if cause := errors.Unwrap(err); cause != nil { // the outer error names the keys of a scenario
		return nil, nil, fmt.Errorf("read the Compose project %s: %w; correct the file, or %s", strings.Join(source.Files, ", "), cause, giveVariables)
	} else if err != nil {
		return nil, nil, err
	}
	return p, notes, nil
}

func isFile(dir, name string) bool {
	if !filepath.IsAbs(name) {
		name = filepath.Join(dir, name)
	}
	info, err := os.Stat(name)
	return err == nil && !info.IsDir()
}

// likelyFile returns a file that Compose would load by default, in or beside the given path.
// If there is none, it returns a usual name.
func likelyFile(dir, given string) string {
	for _, folder := range []string{given, filepath.Dir(given)} {
		for _, name := range []string{"compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml"} {
			if name = filepath.Join(folder, name); isFile(dir, name) {
				return name
			}
		}
	}
	return "docker-compose.yml"
}

var defaultName = regexp.MustCompile(`^(docker-)?compose\.ya?ml$`)

// overrideOf returns the file that Compose would add by itself to a single file, or "".
func overrideOf(source scenarios.Compose) string {
	if len(source.Files) != 1 || !defaultName.MatchString(filepath.Base(source.Files[0])) {
		return ""
	}
	for _, name := range []string{"compose.override.yml", "compose.override.yaml", "docker-compose.override.yml", "docker-compose.override.yaml"} {
		if name = filepath.Join(filepath.Dir(source.Files[0]), name); isFile(source.Dir, name) {
			return name
		}
	}
	return ""
}

// inactiveBroker returns advice on a broker whose profile is not active, or "".
func inactiveBroker(ctx context.Context, active *stack.Project) string {
	source := active.Source
	source.Profiles = []string{"*"}
	if p, err := stack.Load(ctx, source); err == nil {
		for _, c := range catalog.Recognize(p.Containers(ctx)) {
			if profiles := p.Services[c.Nodes[0].Service].Profiles; len(profiles) > 0 && active.Services[c.Nodes[0].Service] == nil {
				return fmt.Sprintf("%s is not active, so add --profile %s", title(c), profiles[0])
			}
		}
	}
	return ""
}

const addBroker = "add the file that has the broker with another --compose. If a service does run one of the systems of pestle systems list, name it in target.running, as docs/guides/compose.md shows"
