package server

import (
	"math"
	"testing"

	"pestle/broker/step"
)

func TestParsePosition(t *testing.T) {
	for text, want := range map[string]step.Position{
		"latest":                    {Kind: step.AtLatest},
		"1234":                      {Kind: step.AtOffset, Value: 1234},
		"0000100000000012":          {Kind: step.AtMessage, Value: 1<<44 + 0x12},
		"-1m":                       {Kind: step.AtAge, Value: 60e9},
		"1970-01-01T01:00:01 01:00": {Kind: step.AtTime, Value: 1e9},
		"1900-01-01T00:00:00Z":      {Kind: step.AtTime},
		"9999-01-01T00:00:00Z":      {Kind: step.AtTime, Value: math.MaxInt64},
	} {
		if got, valid := parsePosition(text); !valid || got != want {
			t.Errorf("%q: %+v, %t; want %+v", text, got, valid, want)
		}
	}
	for _, text := range []string{"", "-", "-5", "1h", "2026-01-31", "99999999999999999"} {
		if got, valid := parsePosition(text); valid {
			t.Errorf("%q is accepted as %+v", text, got)
		}
	}
}

// The state machine treats times and ages as signed numbers.
func FuzzParsePosition(f *testing.F) {
	for _, text := range []string{"-99999d", "2026-01-31T09:00:00.5+01:00", "ffffffffffffffff"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if at, valid := parsePosition(text); valid && at.Kind != step.AtMessage && at.Value > math.MaxInt64 {
			t.Errorf("%q is accepted as %+v", text, at)
		}
	})
}
