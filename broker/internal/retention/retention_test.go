package retention

import (
	"encoding/json"
	"strings"
	"testing"

	"pestle/broker/state"
)

func TestInvalidLimitsAreExplained(t *testing.T) {
	for body, want := range map[string]string{
		`{"max_age": 86400}`:                        "max_age must be a duration",
		`{"max_bytes": -1}`:                         "max_bytes must be a whole number",
		`{"maxage": "1h"}`:                          "unknown key",
		`{"keep_unfinished": true}`:                 "needs max_age or max_bytes",
		`{"when_full": "refuse"}`:                   "needs max_length",
		`{"max_length": 5, "when_full": "discard"}`: `"refuse" or "drop_oldest"`,
	} {
		if _, err := Parse([]byte(body)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", body, err, want)
		}
	}
}

func TestUnfinishedMessagesAreKeptUnlessTheUserSaysOtherwise(t *testing.T) {
	for body, want := range map[string]string{
		`{"max_age": "1h"}`:                           `{"max_age":"1h","keep_unfinished":true}`,
		`{"max_bytes": 5}`:                            `{"max_bytes":5,"keep_unfinished":true}`,
		`{"max_age": "1h", "keep_unfinished": false}`: `{"max_age":"1h","keep_unfinished":false}`,
		`{"ttl": "1h"}`:                               `{"ttl":"1h"}`,
		`{"max_age": "0s"}`:                           `null`,
	} {
		r, err := Parse([]byte(body))
		if shown, _ := json.Marshal(Show(r)); err != nil || string(shown) != want {
			t.Errorf("%s is shown as %s, error %v; want %s", body, shown, err, want)
		}
	}
}

// Accepted limits survive being stored, and being shown and sent back.
func FuzzParse(f *testing.F) {
	f.Add(`{"max_age": "1.5d", "max_bytes": 7, "keep_unfinished": true, "ttl": "1ns", "max_length": 3, "when_full": "drop_oldest"}`)
	f.Add(`{"max_bytes": 7, "keep_unfinished": false}`)
	f.Fuzz(func(t *testing.T, body string) {
		r, err := Parse([]byte(body))
		if err != nil || Show(r) == nil {
			return
		}
		shown, _ := json.Marshal(Show(r))
		if again, err := Parse(shown); err != nil || again != r || state.RetentionOf(r.Encode()) != r {
			t.Errorf("%+v is shown as %s, which reads as %+v, %v", r, shown, again, err)
		}
	})
}
