package conffile

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pestle/internal/textfile"
)

// This file copies the definitions that a RabbitMQ imports as it starts. Their policies and queues
// decide what is durable.

// DefinitionsName is the name of the copied definitions. They are a JSON object that has no user.
const DefinitionsName = "pestle-definitions.json"

// definitions is the part of RabbitMQ's export that a copy may keep.
type definitions struct {
	VHosts     []object `json:"vhosts"`
	Policies   []object `json:"policies,omitempty"`
	Parameters []object `json:"parameters,omitempty"`
	Queues     []object `json:"queues,omitempty"`
}

type object = map[string]any

func addDefinitions(c *copier) error {
	if s := c.last(`definitions\.https\.url`); s != nil {
		return fmt.Errorf("%s: the test does not download the definitions; save them beside the file, and name them in load_definitions", s.where())
	}
	const keys = `(management\.)?load_definitions|definitions\.local\.path`
	named := c.last(keys)
	if named == nil || named.value == "none" {
		return nil
	}
	found, err := c.locate(named)
	if err != nil {
		return err
	}
	var all definitions
	for _, path := range found {
		if err := all.add(path); err != nil {
			return err
		}
	}
	text, err := json.MarshalIndent(all.inOneVHost(c), "", " ")
	if err != nil {
		return fmt.Errorf("%s: copy the definitions: %w", named.where(), err)
	}
	for _, s := range c.settings {
		if matches(`^(`+keys+`)$`, s.key) {
			s.replace(s.key + " = " + DirMark + "/" + DefinitionsName)
		}
	}
	c.files = append(c.files, &file{path: named.value, name: DefinitionsName, text: string(text)})
	c.note("Of the definitions, the test takes only the policies and the queues.")
	return nil
}

// add reads a file, or the JSON files of a directory.
func (d *definitions) add(path string) error {
	files := []string{path}
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		files = existing(filepath.Join(path, "*.json"))
	}
	for _, file := range files {
		text, err := readText(file)
		if err != nil {
			return err
		}
		var more definitions
		decoder := json.NewDecoder(strings.NewReader(text))
		decoder.UseNumber()
		if err := decoder.Decode(&more); err != nil {
			return fmt.Errorf("%s: %w", file, textfile.LocateJSON([]byte(text), err))
		}
		// Any other parameter, such as a shovel, names a host.
		more.Parameters = slices.DeleteFunc(more.Parameters, func(p object) bool { return p["component"] != "operator_policy" })
		d.VHosts, d.Policies = append(d.VHosts, more.VHosts...), append(d.Policies, more.Policies...)
		d.Parameters, d.Queues = append(d.Parameters, more.Parameters...), append(d.Queues, more.Queues...)
	}
	return nil
}

// inOneVHost returns the definitions of the virtual host that has the most, as those of "/".
func (d *definitions) inOneVHost(c *copier) definitions {
	counts := map[string]int{}
	for _, o := range slices.Concat(d.Policies, d.Parameters, d.Queues) {
		counts[textOf(o, "vhost")]++
	}
	for _, o := range d.VHosts {
		counts[textOf(o, "name")]++
	}
	names := slices.Sorted(maps.Keys(counts))
	slices.SortStableFunc(names, func(a, b string) int { return counts[b] - counts[a] })
	if len(names) > 1 {
		c.note("The test takes the virtual host %s, and not %s.", names[0], strings.Join(names[1:], ", "))
	}
	moved := func(list []object, key string) (kept []object) {
		for _, o := range list {
			if o != nil && textOf(o, key) == names[0] {
				o[key] = "/"
				kept = append(kept, o)
			}
		}
		return kept
	}
	vhosts := append(moved(d.VHosts, "name"), object{"name": "/"})
	return definitions{vhosts[:1], moved(d.Policies, "vhost"), moved(d.Parameters, "vhost"), moved(d.Queues, "vhost")}
}

// textOf returns the name of a virtual host in a field. The export of one virtual host has none.
func textOf(o object, key string) string {
	text, _ := o[key].(string)
	return cmp.Or(text, "/")
}
