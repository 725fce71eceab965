package gate

import (
	"strings"
	"testing"

	"pestle/reports"
)

func TestFilesKeepCommandsAndEscapeLinks(t *testing.T) {
	d := Decision{Status: reports.Failed, Policy: "my #1/gate?.yaml", Results: []Result{
		{Rule: ruleFinding, Status: reports.Failed, Subject: "s", Text: "t", Next: "pestle run '<b>|`x` [y] @z'"},
	}}
	var markdown, sarif strings.Builder
	if err := Markdown(&markdown, d); err != nil {
		t.Fatal(err)
	}
	if want := "| ``pestle run '<b>\\|`x` [y] @z'`` |"; !strings.Contains(markdown.String(), want) {
		t.Errorf("summary.md lacks %s:\n%s", want, &markdown)
	}
	if err := SARIF(&sarif, d); err != nil {
		t.Fatal(err)
	}
	if want := `"uri": "my%20%231/gate%3F.yaml"`; !strings.Contains(sarif.String(), want) {
		t.Errorf("gate.sarif lacks %s:\n%s", want, &sarif)
	}
}
