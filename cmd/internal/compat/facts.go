package compat

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Facts describes the externally visible behaviour of a build. Each key names something
// that users' scripts can rely on, such as "flag run --seed default", and maps to its
// value. The first word of a key is its category.
type Facts map[string]string

// present is the value for a key whose existence is all that matters, such as a command
// name.
const present = "yes"

// Suffixes of the keys whose value is a limit. A later release may relax or remove a limit.
const (
	atLeast = " at least"
	atMost  = " at most"
)

// relaxed reports whether key is a limit whose new value still allows everything that the
// old value allowed.
func relaxed(key, then, now string) bool {
	a, _ := strconv.ParseFloat(then, 64)
	b, err := strconv.ParseFloat(now, 64)
	return strings.HasSuffix(key, atLeast) && (err != nil || b <= a) || strings.HasSuffix(key, atMost) && (err != nil || b >= a)
}

// goPackage matches the package in the name of a Go type.
var goPackage = regexp.MustCompile("`[a-z]+\\.")

// isMovedType reports whether a JSON field's type has only moved to another Go package. That name is only a label.
func isMovedType(key, then, now string) bool {
	return strings.HasPrefix(key, "field ") && goPackage.ReplaceAllString(then, "`") == goPackage.ReplaceAllString(now, "`")
}

// Difference is an incompatibility between a release and the working tree.
type Difference struct{ Key, Detail string }

// Lost compares an earlier release's facts f with those of the current build. It lists the
// entries that are missing or have changed, sorted by key.
func (f Facts) Lost(now Facts) []Difference {
	var list []Difference
	for _, key := range slices.Sorted(maps.Keys(f)) {
		switch value, ok := now[key]; {
		case relaxed(key, f[key], value), isMovedType(key, f[key], value):
		case !ok:
			list = append(list, Difference{key, fmt.Sprintf("is gone (was %q)", f[key])})
		case value != f[key]:
			list = append(list, Difference{key, fmt.Sprintf("was %q and is now %q", f[key], value)})
		}
	}
	return list
}

// format returns the facts as sorted lines of key, tab and value.
func (f Facts) format() ([]byte, error) {
	var text strings.Builder
	for _, key := range slices.Sorted(maps.Keys(f)) {
		if strings.ContainsAny(key+f[key], "\t\n") {
			return nil, fmt.Errorf("the fact %q contains a tab or a newline", key)
		}
		fmt.Fprintf(&text, "%s\t%s\n", key, f[key])
	}
	return []byte(text.String()), nil
}

// parseFacts reverses format. path names the text in an error.
func parseFacts(path string, text []byte) (Facts, error) {
	f := Facts{}
	for line := range strings.Lines(string(text)) {
		key, value, ok := strings.Cut(strings.TrimRight(line, "\r\n"), "\t")
		if !ok {
			return nil, fmt.Errorf("%s:%d: no tab between key and value", path, len(f)+1)
		}
		f[key] = value
	}
	return f, nil
}

// addFields records the path and the type of every field in a JSON document.
func (f Facts) addFields(name string, document []byte) error {
	var v any
	if err := json.Unmarshal(document, &v); err != nil {
		return fmt.Errorf("%s is not JSON: %w", name, err)
	}
	f.addField("json "+name+" ", v)
	return nil
}

func (f Facts) addField(path string, v any) {
	switch v := v.(type) {
	case map[string]any:
		f[path+"{}"] = "object"
		for key, item := range v {
			switch slug, named := v["slug"].(string); {
			case key == "exposure" && named: // the coverage counters differ by property, so record them per property
				f.addField(path+".exposure("+slug+")", item)
			case key == "not_passed": // its keys are data: they depend on the run
				f[path+"."+key+"{}"] = "object"
			default:
				f.addField(path+"."+key, item)
			}
		}
	case []any:
		f[path] = "array"
		for _, item := range v {
			f.addField(path+"[]", item)
		}
	case string:
		f[path] = "string"
	case float64:
		f[path] = "number"
	case bool:
		f[path] = "boolean"
	}
}

// addValues records the path and the value of every field in a JSON document.
func (f Facts) addValues(name string, document []byte) error {
	var v any
	if err := json.Unmarshal(document, &v); err != nil {
		return fmt.Errorf("%s is not JSON: %w", strings.TrimSpace(name), err)
	}
	f.addValue(name, v)
	return nil
}

func (f Facts) addValue(path string, v any) {
	switch v := v.(type) {
	case map[string]any:
		for key, item := range v {
			f.addValue(path+"."+key, item)
		}
	case []any:
		f[path+" length"] = strconv.Itoa(len(v))
		for i, item := range v {
			f.addValue(fmt.Sprintf("%s[%d]", path, i), item)
		}
	default:
		f[path] = toJSON(v)
	}
}
