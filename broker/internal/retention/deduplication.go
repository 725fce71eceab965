package retention

import (
	"errors"

	"pestle/broker/internal/keyvalue"
	"pestle/broker/state"
	"pestle/broker/step"
)

// ParseDeduplication reads and checks the JSON form of a deduplication window. It leaves the
// number of partitions at 0.
func ParseDeduplication(body []byte) (state.Deduplication, error) {
	x := state.Deduplication{MaxKeys: state.MaxDeduplicationKeys}
	_, err := keyvalue.Read(body,
		keyvalue.Duration("window", &x.Window, step.Millisecond, step.MaxDuration), keyvalue.Int("max_keys", &x.MaxKeys, 1, state.MaxDeduplicationKeys))
	if err == nil && x.Window == 0 {
		err = errors.New(`window is required, such as "10m"`)
	}
	return x, err
}

// DeduplicationJSON is the external form of a state.Deduplication.
type DeduplicationJSON struct {
	Window  string `json:"window"`
	MaxKeys int64  `json:"max_keys"`
}

// ShowDeduplication returns the JSON form of a deduplication window, or nil if there is none.
func ShowDeduplication(x state.Deduplication) *DeduplicationJSON {
	if x.Window == 0 {
		return nil
	}
	return &DeduplicationJSON{keyvalue.FormatDuration(x.Window), x.MaxKeys}
}
