package app

import (
	"errors"
	"strings"
	"testing"

	"pestle/internal/appnote"
)

func TestTheSampleOfAnInvariantIsBoundedAndHasNoSecret(t *testing.T) {
	redact := strings.NewReplacer("hunter2", "*").Replace
	long := strings.Repeat("x", sampledBytes-2)
	for output, want := range map[string]appnote.InvariantRead{
		" \n\r\n":               {},
		"a\r\n\n b\xff":         {Lines: 2, Sample: "a\nb"},
		"1\n2\n3\n4\n5\n6\n7\n": {Lines: 7, Sample: "1\n2\n3\n4\n5"},
		long + "hunter2 more":   {Lines: 1, Sample: long + "* …"},
	} {
		if got := sampleOf([]byte(output), redact); got != want {
			t.Errorf("%q: got %+v, want %+v", output, got, want)
		}
	}
}

func TestOnlyASilentExitCodeOneGetsTheHintAboutGrep(t *testing.T) {
	for _, c := range []struct {
		cause, complaint string
		want             bool
	}{
		{"exit status 1", "", true},
		{"exit status 1", "no such table", false},
		{"exit status 127", "", false},
	} {
		text := explainFailure(&CommandError{line: "check", cause: errors.New(c.cause), complaint: []byte(c.complaint)})
		if strings.Contains(text, "grep") != c.want {
			t.Errorf("%+v: got %q", c, text)
		}
	}
}
