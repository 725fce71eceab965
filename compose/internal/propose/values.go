package propose

import (
	"encoding/json"
	"net/url"
	"regexp"
	"strings"
)

// This file makes up the values of fields.

// guesses lists values by a field's name or type. The first that fits is taken.
var guesses = []struct {
	name, kind *regexp.Regexp
	value      string
}{
	{nil, regexp.MustCompile(`(?i)^(list|set|array|sequence)\b|^\[\]|^\w+\[\]`), `[]`},
	{nil, regexp.MustCompile(`(?i)^(dict|map|record|object|json)`), `{}`},
	{nil, regexp.MustCompile(`(?i)^bool`), `true`},
	{regexp.MustCompile(`(?i)amount|price|total`), regexp.MustCompile(`(?i)^$|` + numberKind), `100`},
	{nil, regexp.MustCompile(`(?i)` + numberKind), `1`},
	{regexp.MustCompile(`(?i)^(quantity|qty|count|number|age|priority|seconds|delay|duration|[nxy])$`), regexp.MustCompile(`^$`), `1`},
	{nil, regexp.MustCompile(`(?i)uuid`), `"00000000-0000-4000-8000-000000000001"`},
	{nil, regexp.MustCompile(`(?i)date-?time|time\.Time|Instant`), `"2030-01-01T00:00:00Z"`},
	{nil, regexp.MustCompile(`(?i)date\b|^DateField`), `"2030-01-01"`},
	{nil, regexp.MustCompile(`(?i)email`), `"{id}@example.org"`},
	{regexp.MustCompile(`(?i)e-?mail(_?address)?$|^(to|recipient|vpa)$`), nil, `"{id}@example.org"`},
	{regexp.MustCompile(`(?i)ur[li]$|webhook|callback`), nil, `"http://example.org/{id}"`},
	{regexp.MustCompile(`(?i)password`), nil, `"Example-pass1"`},
	{regexp.MustCompile(`(?i)currency`), nil, `"USD"`},
	{regexp.MustCompile(`(?i)phone`), nil, `"+12025550100"`},
}

const numberKind = `^\*?(u?int(eger)?(8|16|32|64)?|long|short|float(32|64)?|double|number|(big)?decimal|con(int|float|decimal)|positive\w+)(field)?\b`

// value returns the field's value as JSON.
func (f field) value() string {
	if f.choice != "" {
		return f.choice
	}
	if f.children != nil {
		return jsonObject(f.children)
	}
	for _, g := range guesses {
		if (g.name == nil || g.name.MatchString(f.name)) && (g.kind == nil || g.kind.MatchString(f.kind)) {
			return g.value
		}
	}
	return `"{id}"`
}

func jsonObject(fields []field) string {
	var pairs []string
	for _, f := range fields {
		pairs = append(pairs, quoteIfAny(f.name)+": "+f.value())
	}
	return "{" + strings.Join(pairs, ", ") + "}"
}

var keepPlaceholders = strings.NewReplacer("%7B", "{", "%7D", "}")

func formBody(fields []field) string {
	var pairs []string
	for _, f := range fields {
		pairs = append(pairs, url.QueryEscape(f.name)+"="+keepPlaceholders.Replace(url.QueryEscape(strings.Trim(f.value(), `"`))))
	}
	return strings.Join(pairs, "&")
}

// quoteIfAny returns a text as JSON, or "" if it is empty.
func quoteIfAny(text string) string {
	if text == "" {
		return ""
	}
	encoded, _ := json.Marshal(text) // a string cannot fail
	return string(encoded)
}
