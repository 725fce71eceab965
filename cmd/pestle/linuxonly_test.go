package main

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"pestle/internal/cli"
	"pestle/internal/platform"
)

// executeInProcess runs a command and returns its exit code and all its output.
func executeInProcess(t *testing.T, args ...string) (code int, output string) {
	t.Helper()
	var out bytes.Buffer
	root := rootCommand()
	root.SetOut(&out)
	root.SetErr(&out)
	code = cli.Execute(t.Context(), root, args)
	return code, out.String()
}

// On macOS, commands that require Linux report this and write no files.
func TestLinuxOnlyFeaturesAreRefused(t *testing.T) {
	defer func(was string) { platform.OS = was }(platform.OS)
	platform.OS = "darwin"
	t.Chdir(t.TempDir())
	for line, want := range map[string]int{
		"run first-light --world process":                exitUsage,
		"run targets/redis-safe --world docker":          exitUsage,
		"run targets/redis-safe":                         exitUsage,
		"campaign first-light --world process --seeds 1": exitUsage,
		"systems install nats":                           exitUsage,
		"track-record":                                   exitUsage,
		"bench publish":                                  exitUsage,
		"bench broker":                                   exitUsage,
	} {
		code, out := executeInProcess(t, strings.Fields(line)...)
		if code != want || !strings.Contains(out, "needs Linux, and this is macOS") {
			t.Errorf("pestle %s: exit code %d, want %d and a message that it needs Linux:\n%s", line, code, want, out)
		}
		if written, err := os.ReadDir("."); err != nil || len(written) > 0 {
			t.Fatalf("pestle %s wrote %v (%v)", line, written, err)
		}
	}
}
