package command

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/internal/cli"
)

// wantFiles checks the names in the current directory.
func wantFiles(t *testing.T, want string) {
	t.Helper()
	if names, _ := filepath.Glob("*"); strings.Join(names, " ") != want {
		t.Errorf("the directory has %q, want %s", names, want)
	}
}

// pipeCommand runs pestle with the given standard input, and returns its standard output.
func pipeCommand(t *testing.T, in []byte, args ...string) []byte {
	t.Helper()
	var out, problems bytes.Buffer
	root := rootCommand()
	root.SetIn(bytes.NewReader(in))
	root.SetOut(&out)
	root.SetErr(&problems)
	if code := cli.Execute(t.Context(), root, args); code != cli.ExitPass {
		t.Fatalf("pestle %q: exit code %d: %s", args, code, &problems)
	}
	return out.Bytes()
}

func TestBackupCommands(t *testing.T) {
	node, stop, err := serveIn(t, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	if err := plainAPI(node).Post(t.Context(), "/mpub", url.Values{"topic": {"orders"}}, []byte("first\nsecond")); err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	wantCommand(t, cli.ExitPass, "backed up to a: 2 messages, 1 topic", "broker", "backup", "a", "--http", node)
	wantCommand(t, cli.ExitUsage, "FILE is empty", "broker", "backup", "", "--http", node)
	wantCommand(t, cli.ExitHarness, "--force", "broker", "backup", "a", "--http", node)
	wantCommand(t, cli.ExitPass, `"messages":2`, "broker", "backup", "a", "--http", node, "--force", "--json")
	wantCommand(t, cli.ExitPass, "a is intact", "broker", "verify-backup", "a")
	wantCommand(t, cli.ExitUsage, "--data-path is required", "broker", "restore", "a")
	wantCommand(t, cli.ExitUsage, "does not list this node", "broker", "restore", "a", "--data-path", "d", "--cluster", "2=127.0.0.1:1")
	wantCommand(t, cli.ExitUsage, "needs feature level 5", "broker", "restore", "a", "--data-path", "d", "--initial-feature-level", "1")
	wantCommand(t, cli.ExitHarness, "not empty", "broker", "restore", "a", "--data-path", ".")

	data := pipeCommand(t, nil, "broker", "backup", "-", "--http", node)
	if err := os.WriteFile("bad", bytes.Replace(data, []byte("second"), []byte("Second"), 1), 0o644); err != nil {
		t.Fatal(err)
	}
	wantCommand(t, cli.ExitViolation, "bad, at offset ", "broker", "verify-backup", "bad")
	wantCommand(t, cli.ExitViolation, "bad, at offset ", "broker", "restore", "bad", "--data-path", "d")
	wantFiles(t, "a bad")

	var report backupReport
	if err := json.Unmarshal(pipeCommand(t, data, "broker", "restore", "-", "--data-path", "new/d", "--json"), &report); err != nil || report.Start != "pestle broker --data-path new/d" {
		t.Errorf("restore reports %+v, %v", report, err)
	}
	wantCommand(t, cli.ExitPass, "2 of 2 messages can be read", "broker", "salvage", "new/d")
}

// A backup that fails leaves no file, and does not replace an older one.
func TestFailedBackupLeavesNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("old", []byte("kept"), 0o644); err != nil {
		t.Fatal(err)
	}
	for want, handler := range map[string]http.HandlerFunc{
		"404":       http.NotFound,
		"truncated": func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("PSTLBKUP")) },
	} {
		node := httptest.NewServer(handler)
		wantCommand(t, cli.ExitViolation, want, "broker", "backup", "old", "--force", "--http", node.Listener.Addr().String())
		node.Close()
	}
	if data, _ := os.ReadFile("old"); string(data) != "kept" {
		t.Errorf("the old backup is now %q", data)
	}
	wantFiles(t, "old")
}
