package redis

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"pestle/systems/target"
)

const (
	field      = "message" // the field of an entry that holds the message, unless the application names another
	wholeField = "pestle"  // the field that holds a message whose members are fields too
)

// fieldsOf returns the names and values of the entry for a message. name is target.Names.Field.
func fieldsOf(name string, body []byte) (pairs []any) {
	if name != target.EveryField {
		return []any{cmp.Or(name, field), body}
	}
	var members map[string]json.RawMessage
	_ = json.Unmarshal(body, &members) // the scenario's input was checked
	for _, name := range slices.Sorted(maps.Keys(members)) {
		value := string(members[name])
		_ = json.Unmarshal(members[name], &value) // unquotes a string, and leaves other values as they are
		pairs = append(pairs, name, value)
	}
	return append(pairs, wholeField, body)
}

// bodyOf returns the message in a stream entry. For an application's entry with several fields,
// that is their values, separated by spaces.
func bodyOf(e entry) (body []byte) {
	if whole, ok := e.Values[wholeField]; ok {
		return []byte(whole)
	}
	for i, name := range slices.Sorted(maps.Keys(e.Values)) {
		if i > 0 {
			body = append(body, ' ')
		}
		body = append(body, e.Values[name]...)
	}
	return body
}
