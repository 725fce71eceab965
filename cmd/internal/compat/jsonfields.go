package compat

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// fieldsPage is generated from the Go types, so it also has the fields that sample output leaves out.
const fieldsPage = "docs/reference/json-fields.md"

var (
	fieldRow   = regexp.MustCompile("^\\| `([^`]+)`\\?? \\| ([^|]*) \\|")
	objectLink = regexp.MustCompile(`\[object\]\(#([^)]+)\)`)
	// inAnchor turns a heading into the target of a link.
	inAnchor = strings.NewReplacer(" ", "-", ":", "", ".", "")
)

// documentedField is a row of fieldsPage.
type documentedField struct{ key, value string }

// addDocumentedFields records the path and the type of each JSON field that the manual lists.
func (f Facts) addDocumentedFields(source string) error {
	text, err := os.ReadFile(filepath.Join(source, fieldsPage))
	if err != nil {
		return err
	}
	tables := map[string][]documentedField{}
	var files []string
	var anchor string
	for line := range strings.Lines(string(text)) {
		marks, heading, _ := strings.Cut(strings.TrimSpace(line), " ")
		if marks == "##" {
			files = append(files, heading)
		}
		if strings.HasPrefix(marks, "##") {
			anchor = inAnchor.Replace(heading)
		}
		if row := fieldRow.FindStringSubmatch(line); row != nil {
			tables[anchor] = append(tables[anchor], documentedField{row[1], row[2]})
		}
	}
	for _, file := range files {
		f.addTable("field "+file+" ", tables, []string{inAnchor.Replace(file)})
	}
	return nil
}

// addTable records the table that route ends with, and those that it links to.
func (f Facts) addTable(path string, tables map[string][]documentedField, route []string) {
	for _, field := range tables[route[len(route)-1]] {
		key := path + "." + field.key
		f[key] = objectLink.ReplaceAllString(field.value, "object")
		if link := objectLink.FindStringSubmatch(field.value); link != nil && !slices.Contains(route, link[1]) {
			f.addTable(key, tables, append(route, link[1]))
		}
	}
}
