package scenarios

import (
	"strings"
	"testing"

	"pestle/internal/textfile/texttest"
)

func TestTheSpellingOfAScenarioDoesNotChangeItsPlan(t *testing.T) {
	const plain = `name: a
phases: {chaos: 90s}
faults:
  - {name: first, kind: kill, target: consumer, for: 500ms..1500ms}
  - {kind: kill, target: broker, for: 500ms..1500ms, after: {fault: first, delay: 250ms}}
`
	const shared = `%YAML 1.2
---
x-kill: &kill {kind: kill, target: broker, for: 0.5s..1s500ms}

name: a
about: |
  One line,
  and another.
faults:
  - {name: first, target: consumer, <<: *kill}
  - <<: *kill
    after: {fault: first, delay: 0.25s}
...
---
`
	hash := func(source string, settings ...string) string {
		s, err := Parse("s.yaml", []byte(source), settings)
		if err != nil {
			t.Fatal(err)
		}
		return expand(t, s, 1).Hash()
	}
	want := hash(plain)
	for name, source := range texttest.Forms(shared) {
		if got := hash(source, "phases.chaos=1m30s"); got != want {
			t.Errorf("%s: plan %s, want %s", name, got, want)
		}
	}
}

func TestADeeplyNestedSettingGetsAShortError(t *testing.T) {
	for _, part := range []string{"[", "- ", "? ", "{a:\n "} {
		_, err := Parse("s.yaml", []byte(smallest), []string{"about=" + strings.Repeat(part, 20_000)})
		if err == nil || !strings.Contains(err.Error(), "nested more than 16 levels") || len(err.Error()) > 400 || strings.Contains(err.Error(), "\n") {
			t.Errorf("%q: got %.500v", part, err)
		}
	}
}

func TestLoadRefusesADirectory(t *testing.T) {
	dir := t.TempDir()
	_, err := Load(dir, nil)
	expectError(t, err, "read scenario: "+dir+" is a directory; name a scenario file")
}
