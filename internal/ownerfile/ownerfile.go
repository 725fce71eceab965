// Package ownerfile finds the line on which a user's files set a value that a broker has reported. It only
// searches text, so its answer serves a hint, and never decides what is tested.
//
//	files := ownerfile.Read("", "compose.yaml")
//	place := ownerfile.Locate(files, "default.replication.factor", "1", "") // "compose.yaml:14"
package ownerfile

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// File is a text with the name under which its user knows it.
type File struct{ Name, Text string }

// Read returns those of the files that can be read. A relative path starts at dir.
func Read(dir string, paths ...string) (files []File) {
	for _, path := range paths {
		if !filepath.IsAbs(path) {
			path = filepath.Join(dir, path)
		}
		if text, err := os.ReadFile(path); err == nil {
			files = append(files, File{NameOf(dir, path), string(text)})
		}
	}
	return files
}

// NameOf returns a path relative to dir if it is inside it.
func NameOf(dir, path string) string {
	if inside, err := filepath.Rel(dir, path); err == nil && filepath.IsLocal(inside) {
		return inside
	}
	return path
}

// ByPrecedence cuts a file at its includes, and returns all parts in the reverse of the order in which a broker
// reads them. Every line keeps its number. included has each further file under the name that a line gives it.
func ByPrecedence(main File, included map[string]File) []File {
	var parts []File
	var part strings.Builder
	for i, line := range strings.Split(main.Text, "\n") {
		part.WriteString(line + "\n")
		for _, name := range slices.Sorted(maps.Keys(included)) {
			if !strings.Contains(line, name) {
				continue
			}
			others := maps.Clone(included)
			delete(others, name)
			parts = slices.Concat(ByPrecedence(included[name], others), []File{{main.Name, part.String()}}, parts)
			part.Reset()
			part.WriteString(strings.Repeat("\n", i+1))
		}
	}
	return append([]File{{main.Name, part.String()}}, parts...)
}

// Locate returns "FILE:LINE" for the line that sets a key, which may be spelt as a flag or a variable. It
// prefers a line with the value. If the key belongs to a topic or a policy, of is its name, and the line is the
// one nearest to that name. If no line sets a key of the broker, it returns only the name of the first file.
func Locate(files []File, key, value, of string) string {
	words := strings.FieldsFunc(key, func(r rune) bool { return strings.ContainsRune("._-", r) })
	for i := range words {
		words[i] = regexp.QuoteMeta(words[i])
	}
	setsKey := `(?i)(^|[^a-z0-9.])` + strings.Join(words, `[._-]+`) + `([^\w.-]|$)`
	patterns := []string{setsKey + `(.*\W)?` + regexp.QuoteMeta(value) + `(\W|$)`, setsKey}
	if of != "" {
		patterns = append(patterns, naming(of))
	}
	for _, pattern := range patterns {
		for _, f := range files {
			if line := f.find(pattern, of); line > 0 {
				return f.Name + ":" + strconv.Itoa(line)
			}
		}
	}
	if len(files) == 0 || of != "" {
		return ""
	}
	return files[0].Name
}

func naming(name string) string { return `(^|[^\w.-])` + regexp.QuoteMeta(name) + `([^\w.-]|$)` }

// find returns the number of the matching line that is in force, or of the one nearest to a name, or 0. In a
// broker's file the last line counts. A YAML file repeats a key only for further services.
func (f File) find(pattern, near string) int {
	lines := f.matching(pattern)
	if len(lines) == 0 {
		return 0
	}
	if isYAML := slices.Contains([]string{".yaml", ".yml"}, filepath.Ext(f.Name)); near == "" && isYAML {
		return lines[0]
	} else if near == "" {
		return lines[len(lines)-1]
	}
	const farthest = 12
	names := f.matching(naming(near))
	for distance := range farthest {
		for _, line := range lines {
			if slices.Contains(names, line-distance) || slices.Contains(names, line+distance) {
				return line
			}
		}
	}
	return 0
}

// matching returns the numbers of the lines that match, apart from comments.
func (f File) matching(pattern string) (numbers []int) {
	compiled, err := regexp.Compile(pattern)
	if err != nil { // a name that is not UTF-8
		return nil
	}
	for i, line := range strings.Split(f.Text, "\n") {
		if line = strings.TrimSpace(line); !strings.HasPrefix(line, "#") && compiled.MatchString(line) {
			numbers = append(numbers, i+1)
		}
	}
	return numbers
}
