package server

import (
	"cmp"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pestle/broker/internal/lookupd"
	"pestle/broker/internal/policy"
	"pestle/broker/nsq"
	"pestle/internal/brokerapi"
)

// apiTypes lists the Go types whose schemas are generated, together with those of their fields.
var apiTypes = []any{
	brokerapi.Access{}, brokerapi.ClusterStatus{}, brokerapi.Error{}, brokerapi.History{}, brokerapi.Info{},
	brokerapi.Log{}, brokerapi.Peek{}, brokerapi.Receipt{}, brokerapi.Seek{}, brokerapi.Stats{},
	brokerapi.Answer{}, brokerapi.BatchMessage{}, brokerapi.BatchResults{}, brokerapi.Pulled{},
	lookupd.Channels{}, lookupd.Lookup{}, lookupd.Nodes{}, lookupd.Topics{},
}

const durationSchema = `$ref: "#/components/schemas/Duration"`

// constraints holds what the broker demands of a request beyond its Go type, by TYPE or TYPE.FIELD.
var constraints = map[string]string{
	"Answer": `      additionalProperties: false
      oneOf:
        - {properties: {action: {enum: [finish, extend]}, reason: {maxLength: 0}}, not: {required: [delay]}}
        - {properties: {action: {const: retry}, reason: {maxLength: 0}}}
        - {properties: {action: {const: postpone}, reason: {maxLength: 0}}, required: [delay]}
        - {properties: {action: {const: reject}}, not: {required: [delay]}}
`,
	"Answer.Receipt": "minLength: 1",
	"Answer.Action":  "enum: [" + strings.Join(slices.Sorted(maps.Keys(actions)), ", ") + "]",
	"Answer.Delay":   durationSchema,
	"Answer.Reason":  fmt.Sprint("maxLength: ", nsq.MaxReason),

	"BatchMessage":                "      additionalProperties: false\n      oneOf: [{required: [body]}, {required: [body_base64]}]\n",
	"BatchMessage.Body":           "minLength: 1",
	"BatchMessage.BodyBase64":     "minLength: 4",
	"BatchMessage.Key":            fmt.Sprint("maxLength: ", nsq.MaxKey),
	"BatchMessage.Partition":      "minimum: 0, maximum: 2147483647",
	"BatchMessage.IdempotencyKey": fmt.Sprint("minLength: 1, maxLength: ", nsq.MaxIdempotencyKey),
	"BatchMessage.Headers":        fmt.Sprintf(`maxProperties: %d, propertyNames: {pattern: '^[^:\x00-\x1f\x7f-\x9f]{1,%d}$'}`, nsq.MaxHeaders, nsq.MaxHeaderName),
	"BatchMessage.Delay":          durationSchema,
	"BatchMessage.TTL":            durationSchema,
}

func TestGeneratedOpenAPISchemas(t *testing.T) {
	const marker = "# Generated from here on: .ci/run fix\n"
	w := schemaWriter{fieldComments(t, "../../internal/brokerapi"), map[string]string{"Policy": policySchema()}}
	for _, value := range apiTypes {
		w.describe(reflect.TypeOf(value), false)
	}
	var want strings.Builder
	for _, name := range slices.Sorted(maps.Keys(w.objects)) {
		fmt.Fprintf(&want, "    %s:\n      type: object\n%s", name, constraints[name]+w.objects[name])
	}
	file, err := os.ReadFile(openAPIFile)
	if err != nil {
		t.Fatal(err)
	}
	written, generated, _ := strings.Cut(string(file), marker)
	if *update {
		if err := os.WriteFile(openAPIFile, []byte(written+marker+want.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if generated != want.String() {
		t.Errorf("the schemas in %s are out of date; run .ci/run fix", openAPIFile)
	}
}

func policySchema() string {
	types := map[policy.Type]string{policy.Whole: "integer", policy.Decimal: "number", policy.Bool: "boolean", policy.Duration: "string, " + durationSchema}
	text := "      properties:\n"
	for _, key := range policy.Keys() {
		// With the keyword "default", generated clients would send every key, which changes the
		// meaning of a policy that only asks for order.
		about := strings.ReplaceAll(key.Help, "`", "")
		if key.Default != "" {
			about += " (default " + strings.Trim(key.Default, `"`) + ")"
		}
		text += fmt.Sprintf("        %s: {type: %s, description: %q}\n", key.Name, cmp.Or(types[key.Type], "string"), about)
	}
	return text
}

// schemaWriter derives JSON schemas, in YAML, from Go types.
type schemaWriter struct {
	comments map[string]string // by TYPE.FIELD
	objects  map[string]string // the schemas of the structs that were met, by name
}

// describe returns the keywords of a type's schema. If nilIsSent is set, a nil value appears as null.
func (w schemaWriter) describe(t reflect.Type, nilIsSent bool) string {
	kind := func(name string) string {
		if nilIsSent {
			return `type: [` + name + `, "null"]`
		}
		return "type: " + name
	}
	switch t {
	case reflect.TypeFor[time.Time]():
		return "type: string, format: date-time"
	case reflect.TypeFor[json.RawMessage]():
		return kind("object")
	case reflect.TypeFor[[]byte]():
		return kind("string") + ", contentEncoding: base64"
	}
	switch t.Kind() {
	case reflect.Pointer:
		if nilIsSent {
			return `oneOf: [{` + w.describe(t.Elem(), false) + `}, {type: "null"}]`
		}
		return w.describe(t.Elem(), false)
	case reflect.Slice:
		return kind("array") + ", items: {" + w.describe(t.Elem(), false) + "}"
	case reflect.Map:
		return kind("object") + ", additionalProperties: {" + w.describe(t.Elem(), false) + "}"
	case reflect.Struct:
		w.objects[t.Name()] = w.describeFields(t)
		return `$ref: "#/components/schemas/` + t.Name() + `"`
	case reflect.String:
		return "type: string"
	case reflect.Bool:
		return "type: boolean"
	case reflect.Float64:
		return "type: number"
	default:
		return "type: integer, format: int64"
	}
}

func (w schemaWriter) describeFields(t reflect.Type) string {
	var required []string
	properties := "      properties:\n"
	for _, f := range reflect.VisibleFields(t) {
		name, _, optional := strings.Cut(f.Tag.Get("json"), ",omit")
		if name == "" || name == "-" {
			continue
		}
		inOptionalPart := len(f.Index) > 1 && t.Field(f.Index[0]).Type.Kind() == reflect.Pointer
		if !optional && !inOptionalPart {
			required = append(required, name)
		}
		keywords := w.describe(f.Type, !optional)
		if constraint := constraints[t.Name()+"."+f.Name]; constraint != "" {
			keywords += ", " + constraint
		}
		if comment := w.comments[t.Name()+"."+f.Name]; comment != "" {
			keywords += fmt.Sprintf(", description: %q", comment)
		}
		properties += fmt.Sprintf("        %s: {%s}\n", name, keywords)
	}
	if required == nil {
		return properties
	}
	return "      required: [" + strings.Join(required, ", ") + "]\n" + properties
}

// fieldComments returns the comment at the end of each struct field's line, by TYPE.FIELD.
func fieldComments(t *testing.T, dir string) map[string]string {
	comments := map[string]string{}
	paths, _ := filepath.Glob(dir + "/*.go") // the pattern is valid
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		var owner string
		for node := range ast.Preorder(file) {
			switch node := node.(type) {
			case *ast.TypeSpec:
				owner = node.Name.Name
			case *ast.Field:
				if node.Comment != nil && len(node.Names) > 0 {
					comments[owner+"."+node.Names[0].Name] = strings.TrimSpace(node.Comment.Text())
				}
			}
		}
	}
	return comments
}
