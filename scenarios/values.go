//det:ring0

package scenarios

import (
	"fmt"
	"strings"

	"pestle/internal/form"
)

// Values describes keys that the harness overwrites and deletes in a store beside the topic. The
// zero value means none.
type Values struct {
	Keys           int   `json:"keys"`            // Number of keys that are in use at one time.
	Interval       int64 `json:"interval"`        // Time between two writes, in ns.
	DeletePermille int64 `json:"delete_permille"` // Share of the writes that delete their key.
}

const valuesKey = "workload.values"

func valueKeys() []form.Key {
	return []form.Key{
		{Path: valuesKey, Shape: form.Map, About: "Keys that are overwritten and deleted beside the messages, in a compacted topic or a key-value bucket. The property last-value checks every replica at the end of the run."},
		{Path: valuesKey + ".keys", To: "values.keys", Shape: form.Numbers, Lo: 0, Hi: 10_000, Required: true, About: "The number of keys that are in use at one time; 0 turns the workload off. After five writes on average, a key keeps its last value and a new key takes its place."},
		{Path: valuesKey + ".rate", To: "values.interval", Shape: form.Rates, Lo: 1, Hi: 200, Default: "10/s", About: "The number of writes per second, over all keys."},
		{Path: valuesKey + ".deletes", To: "values.delete_permille", Shape: form.Percents, Lo: 0, Hi: 900, Default: "25%", About: "The share of the writes that delete their key."},
	}
}

func valuesOf(v form.Values, choose chooser) (values Values) {
	if v.Has(valuesKey) {
		fill(v, "values", 0, &values, choose)
	}
	if values.Keys == 0 {
		return Values{}
	}
	return values
}

func (v Values) validate(bounds form.Table) error {
	if v == (Values{}) {
		return nil
	}
	return inBounds(bounds, "values", v)
}

// describe adds a line to a plan's timetable.
func (v Values) describe(b *strings.Builder) {
	if v.Keys > 0 {
		fmt.Fprintf(b, "          values: %s per second to %s at a time, %s of them deletions\n",
			counted((second+v.Interval/2)/v.Interval, "write"), counted(int64(v.Keys), "key"), form.FormatPercent(v.DeletePermille))
	}
}
