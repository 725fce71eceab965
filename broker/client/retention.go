package client

import (
	"errors"
	"math"
	"slices"

	"pestle/broker/internal/setting"
	"pestle/broker/state"
	"pestle/broker/step"
)

// The values of the key when_full.
const (
	whenFullRefuse = "refuse"
	whenFullDrop   = "drop_oldest"
)

// parseRetention converts the JSON form of a topic's retention limits to their stored form.
func parseRetention(_ settingTarget, body []byte) ([]byte, error) {
	var r state.Retention
	whenFull := setting.Field{Key: "when_full", Want: `"` + whenFullRefuse + `" or "` + whenFullDrop + `"`, Set: func(value []byte) bool {
		r.DropOldest = string(value) == `"`+whenFullDrop+`"`
		return r.DropOldest || string(value) == `"`+whenFullRefuse+`"`
	}}
	keys, err := setting.Read(body,
		setting.Duration("max_age", &r.MaxAge, 0, step.MaxDuration), setting.Int("max_bytes", &r.MaxBytes, 0, math.MaxInt64),
		setting.Bool("keep_unfinished", &r.KeepUnfinished), setting.Duration("ttl", &r.TTL, 0, step.MaxDuration),
		setting.Int("max_length", &r.MaxLength, 0, state.MaxOffset), whenFull)
	switch {
	case err != nil:
		return nil, err
	case r.KeepUnfinished && !r.Retains():
		return nil, errors.New("keep_unfinished needs max_age or max_bytes; without them, unfinished messages are kept anyway")
	case r.MaxLength == 0 && slices.Contains(keys, "when_full"):
		return nil, errors.New("when_full needs max_length")
	}
	return r.Encode(), nil
}

// retentionJSON is the JSON form of a state.Retention. It omits the limits that are not set.
type retentionJSON struct {
	MaxAge         string `json:"max_age,omitempty"`
	MaxBytes       int64  `json:"max_bytes,omitempty"`
	KeepUnfinished bool   `json:"keep_unfinished,omitempty"`
	TTL            string `json:"ttl,omitempty"`
	MaxLength      int64  `json:"max_length,omitempty"`
	WhenFull       string `json:"when_full,omitempty"`
}

func showRetention(x settingTarget, value []byte) any {
	shown := struct {
		Topic     string         `json:"topic"`
		Retention *retentionJSON `json:"retention"`
	}{Topic: x.topic.Name}
	r := state.RetentionOf(value)
	if r == (state.Retention{}) {
		return shown
	}
	out := &retentionJSON{MaxBytes: r.MaxBytes, KeepUnfinished: r.KeepUnfinished, MaxLength: r.MaxLength}
	if r.MaxAge != 0 {
		out.MaxAge = setting.FormatDuration(r.MaxAge)
	}
	if r.TTL != 0 {
		out.TTL = setting.FormatDuration(r.TTL)
	}
	if r.DropOldest {
		out.WhenFull = whenFullDrop
	} else if r.MaxLength != 0 {
		out.WhenFull = whenFullRefuse
	}
	shown.Retention = out
	return shown
}
