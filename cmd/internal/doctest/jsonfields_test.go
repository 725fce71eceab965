package doctest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pestle/campaign/result"
	"pestle/checker"
	"pestle/faults"
	"pestle/internal/finding"
	"pestle/internal/form/formtest"
	"pestle/reports"
	"pestle/scenarios"
)

// The tables of docs/reference/json-fields.md come from the types that Pestle encodes, and
// from the comments of their fields.
func TestGeneratedJSONFieldsPage(t *testing.T) {
	page := fieldsPage{source: sourceTree{t: t, packages: map[string]*sourcePackage{}}, titles: map[reflect.Type]string{}}
	page.writeFile("verdict.json", reflect.TypeFor[reports.VerdictFile]())
	page.writeFile("faults.ndjson", reflect.TypeFor[faults.Entry]())
	page.writeFile("plan.json", reflect.TypeFor[scenarios.Plan]())
	page.writeFile("campaign.json", reflect.TypeFor[result.Campaign]())
	formtest.Same(t, *update, "../../../docs/reference/json-fields.md", func(old []byte) []byte {
		return formtest.Fill(t, old, "fields", append(page.text.Bytes(), '\n'))
	})
}

// fieldsPage has one table for each struct. A struct that occurs in several places gets its
// table at the first.
type fieldsPage struct {
	source sourceTree
	titles map[reflect.Type]string // heading of each struct's table
	text   bytes.Buffer
}

func (p *fieldsPage) writeFile(name string, typ reflect.Type) {
	fmt.Fprintf(&p.text, "\n## %s\n", name)
	stem, _, _ := strings.Cut(name, ".")
	p.writeObject(stem+": ", typ)
}

// copiesOfSettings lists the objects whose nested objects repeat a scenario's settings. The page
// only names their Go types.
var copiesOfSettings = []string{"plan: target.", "plan: workload."}

// documentedAs returns the type whose comments describe the keys of an object.
func documentedAs(object reflect.Type) reflect.Type {
	if object == reflect.TypeFor[finding.Violation]() {
		return reflect.TypeFor[checker.Violation]()
	}
	return object
}

// writeObject writes the table of a struct, and then those of the structs that first occur in
// it. Their headings start with prefix.
func (p *fieldsPage) writeObject(prefix string, typ reflect.Type) {
	var nested []reflect.Type
	p.text.WriteString("\n| key | value | meaning |\n|---|---|---|\n")
	for _, field := range reflect.VisibleFields(typ) {
		key, optional := jsonKey(field)
		if key == "" {
			continue
		}
		value := describeValue(field.Type, func(object reflect.Type) string {
			object = documentedAs(object)
			if p.titles[object] == "" && slices.Contains(copiesOfSettings, prefix) {
				return "`" + strings.TrimPrefix(object.PkgPath(), "pestle/") + "." + object.Name() + "`"
			}
			if p.titles[object] == "" {
				p.titles[object] = prefix + key
				nested = append(nested, object)
			}
			return "[object](#" + anchors("# " + p.titles[object])[0] + ")"
		})
		mark := ""
		if optional {
			mark = "?"
		}
		fmt.Fprintf(&p.text, "| `%s`%s | %s | %s |\n", key, mark, value, p.source.describeField(declaringType(typ, field), field.Name))
	}
	for _, object := range nested {
		fmt.Fprintf(&p.text, "\n### %s\n", p.titles[object])
		p.writeObject(p.titles[object]+".", object)
	}
}

// declaringType returns the struct that has a field of typ: typ itself, or one that it embeds.
func declaringType(typ reflect.Type, field reflect.StructField) reflect.Type {
	if len(field.Index) == 1 {
		return typ
	}
	return typ.FieldByIndex(field.Index[:len(field.Index)-1]).Type
}

// jsonKey returns a field's key, or "" if it has none, and whether an empty value is left out.
func jsonKey(field reflect.StructField) (key string, optional bool) {
	key, options, _ := strings.Cut(field.Tag.Get("json"), ",")
	if key == "-" || !field.IsExported() || field.Anonymous && key == "" {
		return "", false
	}
	return cmp.Or(key, field.Name), strings.Contains(options, "omit")
}

// describeValue names the JSON type of typ. describeStruct names a struct.
func describeValue(typ reflect.Type, describeStruct func(reflect.Type) string) string {
	if typ == reflect.TypeFor[json.RawMessage]() {
		return "any value"
	}
	switch typ.Kind() {
	case reflect.Pointer:
		return describeValue(typ.Elem(), describeStruct)
	case reflect.Slice, reflect.Array:
		return "list of " + describeValue(typ.Elem(), describeStruct)
	case reflect.Map:
		return "map to " + describeValue(typ.Elem(), describeStruct)
	case reflect.Struct:
		return describeStruct(typ)
	case reflect.String:
		return "string"
	case reflect.Bool:
		return "boolean"
	default:
		return "number"
	}
}
