package nsq

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the table of error codes in the documentation")

func TestGeneratedErrorsPage(t *testing.T) {
	const path, marker = "../../docs/broker/errors.md", ".ci/run fix -->\n"
	frames := "\n## Error frames\n\n| code | closes the connection | effect | retry | meaning |\n|---|---|---|---|---|\n"
	causes := "\n## Causes\n\n| code | HTTP status | effect | retry | meaning |\n|---|---|---|---|---|\n"
	effect, retry := map[bool]string{false: "none", true: "unknown"}, map[bool]string{false: "no", true: "yes"}
	closes := []string{"no", "yes", "without [receipts](protocol.md#receipts)"}
	for _, e := range Errors() {
		rest := fmt.Sprintf("%s | %s | %s |\n", effect[e.Unknown], retry[e.Retry], e.Meaning)
		if e.Status == 0 {
			frames += fmt.Sprintf("| `%s` | %s | %s", e.Code, closes[e.Closes], rest)
		} else {
			causes += fmt.Sprintf("| `%s` | %d | %s", e.Code, e.Status, rest)
		}
	}
	page, err := os.ReadFile(path)
	text, old, _ := strings.Cut(string(page), marker)
	if err == nil && *update {
		old, err = frames+causes, os.WriteFile(path, []byte(text+marker+frames+causes), 0o644)
	}
	if err != nil || old != frames+causes {
		t.Errorf("%s is out of date; run .ci/run fix (%v)", path, err)
	}
}

// The broker's status for a cause comes from the table, so a missing row would turn it into 503.
func TestStaticTableHasEveryCodeOfTheBroker(t *testing.T) {
	literal, found := regexp.MustCompile(`"([A-Z]+(?:_[A-Z]+)+)"`), 0
	for _, pkg := range []string{"nsq", "client", "consensus", "core", "server", "state"} {
		paths, _ := filepath.Glob("../" + pkg + "/*.go")
		for _, path := range slices.DeleteFunc(paths, func(p string) bool { return strings.HasSuffix(p, "_test.go") }) {
			source, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range literal.FindAllStringSubmatch(string(source), -1) {
				if found++; Code(m[1]).Info().Meaning == "" && !slices.Contains([]string{"PUB_EXT", CloseWait}, m[1]) {
					t.Errorf("%s uses the code %s, which errortable.go lacks", path, m[1])
				}
			}
		}
	}
	if found < 2*len(errorTable) {
		t.Errorf("only %d codes were found in the source", found)
	}
}

func TestCauseDecidesTheOutcome(t *testing.T) {
	for frame, want := range map[string]struct {
		code           Code
		unknown, retry bool
		closes         Closing
		id             MessageID
	}{
		"E_PUB_FAILED TOPIC_FULL full":                   {code: "TOPIC_FULL", retry: true, closes: ClosesWithoutReceipts},
		"E_PUB_FAILED BATCH_TOO_BIG":                     {code: "BATCH_TOO_BIG", closes: ClosesWithoutReceipts},
		"E_MPUB_FAILED QUORUM_LOST late":                 {code: "QUORUM_LOST", unknown: true, retry: true, closes: ClosesWithoutReceipts},
		"E_PUB_FAILED PUB failed exiting":                {code: CodePubFailed, unknown: true, retry: true, closes: ClosesWithoutReceipts},
		"E_SUB_FAILED INVALID_TOPIC":                     {code: "INVALID_TOPIC", closes: ClosesAlways},
		"E_BAD_TOPIC E_BAD_TOPIC MPUB":                   {code: CodeBadTopic, closes: ClosesAlways},
		"E_FUTURE TOPIC_FULL":                            {code: "E_FUTURE", unknown: true, closes: ClosesAlways},
		"E_FIN_FAILED FIN 0000000000000007 failed":       {code: CodeFinFailed, id: ID(7)},
		"E_REJECT_FAILED LEASE_LOST 0000000000000007 no": {code: CodeLeaseLost, id: ID(7)},
	} {
		f := ParseFailure(frame)
		if got := f.Info(); got.Code != want.code || got.Unknown != want.unknown || got.Retry != want.retry || got.Closes != want.closes || f.ID != want.id {
			t.Errorf("%q: got %+v and ID %q, want %+v", frame, got, f.ID, want)
		}
	}
}
