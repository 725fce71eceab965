package processgroup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/internal/secret"
)

func TestALogHasAllOutputWithoutSecretsAfterTheExit(t *testing.T) {
	hider := secret.NewHider([]secret.Known{{Value: "hunter2"}}, "")
	for name, open := range map[string]func(string) (*Log, error){
		"through a pipe": func(path string) (*Log, error) { return OpenLog(path, hider) },
		"detached":       func(path string) (*Log, error) { return OpenDetachedLog(path, hider, t.Context().Done()) },
	} {
		path := filepath.Join(t.TempDir(), "a.log")
		log, err := open(path)
		if err != nil {
			t.Fatal(err)
		}
		script := "yes | head -n 100000; printf 'with hun'; printf 'ter2\n' >&2"
		program, err := Start(t.Context(), Command{Args: []string{"sh", "-c", script}, Stdout: log.Input, Stderr: log.Input})
		if err != nil {
			t.Fatal(err)
		}
		if err := program.Wait(); err != nil {
			t.Fatal(err)
		}
		_ = log.Close()
		text, _ := os.ReadFile(path)
		if string(text) != strings.Repeat("y\n", 100000)+"with REDACTED\n" {
			t.Errorf("%s: the log has %d bytes, and ends with %q", name, len(text), text[max(0, len(text)-20):])
		}
	}
}
