//det:ring0

package scenarios

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"pestle/internal/form"
)

// This file copies a scenario's numbers into the plan, and checks a plan's numbers against
// the bounds of their keys. Key.To maps each key to its field in plan.json.

// chooser picks one number out of a key's range.
type chooser func(form.Key) func(form.Span) int64

// fill sets the numeric fields of x from the scenario. x is one section of the plan, such
// as "producer". If that section comes from a YAML list, the item argument is its index.
func fill(v form.Values, part string, item int, x any, choose chooser) {
	numbers := map[string]int64{}
	for _, k := range v.Keys {
		name, last, ok := inPart(k, part)
		if !ok {
			continue
		}
		got := v.SpanOf(strings.Replace(k.Path, "[]", "."+form.FormatInt(int64(item)), 1), k)
		if last != "" {
			numbers[name], numbers[last] = got.Lo, got.Hi
			continue
		}
		number := choose(k)(got)
		if k.Shape == form.Rates {
			number = second / number
		}
		numbers[name] = number
	}
	data, err := json.Marshal(numbers)
	if err == nil {
		err = json.Unmarshal(data, x)
	}
	if err != nil {
		panic(fmt.Sprintf("scenarios: numbers of %s: %v", part, err)) // a bug: Key.To does not match the plan's fields
	}
}

// inPart reports whether the key fills a field in the named section of the plan, such as
// producer. It returns the field's name, or both names if the plan stores a range.
func inPart(k form.Key, part string) (name, last string, ok bool) {
	of, name, _ := strings.Cut(k.To, ".")
	name, last, _ = strings.Cut(name, "..")
	return name, last, of == part
}

// inBounds checks the numeric fields of x, one section of a plan such as "producer",
// against the bounds of the scenario keys that fill them. It skips omitted fields.
func inBounds(t form.Table, part string, x any) error {
	data, err := json.Marshal(x)
	if err != nil {
		panic(fmt.Sprintf("scenarios: encode %s: %v", part, err)) // integers, strings and lists: cannot fail
	}
	var fields map[string]any
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	if err := d.Decode(&fields); err != nil {
		panic(fmt.Sprintf("scenarios: decode own %s: %v", part, err))
	}
	for _, k := range t {
		first, last, ok := inPart(k, part)
		if !ok {
			continue
		}
		lo, hi := k.Lo, k.Hi
		if k.Shape == form.Rates {
			lo, hi = second/hi, second/lo
		}
		for _, name := range []string{first, last} {
			number, ok := fields[name].(json.Number)
			if !ok {
				continue
			}
			n, err := number.Int64()
			if err != nil || n < lo || n > hi {
				return fmt.Errorf("%s is %s; it must be in %d..%d", name, number, lo, hi)
			}
			lo = n // the end of a range must not be below its start
		}
	}
	return nil
}
