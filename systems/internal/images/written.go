package images

import (
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
)

// This file finds the files that a container's command writes before it starts a broker.

// withWrittenFiles returns the container with those files among its own.
func (c Container) withWrittenFiles() Container {
	complete := c
	complete.Files = sync.OnceValue(func() (list []File) {
		files := writtenFiles{}
		for _, f := range c.Files() {
			files[f.Path] = f
		}
		for _, one := range c.calls() {
			files.apply(one)
		}
		for _, name := range slices.Sorted(maps.Keys(files)) {
			list = append(list, files[name])
		}
		return list
	})
	return complete
}

// writtenFiles holds a container's files by their paths.
type writtenFiles map[string]File

// apply changes the files as a command would.
func (files writtenFiles) apply(one call) {
	if len(one.words) == 0 {
		return
	}
	program := path.Base(one.words[0])
	operands := slices.DeleteFunc(slices.Clone(one.words[1:]), func(word string) bool { return strings.HasPrefix(word, "-") })
	switch {
	case one.output != "":
		text, known := files.outputOf(one)
		files.write(one.output, text, one.appends, one.isConditional || !known)
	case (program == "cp" || program == "mv") && len(operands) == 2:
		from := files[path.Clean(operands[0])]
		files.write(operands[1], from.Text, false, one.isConditional || from.Unsure)
	case program == "tee" || program == "sed" && matches(`\s(-\w*i|--in-place)`, strings.Join(one.words, " ")):
		for _, name := range operands {
			if _, exists := files[path.Clean(name)]; exists {
				files.write(name, "", true, true)
			}
		}
	}
}

func (files writtenFiles) write(name, text string, appends, unsure bool) {
	name = path.Clean(name)
	if before, exists := files[name]; appends {
		text, unsure = before.Text+text, unsure || before.Unsure || !exists // the image may have the file
	}
	// A command whose output is unknown stays in the text as it is.
	files[name] = File{Path: name, Text: text, Unsure: unsure || matches("\\$\\(|`", text)}
}

// outputOf returns what a command prints, and whether that is certain.
func (files writtenFiles) outputOf(one call) (text string, known bool) {
	args, breaks := one.words[1:], strings.NewReplacer(`\n`, "\n", `\t`, "\t")
	switch path.Base(one.words[0]) {
	case "echo":
		if len(args) > 0 && args[0] == "-e" {
			return breaks.Replace(strings.Join(args[1:], " ")) + "\n", true
		}
		text = strings.Join(args, " ")
		return text + "\n", !matches(`^-|\\`, text) // shells differ there
	case "printf":
		if len(args) == 0 {
			return "", false
		}
		return breaks.Replace(fillFormat(args[0], args[1:])), !matches(`%[^s]`, args[0])
	case "cat":
		text, known = one.input, one.input != "" || len(args) > 0
		for _, name := range args {
			f, exists := files[path.Clean(name)]
			text, known = text+f.Text, known && exists && !f.Unsure
		}
		return text, known
	}
	return "", false
}

// fillFormat puts values in the places of %s, and repeats the format until they are used up.
func fillFormat(format string, values []string) (text string) {
	parts := strings.Split(format, "%s")
	for more := true; more; more = len(values) > 0 && len(parts) > 1 {
		text += parts[0]
		for _, part := range parts[1:] {
			if len(values) > 0 {
				text, values = text+values[0], values[1:]
			}
			text += part
		}
	}
	return text
}
