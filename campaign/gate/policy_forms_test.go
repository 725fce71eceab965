package gate

import (
	"fmt"
	"strings"
	"testing"

	"pestle/internal/textfile/texttest"
)

func TestAPolicyReadsAlikeInEveryForm(t *testing.T) {
	const source = `# A comment, then a blank line.

---
x-known: &known {scenario: swarm, owner: storage team, until: 2027-01-31}
targets:
  # Another comment.
  - {kind: pestle, properties: [drain], recovery: 1m30s, latency: 12.5s}
allowed:
  - <<: *known
    finding: 12e45678
    reason: |
      Only after
      a power loss.
---
`
	const want = "g.yaml:7:6 90000000000 12500000000 g.yaml:9:5 lines 9 to 13 storage team: Only after a power loss."
	for name, text := range texttest.Forms(source) {
		p, err := Parse("g.yaml", []byte(text))
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		target, e := p.Targets[0], p.Allowed[0]
		if got := fmt.Sprintf("%s %d %d %s %s %s: %s", target.At, target.Limits[0].Most, target.Limits[1].Most, e.At, e.Lines, e.Owner, e.Reason); got != want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, want)
		}
	}
}

// The limits on YAML leave room for as many exceptions as a policy may have.
func TestAPolicyWithTheMostExceptions(t *testing.T) {
	var b strings.Builder
	b.WriteString("targets: [{kind: pestle, properties: [drain]}]\nallowed:\n")
	for i := range 1000 {
		fmt.Fprintf(&b, `- {"finding": "%08x", "scenario": "a", "owner": "b", "reason": "c, d: e", "until": "fixed", "one_in": 2}`+"\n", i)
	}
	if p, err := Parse("g.yaml", []byte(b.String())); err != nil || len(p.Allowed) != 1000 {
		t.Errorf("%d exceptions, error %v", len(p.Allowed), err)
	}
}
