//det:ring0

package scenarios

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"pestle/systems/target"
)

// draft turns a starter scenario into a file for the user. It sets the name, and
// adds comments on how to run the file, what each top-level key means, and which options
// the system has.
func draft(k target.Kind, name, source string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "# A starter scenario for %s. Edit it and run it again.\n#\n", k.About)
	fmt.Fprintf(&b, "#   pestle plan %s.yaml --seed 1       show the plan of a seed without running it\n", name)
	fmt.Fprintf(&b, "#   pestle run %s.yaml --seed 1..5     run five seeds, one after the other\n#\n", name)
	b.WriteString("# Each seed draws its own value from a range such as 2..4.\n# docs/reference/scenario-keys.md describes every key.\n")
	table, before := keys(), ""
	for _, line := range strings.Split(strings.TrimSuffix(source, "\n"), "\n") {
		word, _, isKey := strings.Cut(line, ":")
		known, top := table.At(word)
		switch {
		case strings.HasPrefix(line, "# yaml-language-server:"):
			continue // drop the schema reference, whose path is relative to the built-in scenario's file
		case !isKey || !top || word == "about":
		case word == "name":
			line = "name: " + name
		default:
			if before != "" && before[0] != '#' {
				b.WriteByte('\n')
			}
			b.WriteString(comment(known.About))
			if word == "target" {
				b.WriteString(alternatives(k))
			}
		}
		b.WriteString(line + "\n")
		before = line
	}
	return b.String()
}

// comment formats text as a YAML comment, wrapped at 80 columns.
func comment(text string) string {
	out, line := "", "#"
	for _, word := range strings.Fields(text) {
		if len(line)+1+len(word) > 80 {
			out, line = out+line+"\n", "#"
		}
		line += " " + word
	}
	return out + line + "\n"
}

// alternatives returns YAML comments that list the options of a system and the keys that it
// does not support.
func alternatives(k target.Kind) string {
	var b strings.Builder
	if len(k.Nodes) > 1 {
		fmt.Fprintf(&b, "#   nodes: %s\n", strings.ReplaceAll(strings.Trim(fmt.Sprint(k.Nodes), "[]"), " ", " | "))
	}
	if len(k.Durability) > 0 {
		fmt.Fprintf(&b, "#   durability: %s\n", strings.Join(k.Durability, " | "))
	}
	for _, s := range k.Settings {
		can := strings.Join(s.Choices, " | ")
		if can == "" {
			can = fmt.Sprintf("%d..%d", s.Least, s.Most)
		}
		fmt.Fprintf(&b, "#   settings.%s: %s (%s)\n", s.Name, can, s.About)
	}
	for _, path := range slices.Sorted(maps.Keys(k.Lacks)) {
		if strings.HasPrefix(path, "workload.") {
			fmt.Fprintf(&b, "# %s is not supported: %s.\n", path, k.Lacks[path])
		}
	}
	if len(k.Cannot) > 0 {
		fmt.Fprintf(&b, "# To see which features and faults are supported, run: pestle systems capabilities %s\n", k.Name)
	}
	return b.String()
}
