package doctest

import (
	"os"
	"reflect"
	"strings"
	"testing"

	"pestle/campaign/result"
	"pestle/faults"
	"pestle/reports"
	"pestle/scenarios"
)

// Each JSON key of a file that Pestle writes must appear, in backquotes, in that file's
// section of docs/reference/file-formats.md. A type that several files share is described
// only in the section of the first.
func TestStaticFileFormatsMentionEveryJSONKey(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/file-formats.md")
	if err != nil {
		t.Fatal(err)
	}
	visited := map[reflect.Type]bool{}
	for _, file := range []struct {
		name  string
		value any
	}{
		{"verdict.json", reports.VerdictFile{}},
		{"faults.ndjson", faults.Entry{}},
		{"plan.json", scenarios.Plan{}},
		{"campaign.json", result.Campaign{}},
	} {
		_, section, _ := strings.Cut(string(page), "\n## "+file.name+"\n")
		section, _, _ = strings.Cut(section, "\n## ")
		keys := jsonKeys(reflect.TypeOf(file.value), visited)
		if len(keys) == 0 {
			t.Errorf("found no keys in %T", file.value)
		}
		for _, key := range keys {
			if !strings.Contains(section, "`"+key+"`") {
				t.Errorf("the section %s of docs/reference/file-formats.md does not mention the key `%s`", file.name, key)
			}
		}
	}
}

// jsonKeys returns the JSON keys of typ and of the types that it contains, skipping types
// that were already visited.
func jsonKeys(typ reflect.Type, visited map[reflect.Type]bool) (keys []string) {
	if kind := typ.Kind(); kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Map {
		return jsonKeys(typ.Elem(), visited)
	}
	if typ.Kind() != reflect.Struct || visited[typ] {
		return nil
	}
	visited[typ] = true
	for i := range typ.NumField() {
		field := typ.Field(i)
		key, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		switch {
		case key == "-" || !field.IsExported() && !field.Anonymous:
			continue
		case key != "":
			keys = append(keys, key)
		case !field.Anonymous:
			keys = append(keys, field.Name)
		}
		keys = append(keys, jsonKeys(field.Type, visited)...)
	}
	return keys
}
