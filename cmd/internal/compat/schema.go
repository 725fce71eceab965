package compat

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// schemaNode is the part of JSON Schema that scenarios/schema.json uses.
type schemaNode struct {
	Description string
	Properties  map[string]schemaNode
	Required    []string
	Items       *schemaNode
	Enum        []any
	AnyOf       []schemaNode
	OneOf       []schemaNode

	Minimum, MinItems, MinLength json.Number
	Maximum, MaxItems, MaxLength json.Number
}

// addSchema records the keys of a scenario file with their defaults, limits and enumerated
// values, such as the names of properties and faults. It reads them from
// scenarios/schema.json, which a test in package scenarios keeps in sync with the loader.
func (f Facts) addSchema(source string) error {
	text, err := os.ReadFile(filepath.Join(source, "scenarios", "schema.json"))
	if err != nil {
		return err
	}
	var root schemaNode
	if err := json.Unmarshal(text, &root); err != nil {
		return fmt.Errorf("scenarios/schema.json: %w", err)
	}
	f.addKey("scenario-key ", root)
	return nil
}

func (f Facts) addKey(key string, n schemaNode) {
	if _, value, ok := strings.Cut(n.Description, " Default: "); ok {
		f[key+" default"] = strings.TrimSuffix(value, ".")
	}
	for limit, value := range map[string]json.Number{
		" value" + atLeast: n.Minimum, " items" + atLeast: n.MinItems, " length" + atLeast: n.MinLength,
		" value" + atMost: n.Maximum, " items" + atMost: n.MaxItems, " length" + atMost: n.MaxLength,
	} {
		if value != "" {
			f[key+limit] = value.String()
		}
	}
	for _, word := range n.Enum {
		f[fmt.Sprint(key, " accepts ", word)] = present
	}
	for name, child := range n.Properties {
		f[key+"."+name] = present
		if !slices.Contains(n.Required, name) {
			f[key+"."+name+" optional"] = present
		}
		f.addKey(key+"."+name, child)
	}
	if n.Items != nil {
		f.addKey(key+"[]", *n.Items)
	}
	for _, form := range slices.Concat(n.AnyOf, n.OneOf) {
		f.addKey(key, form)
	}
}
