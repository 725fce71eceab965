package main

import (
	"bytes"
	"embed"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pestle/docs/examples"
)

// example is a set of files that init copies into the current directory.
type example struct {
	files    embed.FS
	dir      string
	system   string   // the system that it is written for
	role     string   // the key of the first of sources in the JSON output
	sources  []string // the files besides the scenario
	scenario string
	check    string // a command to run before the scenario, or ""
	learned  bool   // check writes the scenario, so it is not among the files
}

// clientExamples returns an example for each language. It prefers one for the system that args may name.
func clientExamples(args []string) map[string]example {
	all := map[string]example{}
	for _, c := range examples.Clients {
		if _, has := all[c.Language]; has && !slices.Contains(args, c.System) {
			continue
		}
		e := example{files: examples.Files, dir: "own-client/" + c.Dir, system: c.System, role: "client", sources: []string{c.Program}, scenario: "own-client.yaml"}
		all[c.Language] = e.withAnyOf("producer.properties", "consumer.properties", requirements, "Dockerfile")
	}
	return all
}

// requirements is the file with the libraries of a Python example.
const requirements = "requirements.txt"

// withAnyOf returns the example with those of some further files that it has.
func (e example) withAnyOf(names ...string) example {
	for _, name := range names {
		if _, err := e.files.ReadFile(path.Join(e.dir, name)); err == nil {
			e.sources = append(e.sources, name)
		}
	}
	if slices.Contains(e.sources, requirements) {
		e.check = "pip install -r " + requirements
	}
	return e
}

func applicationExamples() map[string]example {
	all := map[string]example{"compose": projectExample()}
	for name, a := range examples.Applications {
		e := example{files: examples.Files, dir: "application/" + name, system: a.System, role: "application", sources: []string{a.Program}, scenario: "app.yaml"}
		all[name] = e.withAnyOf(requirements)
	}
	return all
}

func projectExample() example {
	return example{
		files: examples.Files, dir: "application/compose", system: "none", role: "application",
		sources: []string{"shop.py", "compose.yaml"}, scenario: "stack.yaml", learned: true,
		check: `pestle init --example 'curl -d "{\"order\": \"{id}\"}" http://api:8000/orders'`,
	}
}

func systemFileExample() example {
	return example{
		files: examples.Files, dir: examples.DescribedSystem, system: examples.DescribedSystem, role: "system_file",
		sources: []string{"system.yaml", "client.py", "unsafe.yaml", "sweep.yaml"}, scenario: "scenario.yaml", check: "pestle systems check system.yaml",
	}
}

// exampleIn returns the example in the language that a flag names.
func exampleIn(all map[string]example, flag, language string) (example, error) {
	e, known := all[language]
	if !known {
		return e, fmt.Errorf("--%s %q: the examples are %s; a program in any other language can follow them", flag, language, joinWithAnd(slices.Sorted(maps.Keys(all))))
	}
	return e, nil
}

// joinWithAnd joins two or more words as in a sentence.
func joinWithAnd(words []string) string {
	return strings.Join(words[:len(words)-1], ", ") + " and " + words[len(words)-1]
}

// write creates the example's files, or none if one of them exists. args may name its system.
func (e example) write(cmd *cobra.Command, args []string, asJSON bool) error {
	if len(args) > 0 && args[0] != e.system {
		return fmt.Errorf("the %s example is written for the system %s; leave out %s, and then adapt the program and the scenario", path.Base(e.dir), e.system, args[0])
	}
	names := slices.Clone(e.sources)
	if !e.learned {
		names = append(names, e.scenario)
	}
	for _, name := range names {
		if _, err := os.Lstat(name); err == nil {
			return existsError(name)
		}
	}
	for _, name := range names {
		text, err := e.files.ReadFile(path.Join(e.dir, name))
		if err != nil {
			return harness(err)
		}
		if bytes.HasPrefix(text, []byte("# yaml-language-server:")) { // the schema's path is relative to the source tree
			_, text, _ = bytes.Cut(text, []byte("\n"))
		}
		if err := createFile(name, text); err != nil {
			return err
		}
	}
	out := cmd.OutOrStdout()
	if asJSON {
		return json.NewEncoder(out).Encode(map[string]string{"file": names[len(names)-1], e.role: e.sources[0]})
	}
	fmt.Fprintf(out, "Created %s. To run them:\n", joinWithAnd(names))
	if e.system != "pestle" && e.system != "none" {
		fmt.Fprintf(out, "  pestle systems install %s\n", e.system)
	}
	if e.check != "" {
		fmt.Fprintf(out, "  %s\n", e.check)
	}
	fmt.Fprintf(out, "  pestle run %s\n", e.scenario)
	return nil
}
