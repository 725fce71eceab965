// Package retention converts a topic's retention limits from and to the JSON with which users
// set them.
//
//det:ring0
package retention

import (
	"encoding/json"
	"errors"
	"math"
	"slices"

	"pestle/broker/internal/keyvalue"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/internal/form"
)

// The values of the key when_full.
const (
	whenFullRefuse = "refuse"
	whenFullDrop   = "drop_oldest"
)

// Parse reads and checks the JSON form of retention limits. With max_age or max_bytes,
// keep_unfinished is true unless the body says otherwise.
func Parse(body []byte) (state.Retention, error) {
	var r state.Retention
	whenFull := keyvalue.Field{Key: "when_full", Want: `"` + whenFullRefuse + `" or "` + whenFullDrop + `"`, Set: func(value []byte) bool {
		r.DropOldest = string(value) == `"`+whenFullDrop+`"`
		return r.DropOldest || string(value) == `"`+whenFullRefuse+`"`
	}}
	keys, err := keyvalue.Read(body,
		keyvalue.Duration("max_age", &r.MaxAge, 0, step.MaxDuration), sizeField("max_bytes", &r.MaxBytes),
		keyvalue.Bool("keep_unfinished", &r.KeepUnfinished), keyvalue.Duration("ttl", &r.TTL, 0, step.MaxDuration),
		keyvalue.Int("max_length", &r.MaxLength, 0, state.MaxOffset), whenFull)
	switch {
	case err != nil:
		return r, err
	case r.KeepUnfinished && !r.Retains():
		return r, errors.New("keep_unfinished needs max_age or max_bytes; without them, unfinished messages are kept anyway")
	case r.MaxLength == 0 && slices.Contains(keys, "when_full"):
		return r, errors.New("when_full needs max_length")
	}
	if !slices.Contains(keys, "keep_unfinished") {
		r.KeepUnfinished = r.Retains()
	}
	return r, nil
}

// sizeField returns a field for a number of bytes, or a string with a unit as in a topics file.
func sizeField(key string, to *int64) keyvalue.Field {
	number := keyvalue.Int(key, to, 0, math.MaxInt64)
	return keyvalue.Field{Key: key, Want: `a whole number of bytes, or a size such as "512MiB"`, Set: func(value []byte) bool {
		var text string
		if json.Unmarshal(value, &text) != nil {
			return number.Set(value)
		}
		read, _ := form.Reader(form.Sizes)
		size, ok := read(text)
		*to = size.Lo
		return ok && size.Lo == size.Hi && size.Lo >= 0
	}}
}

// JSON is the external form of a state.Retention. It omits the limits that are not set.
type JSON struct {
	MaxAge         string `json:"max_age,omitempty"`
	MaxBytes       int64  `json:"max_bytes,omitempty"`
	KeepUnfinished *bool  `json:"keep_unfinished,omitempty"` // present with MaxAge or MaxBytes, so that false survives being sent back
	TTL            string `json:"ttl,omitempty"`
	MaxLength      int64  `json:"max_length,omitempty"`
	WhenFull       string `json:"when_full,omitempty"`
}

// Show returns the JSON form of retention limits, or nil if there are none.
func Show(r state.Retention) *JSON {
	if r == (state.Retention{}) {
		return nil
	}
	out := &JSON{MaxBytes: r.MaxBytes, MaxLength: r.MaxLength}
	if r.Retains() {
		out.KeepUnfinished = &r.KeepUnfinished
	}
	if r.MaxAge != 0 {
		out.MaxAge = keyvalue.FormatDuration(r.MaxAge)
	}
	if r.TTL != 0 {
		out.TTL = keyvalue.FormatDuration(r.TTL)
	}
	if r.DropOldest {
		out.WhenFull = whenFullDrop
	} else if r.MaxLength != 0 {
		out.WhenFull = whenFullRefuse
	}
	return out
}
