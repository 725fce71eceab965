package pack

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"pestle/campaign"
	"pestle/internal/rundir"
	"pestle/internal/secret"
	"pestle/internal/worlds"
	"pestle/scenarios"
)

// This file shows the redactor the places in which users write secrets. A run has hidden them
// already, unless an earlier release made it.

// learnSecrets learns the secrets of the plan, the environment and the --set arguments. The
// baseline's arguments are in the README too.
func (p *packer) learnSecrets(Options) error {
	plan := p.finding.Plan
	p.sealed = plan.Sealed()
	if p.finding.hidNothing() {
		p.Warnings = append(p.Warnings, unknownSecrets)
		logged, err := secretsOfLogs(p.finding.Dir)
		if err != nil {
			return fmt.Errorf("search the logs for secrets: %w", err)
		}
		p.redactor.Add(logged...)
		p.sealed = withoutSecrets(p.sealed, logged)
	}
	p.redactor.Public = []string{p.sealed.PublicText()}
	p.redactor.SearchEnvironment()
	p.redactor.Add(plan.KnownSecrets()...)
	p.redactor.Add(plan.SecretsOfFiles()...)
	p.learnSettingsFiles()
	p.learnSettings(p.settings)
	if p.Baseline != nil {
		p.learnSettings(p.Baseline.Settings)
	}
	return nil
}

// learnSettingsFiles learns the secrets of the project, which a run that was killed has not searched for.
// The run need not have opened those files, so an ordinary word in them is no secret of it.
func (p *packer) learnSettingsFiles() {
	var finder secret.Finder
	for _, path := range campaign.SettingsFiles(p.finding.Plan, p.finding.Dir) {
		finder.SearchUsedFile(path)
	}
	p.redactor.Add(slices.DeleteFunc(finder.Known(), func(k secret.Known) bool { return !secret.IsDistinctive(k.Value) })...)
}

func (p *packer) learnSettings(settings []string) {
	for _, setting := range settings {
		path, value, _ := strings.Cut(setting, "=")
		scenarios.SearchSetting(&p.redactor.Finder, path[strings.LastIndex(path, ".")+1:], value)
	}
}

const unknownSecrets = "Pestle 0.9.0 or earlier made this run, and hid no secrets. " +
	"A secret that a program inherited and printed without its name stays in the archive, unless its variable is set now. " +
	"Set the run's variables and pack again, or repeat the run with this release."

// releaseWithoutHiding matches the versions before 0.10.0, and a version that was not recorded.
var releaseWithoutHiding = regexp.MustCompile(`^(v?0\.\d\.|$)`)

// hidNothing reports whether the run has stored what its programs printed as it was.
func (f finding) hidNothing() bool {
	return !worlds.IsSimulated(f.Run.World) && releaseWithoutHiding.MatchString(f.Run.Environment.Pestle)
}

// maxSearched is how many bytes of each log are searched for secrets.
const maxSearched = 32 << 20

// secretsOfLogs returns what the logs of a run mark as secret, also those logs that are not packed.
func secretsOfLogs(dir string) ([]secret.Known, error) {
	var finder secret.Finder
	dir = filepath.Join(dir, rundir.LogsDir)
	entries, _ := os.ReadDir(dir) // a run may have no logs
	for _, entry := range entries {
		if !entry.Type().IsRegular() {
			continue
		}
		if err := searchLog(&finder, filepath.Join(dir, entry.Name())); err != nil {
			return nil, err
		}
	}
	return finder.Known(), nil
}

func searchLog(finder *secret.Finder, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	return finder.SearchLog(io.LimitReader(file, maxSearched))
}

// withoutSecrets returns a sealed plan whose commands and variables also lack some further secrets.
func withoutSecrets(plan scenarios.Plan, further []secret.Known) scenarios.Plan {
	sealer := secret.NewSealer(further, "")
	sealer.Reserve(string(plan.Canonical()))
	return secret.Rewrite(plan, func(at secret.Place, text string) string {
		if isInCommand := at.InList || at.Key != ""; !isInCommand || !slices.Contains(commandKeys, at.Field) {
			return text
		}
		return sealer.Seal(at, text)
	})
}
