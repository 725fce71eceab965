package policy

import (
	"encoding/json"
	"math"
	"strings"
	"testing"
	"time"

	"pestle/broker/internal/keyvalue"
)

func mustParse(t *testing.T, body string) Policy {
	t.Helper()
	p, err := Parse("orders", []byte(body))
	if err != nil {
		t.Fatalf("%s: %v", body, err)
	}
	return p
}

func TestDefaults(t *testing.T) {
	for body, want := range map[string]string{
		`{}`: `{"max_attempts":5,"backoff":"1s","backoff_multiplier":2,"max_backoff":"30s","jitter":0.2,"dead_letter_topic":"orders.dead",` +
			`"honor_requeue_delay":false,"max_reported_attempts":5,"max_retrying":100000,"pause_after_dead":0,"pause_window":"1m","ordered":false}`,
		`{"ordered": true}`:                    `{"max_attempts":0,"backoff":"0s",`,
		`{"ordered": true, "backoff": "1.5s"}`: `{"max_attempts":5,"backoff":"1.5s",`,
		`{"backoff": "5m", "jitter": null}`:    `"max_backoff":"5m","jitter":0.2,`,
		`{"max_backoff": "250ms"}`:             `"backoff":"250ms",`,
		`{"max_attempts": 0}`:                  `"dead_letter_topic":"",`,
	} {
		if got, _ := json.Marshal(mustParse(t, body)); !strings.Contains(string(got), want) {
			t.Errorf("%s is %s, want %s", body, got, want)
		}
	}
}

func TestParseExplainsMistakes(t *testing.T) {
	for body, want := range map[string]string{
		``:                                    "the body must be a JSON object; its keys may be max_attempts, backoff,",
		`[]`:                                  "the body must be a JSON object",
		`{"max_attempts": 3`:                  "unexpected end of JSON input",
		`{"max_attempts" 3}`:                  "not valid JSON after byte",
		`{} {}`:                               "more text after the JSON object",
		`{"maxAttempts": 3}`:                  `unknown key "maxAttempts"; the keys are max_attempts,`,
		`{"jitter": 0, "jitter": 1}`:          `the key "jitter" occurs twice`,
		`{"max_attempts": -1}`:                "max_attempts must be a whole number from 0 to 65535, not -1",
		`{"max_attempts": "3"}`:               `max_attempts must be a whole number from 0 to 65535, not "3"`,
		`{"backoff": 100}`:                    `backoff must be a duration from 0s to 8760h, written as a string such as "100ms"`,
		`{"backoff": "-1s"}`:                  "backoff must be a duration",
		`{"backoff": "100"}`:                  "backoff must be a duration",
		`{"backoff": "9999999999999h"}`:       "backoff must be a duration",
		`{"jitter": 1.5}`:                     "jitter must be a number from 0 to 1, not 1.5",
		`{"ordered": "yes"}`:                  "ordered must be true or false",
		`{"dead_letter_topic": "a b"}`:        "dead_letter_topic must be a topic name",
		`{"dead_letter_topic": ""}`:           "set max_attempts to 0",
		`{"dead_letter_topic":"d#ephemeral"}`: "must not be ephemeral",

		`{"backoff": "2s", "max_backoff": "1s"}`:        "max_backoff (1s) must not be shorter than backoff (2s)",
		`{"max_attempts": 0, "dead_letter_topic": "d"}`: "dead_letter_topic has no effect",
		`{"max_attempts": 0, "pause_after_dead": 1}`:    "pause_after_dead has no effect",
	} {
		if _, err := Parse("orders", []byte(body)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", body, err, want)
		}
	}
	if _, err := Parse(strings.Repeat("t", 64), []byte(`{}`)); err == nil || !strings.Contains(err.Error(), "set dead_letter_topic") {
		t.Errorf("a topic name without room for the suffix: %v", err)
	}
}

func TestDelayGrowsUpToTheCap(t *testing.T) {
	p := mustParse(t, `{}`)
	for i, seconds := range []int64{1, 2, 4, 8, 16, 30, 30} {
		least := seconds * keyvalue.Second
		most := min(least*12/10, 30*keyvalue.Second)
		if lo, hi := p.Delay(uint32(i+1), 0), p.Delay(uint32(i+1), math.MaxUint64); lo != least || hi > most || hi < most-1 {
			t.Errorf("after %d failures: from %d to %d ns, want %d to %d", i+1, lo, hi, least, most)
		}
	}
}

// FuzzParse checks that an accepted policy survives both of its encodings and yields delays
// within its limits, and that no stored value yields others.
func FuzzParse(f *testing.F) {
	f.Add(`{"max_attempts": 3, "backoff": "100ms", "dead_letter_topic": "dead"}`, uint32(2), uint64(7))
	f.Add(`{"backoff": "365d", "backoff_multiplier": 100, "jitter": 1, "ordered": true}`, uint32(math.MaxUint32), uint64(math.MaxUint64))
	f.Add(`{"backoff": "1ns", "backoff_multiplier": 1.001, "pause_after_dead": 1, "pause_window": "1h0.5m"}`, uint32(9), uint64(0))
	f.Add(`{"rate": 5, "from": "dead"}`, uint32(1), uint64(1))
	f.Fuzz(func(t *testing.T, body string, failures uint32, hash uint64) {
		if r, err := ParseRedrive("d", []byte(body)); err == nil && MustDecodeRedrive(r.Encode()) != r {
			t.Errorf("the redrive %+v changes when it is stored", r)
		}
		p, err := Parse("orders", []byte(body))
		if err != nil {
			p, _ = Decode([]byte(body))
		} else if shown, _ := json.Marshal(p); MustDecode(p.EncodeAt(math.MaxUint8)) != p || mustParse(t, string(shown)) != p {
			t.Errorf("%+v changes when it is stored or shown as %s", p, shown)
		}
		if delay := p.Delay(failures, hash); delay < p.Backoff || delay > p.MaxBackoff {
			t.Errorf("%+v yields a delay of %d ns", p, delay)
		}
	})
}

// FuzzDuration compares durations with those of package time, which rounds differently.
func FuzzDuration(f *testing.F) {
	for _, text := range []string{"0", "1h30m", ".5s", "1.000000001s", "7d", "1µs", "2562047h", "1.s", "s", "1..s"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, ok := keyvalue.ParseDuration(text)
		if !ok {
			return
		}
		if want, err := time.ParseDuration(text); !strings.Contains(text, "d") && (err != nil || (want-time.Duration(got)).Abs() > time.Duration(len(text))) {
			t.Errorf("%q is %d ns, but package time says %d, %v", text, got, want, err)
		}
		if again, _ := keyvalue.ParseDuration(keyvalue.FormatDuration(got)); again != got {
			t.Errorf("%d ns are formatted as %q", got, keyvalue.FormatDuration(got))
		}
	})
}
