package compat

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
)

const (
	learnedFile = "stack.yaml"        // in a recording
	learnedPlan = "learned-plan.json" // in stored.tar
)

// planLearned returns the plan of a recording's learned scenario. It copies the project into dir,
// whose name it removes from the plan. It needs Docker Compose.
func planLearned(p Program, r recording, dir string) ([]byte, error) {
	project := filepath.Join(p.Testdata, "../../../../.ci/testdata/checkout")
	if err := os.CopyFS(dir, os.DirFS(project)); err != nil {
		return nil, err
	}
	scenario, err := os.ReadFile(r.path(learnedFile))
	if err != nil {
		return nil, err
	}
	if err = writeFile(filepath.Join(dir, learnedFile), scenario); err != nil {
		return nil, err
	}
	out := execute(dir, "env", "NAME=checkout", p.Path, "plan", learnedFile, "--seed=1", "--json")
	if out.Code != 0 {
		return nil, fmt.Errorf("plan the learned scenario: %v", out)
	}
	return bytes.ReplaceAll(out.JSON(), []byte(dir), []byte("PROJECT")), nil
}
