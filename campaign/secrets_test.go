package campaign

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"pestle/internal/secret"
	"pestle/reports"
	"pestle/reports/subject"
)

func TestAFinishedRunKeepsSecretsOnlyWhereTheyAreNeeded(t *testing.T) {
	files := map[string][2]string{ // before and after
		"broker-1.conf":              {"requirepass hunter2\n", "requirepass REDACTED\n"},
		"broker-state.json":          {`{"a":"hunter2"}`, `{"a":"REDACTED"}`},
		"logs/application-1.log":     {"\x00 hunter2", "\x00 REDACTED"},
		"data/application/audit.txt": {"saw hunter2", "saw REDACTED"},
		"data/application/orders.db": {"\x00hunter2", "\x00hunter2"},
		"data/broker-1/appendonly":   {"$7\r\nhunter2", "$7\r\nhunter2"},
		"secrets.json":               {`{"A":"hunter2"}`, `{"A":"hunter2"}`},
	}
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text[0]), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	if err := scrubRun(dir, secret.NewHider([]secret.Known{{Value: "hunter2"}}, "")); err != nil {
		t.Fatal(err)
	}
	for name, text := range files {
		if got, _ := os.ReadFile(filepath.Join(dir, name)); string(got) != text[1] {
			t.Errorf("%s has %q, want %q", name, got, text[1])
		}
	}
}

func TestHidingKeepsWhatIdentifiesTheSubject(t *testing.T) {
	const value = "3f9a1c2b4d5e"
	run := reports.Run{HarnessError: "saw " + value, Subject: &subject.Subject{Label: value, Parts: []subject.Part{{Name: "file app.py", Digest: value}}}}
	hidden := withoutSecrets(run, secret.NewHider([]secret.Known{{Value: value}}, ""))
	if changes := hidden.Subject.ChangesSince(*run.Subject); len(changes) > 0 || hidden.HarnessError != "saw REDACTED" {
		t.Errorf("got the error %q, and the changes %q", hidden.HarnessError, changes)
	}
}
