package propose

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// This file reads the routes of an OpenAPI 3 or Swagger 2 document.

type document struct {
	Servers    []struct{ URL string }
	BasePath   string `yaml:"basePath"`
	Paths      map[string]struct{ Post *operation }
	Security   []map[string]any
	Components struct {
		Schemas         map[string]*schema
		Parameters      map[string]parameter
		RequestBodies   map[string]requestBody `yaml:"requestBodies"`
		SecuritySchemes map[string]parameter   `yaml:"securitySchemes"`
	}
	Definitions         map[string]*schema
	SecurityDefinitions map[string]parameter `yaml:"securityDefinitions"`
}

type operation struct {
	Parameters  []parameter
	RequestBody requestBody `yaml:"requestBody"`
	Responses   map[string]any
	Security    []map[string]any
}

type requestBody struct {
	Ref     string `yaml:"$ref"`
	Content map[string]struct{ Schema *schema }
}

// parameter is a parameter or a security scheme.
type parameter struct {
	Ref      string `yaml:"$ref"`
	Name, In string
	Schema   *schema
}

type schema struct {
	Ref        string `yaml:"$ref"`
	Type       any    // a name, or a list of names
	Format     string
	Enum       []any
	Example    any
	ReadOnly   bool `yaml:"readOnly"`
	Required   []string
	Properties map[string]*schema
	Items      *schema
	AllOf      []*schema `yaml:"allOf"`
	AnyOf      []*schema `yaml:"anyOf"`
	OneOf      []*schema `yaml:"oneOf"`
}

func (t *Tree) documentedRoutes() (list []route) {
	for _, f := range t.files {
		if f.language != openAPI {
			continue
		}
		var d document
		_ = yaml.Unmarshal([]byte(f.text), &d) // the parts that have the usual shape are enough
		base := d.BasePath
		if len(d.Servers) > 0 {
			server, _ := url.Parse(d.Servers[0].URL)
			base = cmp.Or(server, &url.URL{}).Path
		}
		for _, name := range slices.Sorted(maps.Keys(d.Paths)) {
			o, whole := d.Paths[name].Post, joinPath(base, name)
			if o == nil || !plainPath.MatchString(whole) || len(list) >= mostMatches {
				continue
			}
			r := route{place: place{file: f}, path: whole, port: "8080", request: d.requestOf(o), distance: noQueue}
			if _, later := o.Responses["202"]; later {
				r.distance = noQueue - 1
			}
			list = append(list, r)
		}
	}
	return list
}

func referred(ref string) string { return ref[strings.LastIndexByte(ref, '/')+1:] }

func (d document) requestOf(o *operation) (r request) {
	content := o.RequestBody.Content
	if o.RequestBody.Ref != "" {
		content = d.Components.RequestBodies[referred(o.RequestBody.Ref)].Content
	}
	body, form := content["application/json"].Schema, content["application/x-www-form-urlencoded"].Schema
	r.form = body == nil && form != nil
	r.upload = body == nil && content["multipart/form-data"].Schema != nil
	for _, p := range o.Parameters {
		if p.Ref != "" {
			p = d.Components.Parameters[referred(p.Ref)]
		}
		switch p.In {
		case "header":
			r.addHeader(p.Name)
		case "body":
			body = p.Schema
		}
	}
	security := o.Security
	if security == nil {
		security = d.Security
	}
	for _, names := range security[:min(1, len(security))] { // the others are alternatives
		for _, name := range slices.Sorted(maps.Keys(names)) {
			r.addHeader(cmp.Or(d.Components.SecuritySchemes[name].Name, d.SecurityDefinitions[name].Name, "Authorization"))
		}
	}
	budget := mostMatches
	r.fields = d.describe("", cmp.Or(body, form), 2*deepestField, &budget).children
	return r
}

// describe returns the field that a schema describes. Schemas can refer to each other in a cycle, so
// depth and budget limit the search.
func (d document) describe(name string, s *schema, depth int, budget *int) field {
	f := field{name: name}
	*budget--
	if s == nil || depth == 0 || *budget < 0 {
		return f
	}
	if s.Ref != "" {
		return d.describe(name, cmp.Or(d.Components.Schemas[referred(s.Ref)], d.Definitions[referred(s.Ref)]), depth-1, budget)
	}
	choices := slices.Concat(s.OneOf, s.AnyOf)
	for _, part := range append(choices[:min(1, len(choices))], s.AllOf...) {
		inherited := f.children
		f = d.describe(name, part, depth-1, budget)
		f.children = append(inherited, f.children...)
	}
	if kind, named := s.Type.(string); named {
		f.kind = kind + " " + s.Format
	}
	for _, key := range slices.Sorted(maps.Keys(s.Properties)) {
		p := s.Properties[key]
		if p != nil && !p.ReadOnly && (s.Required == nil || slices.Contains(s.Required, key)) {
			f.children = with(f.children, d.describe(key, p, depth-1, budget))
		}
	}
	_, isText := s.Example.(string) // a text is better made from the id
	switch {
	case len(s.Enum) > 0:
		f.choice = encoded(s.Enum[0])
	case s.Items != nil:
		f.choice = "[" + d.describe(name, s.Items, depth-1, budget).value() + "]"
	case s.Example != nil && !isText && f.children == nil:
		f.choice = encoded(s.Example)
	}
	return f
}

// encoded returns a value as JSON, or "" if JSON has no such value.
func encoded(value any) string {
	data, _ := json.Marshal(value)
	return string(data)
}
