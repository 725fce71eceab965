package scenarios

import (
	"bytes"
	"encoding/json"
	"flag"
	"os"
	"regexp"
	"strings"
	"testing"

	"pestle/internal/form"
	"pestle/internal/form/formtest"
)

// update regenerates schema.json and the documentation from the key table:
//
//	.ci/run fix
var update = flag.Bool("update", false, "rewrite schema.json and the generated tables in docs/")

const handbook = "../docs/guides/scenarios.md"

// TestGeneratedSchema checks that schema.json has the same keys, choices and value
// syntax as the loader.
func TestGeneratedSchema(t *testing.T) {
	formtest.Same(t, *update, "schema.json", func([]byte) []byte { return schema(t) })
}

// TestGeneratedFaultsPage checks that the fault documentation matches the fault catalog.
func TestGeneratedFaultsPage(t *testing.T) {
	formtest.Same(t, *update, "../docs/reference/faults.md", func(old []byte) []byte {
		old = formtest.Fill(t, old, "kinds", append(kindIndex(), kindSections()...))
		old = formtest.Fill(t, old, "shapes", shapeTable())
		return formtest.Fill(t, old, "points", pointList())
	})
}

// Regular expressions for the value syntax, used in the JSON schema.
const (
	numberForm   = `(0|[1-9][0-9]*)`
	durationForm = `([0-9]+(\.[0-9]+)?(us|µs|ms|s|m|h))+`
	sizeForm     = numberForm + `(KiB|MiB|GiB)?`
	rateForm     = numberForm + `/s`
	percentForm  = numberForm + `(\.[0-9])?%`
	ppmForm      = `-?` + numberForm + `ppm`
)

func rangeForm(form string) string { return "^" + form + `(\.\.` + form + ")?$" }

// object is a JSON object that keeps the order of its fields.
type object []field

type field struct {
	name  string
	value any
}

func (o object) MarshalJSON() ([]byte, error) {
	var b bytes.Buffer
	b.WriteByte('{')
	for i, f := range o {
		if i > 0 {
			b.WriteByte(',')
		}
		name, err := json.Marshal(f.name)
		if err != nil {
			return nil, err
		}
		value, err := json.Marshal(f.value)
		if err != nil {
			return nil, err
		}
		b.Write(name)
		b.WriteByte(':')
		b.Write(value)
	}
	b.WriteByte('}')
	return b.Bytes(), nil
}

func schema(t *testing.T) []byte {
	top := object{
		{"$schema", "https://json-schema.org/draft/2020-12/schema"},
		{"title", "Pestle scenario"},
		{"description", "The limits of durations, rates and percentages are given in the descriptions. pestle plan checks all of them."},
	}
	compact, err := json.Marshal(append(top, mappingSchema("")...))
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	if err := json.Indent(&out, compact, "", "  "); err != nil {
		t.Fatal(err)
	}
	out.WriteByte('\n')
	return out.Bytes()
}

// mappingSchema returns the JSON schema of the mapping at pattern.
func mappingSchema(pattern string) object {
	var properties object
	var required []string
	for _, name := range keys().Children(pattern) {
		k := keys().Must(form.Join(pattern, name))
		properties = append(properties, field{name, append(object{{"description", editorPrefix(k.Path) + k.About + limits(k)}}, valueSchema(k)...)})
		if k.Required {
			required = append(required, name)
		}
	}
	out := object{{"type", "object"}, {"additionalProperties", pattern == "target.settings"}} // a system file declares its own settings
	if pattern == "" {
		out = append(out, field{"patternProperties", object{{"^x-", object{{"description", "Keys that start with x- are ignored. Use them to define YAML anchors."}}}}})
	}
	if required != nil {
		out = append(out, field{"required", required})
	}
	return append(out, field{"properties", properties})
}

func limits(k form.Key) string {
	var out string
	if b := k.Bounds(); b != "" {
		out += " Allowed: " + b + "."
	}
	if k.Default != "" {
		out += " Default: " + k.Default + "."
	}
	return out
}

// orWords also allows the given words. Each keyword of a schema applies only to values of its own type.
func orWords(schema object, words []string) object {
	schema[0].value = []any{schema[0].value, "string"}
	return append(schema, field{"pattern", "^(" + strings.Join(words, "|") + ")$"})
}

func valueSchema(k form.Key) object {
	text := func(form string) object { return object{{"type", "string"}, {"pattern", form}} }
	whole := object{{"type", "integer"}, {"minimum", k.Lo}, {"maximum", k.Hi}}
	if k.OrList && k.Shape == form.Number {
		k.Shape, k.Lo = form.List, 1
		return object{{"anyOf", []object{whole, valueSchema(k)}}}
	}
	switch k.Shape {
	case form.Map:
		if k.OrList {
			k.Shape = form.List
			return object{{"anyOf", []object{mappingSchema(k.Path), valueSchema(k)}}}
		}
		if k.Choices != nil {
			return orWords(mappingSchema(k.Path), k.Choices)
		}
		return mappingSchema(k.Path)
	case form.List:
		list := object{{"type", "array"}, {"minItems", k.Lo}, {"maxItems", k.Hi}, {"items", mappingSchema(k.Path + "[]")}}
		if k.Choices != nil {
			return orWords(list, k.Choices)
		}
		return list
	case form.Text:
		return object{{"type", "string"}, {"minLength", 1}, {"maxLength", k.Hi}}
	case form.Name:
		return text("^[A-Za-z0-9._-]{1,64}$")
	case form.Slug:
		return text("^[a-z][a-z0-9-]{0,63}$")
	case form.Any:
		return object{{"type", "object"}, {"additionalProperties", object{{"type", []string{"string", "number", "boolean"}}}}}
	case form.Choice:
		if k.Mapping != "" {
			return object{{"anyOf", []object{{{"enum", k.Choices}}, mappingSchema(k.Path)}}}
		}
		if k.Phrase != "" {
			return object{{"anyOf", []object{{{"enum", k.Choices}}, text("^[a-z-]+ .+$")}}}
		}
		if k.Verbatim && k.Choices[0] == "false" {
			return object{{"type", "boolean"}}
		}
		return object{{"enum", k.Choices}}
	case form.Slugs:
		name := text("^[a-z][a-z0-9-]{0,63}$")
		return object{{"anyOf", []object{name, {{"type", "array"}, {"maxItems", k.Hi}, {"items", name}}}}}
	case form.Drawn:
		var choices []any
		for _, choice := range k.Choices {
			choices = append(choices, choice)
			if k.Verbatim && json.Valid([]byte(choice)) { // a number or a boolean, which needs no quotes
				choices = append(choices, json.RawMessage(choice))
			}
		}
		one := object{{"enum", choices}}
		if k.OrDuration {
			one = object{{"anyOf", []object{one, text("^" + durationForm + "$")}}}
		}
		return object{{"anyOf", []object{one, {{"type", "array"}, {"minItems", 1}, {"uniqueItems", true}, {"items", one}}}}}
	case form.Choices:
		return object{{"type", "array"}, {"minItems", k.Lo}, {"uniqueItems", true}, {"items", object{{"enum", k.Choices}}}}
	case form.Flags:
		return object{{"type", "array"}, {"maxItems", k.Hi}, {"items", text("^-.{1,255}$")}}
	case form.Command:
		return object{{"type", "array"}, {"minItems", k.Lo}, {"maxItems", k.Hi}, {"items", object{{"type", []string{"string", "number"}}}}}
	case form.Address:
		return text("^[^ /@?#]+:[0-9]+$")
	case form.Number:
		return whole
	case form.OneOf:
		return object{{"anyOf", []object{{{"enum", k.Set}}, {{"type", "array"}, {"minItems", 1}, {"uniqueItems", true}, {"items", object{{"enum", k.Set}}}}}}}
	case form.Numbers:
		return object{{"anyOf", []object{whole, text(rangeForm(numberForm))}}}
	case form.Sizes:
		return object{{"anyOf", []object{whole, text(rangeForm(sizeForm))}}}
	case form.Duration:
		return text("^" + durationForm + "$")
	case form.Durations:
		return text(rangeForm(durationForm))
	case form.Offsets:
		return text(rangeForm("-?" + durationForm))
	case form.Rates:
		return text(rangeForm(rateForm))
	case form.Percent:
		return text("^" + percentForm + "$")
	case form.Percents:
		return text(rangeForm(percentForm))
	case form.Millionths:
		return text(rangeForm(ppmForm))
	}
	panic("shape without schema")
}

// TestFormsAgree checks that the schema's regular expressions and the loader accept the
// same values.
func TestFormsAgree(t *testing.T) {
	texts := []string{
		"0", "5", "05", "-5", "+5", "2..5", "2..", "..5", "1..2..3", "1.5", "1_000", "5 ", "",
		"300ms", "300ms..2s", "300..2s", "2s", "2us", "2m", "2h", "2d", "2", "02s", "1.5s", "1m30s", "s",
		"1m05.5s", "1.5s..1m30s", "1m30", "1m 30s", ".5s", "1.s", "1.2.3s", "1s...5s", "250µs", "5ns", "-1m30s", "1m-30s",
		"80/s", "80/m", "20/s..80/s", "20..80/s", "1%..5.5%", "1..5%", "64KiB", "64KiB..1MiB", "0..1MiB", "1GiB", "1KB", "1 KiB", "KiB",
		"-2s", "-2s..2s", "2s..-2s", "--2s", "-s", "500ppm", "-500ppm..500ppm", "500", "-ppm", "1.5ppm", "/s", "1%", "0.5%", "0.25%", ".5%", "1.%", "%", "01%",
	}
	for _, k := range keys() {
		read, isNumber := form.Reader(k.Shape)
		if !isNumber || k.Shape == form.Number {
			continue // plain integers have a schema type, not a pattern
		}
		form := formOf(t, valueSchema(k))
		for _, text := range texts {
			_, reads := read(text)
			if matches := form.MatchString(text); matches != reads {
				t.Errorf("%s: %q: the schema says %v, the loader %v", k.Path, text, matches, reads)
			}
		}
	}
}

func formOf(t *testing.T, o object) *regexp.Regexp {
	t.Helper()
	data, err := json.Marshal(o)
	if err != nil {
		t.Fatal(err)
	}
	var s struct {
		Pattern string
		AnyOf   []struct{ Pattern string }
	}
	if err := json.Unmarshal(data, &s); err != nil {
		t.Fatal(err)
	}
	for _, a := range s.AnyOf {
		s.Pattern += a.Pattern
	}
	return regexp.MustCompile(s.Pattern)
}

// TestStaticKeyTable checks that every key has a parent and a description, and that its default
// is within its bounds.
func TestStaticKeyTable(t *testing.T) {
	seen := map[string]bool{}
	for _, k := range keys() {
		if seen[k.Path] {
			t.Errorf("%s is in the table twice", k.Path)
		}
		seen[k.Path] = true
		if i := strings.LastIndexByte(k.Path, '.'); i > 0 {
			above := strings.TrimSuffix(k.Path[:i], "[]")
			if !seen[above] {
				t.Errorf("%s is listed before its parent %s", k.Path, above)
			}
		}
		if k.About == "" || k.Wanted() == "" {
			t.Errorf("%s has no description", k.Path)
		}
		if !strings.HasSuffix(k.About, ".") || k.About != sentence(k.About) {
			t.Errorf("the description of %s is not a sentence: %q", k.Path, k.About)
		}
		if k.Required && k.Default != "" {
			t.Errorf("%s is required and has a default", k.Path)
		}
		if read, isNumber := form.Reader(k.Shape); isNumber && k.Default != "" {
			s, ok := read(k.Default)
			if !ok || s.Lo > s.Hi || s.Lo < k.Lo || s.Hi > k.Hi {
				t.Errorf("%s: default %s is not allowed", k.Path, k.Default)
			}
		}
	}
}

// TestHandbookExamples checks that the examples in docs/guides/scenarios.md work.
func TestHandbookExamples(t *testing.T) {
	text, err := os.ReadFile(handbook)
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(text), "<!-- file: frozen-consumer.yaml -->\n```yaml\n")
	example, _, ok := strings.Cut(rest, "```\n")
	if !ok {
		t.Fatal("no example")
	}
	s, err := Parse("example", []byte(example), nil)
	if err != nil {
		t.Fatal(err)
	}
	for seed := uint64(1); seed <= 100; seed++ {
		for _, wrong := range brokenRules(s, expand(t, s, seed)) {
			t.Errorf("seed %d: %s", seed, wrong)
		}
	}

	commands := 0
	for _, line := range strings.Split(string(text), "\n") {
		if !strings.HasPrefix(line, "pestle run first-light --set ") {
			continue
		}
		commands++
		line, _, _ = strings.Cut(line, "  #")
		line = strings.TrimSpace(line)
		var settings []string
		for _, part := range strings.Split(line, " --set ")[1:] {
			settings = append(settings, strings.Trim(part, "'"))
		}
		if _, err := Load("first-light.yaml", settings); err != nil {
			t.Errorf("%s\n%v", line, err)
		}
	}
	if commands == 0 {
		t.Error("no command with --set")
	}
}
