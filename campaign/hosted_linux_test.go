package campaign

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/scenarios"
)

// A described node runs in the directory of its system file, where a relative path would name
// another directory.
func TestNodesGetAnAbsoluteDataDirectory(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	const system = `name: x
start: [sh, -c, 'echo "data is $0"; exit 3', "{data}"]
client: [sh, -c, 'read -r r; echo "{\"id\":1,\"protocol\":1}"; n=1; while read -r r; do n=$((n+1)); echo "{\"id\":$n,\"ready\":false}"; done']
`
	if err := os.WriteFile("system.yaml", []byte(system), 0o644); err != nil {
		t.Fatal(err)
	}
	s, err := scenarios.Parse(filepath.Join(dir, "s.yaml"), []byte("name: s\ntarget: {file: system.yaml}\nfaults: []"), nil)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := scenarios.Expand(s, 1)
	if err != nil {
		t.Fatal(err)
	}
	result, err := Run(t.Context(), plan, Options{World: WorldProcess, Dir: "out", Program: "true"})
	if err != nil || !strings.Contains(result.Run.HarnessError, "data is /") {
		t.Errorf("error %v, and the run ended with: %s", err, result.Run.HarnessError)
	}
}
