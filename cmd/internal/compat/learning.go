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

// recordLearning lets a release learn a Compose project of the working tree's CI. It saves the
// scenario in out, and its plan in stored.
func recordLearning(p Program, scratch, stored string, out recording) error {
	script := filepath.Join(p.Testdata, "../../../../.ci/check-learning")
	result := execute(stored, "env", "RECORDING="+out.path(learnedFile), script, p.Path, "recording")
	if result.Code != 0 {
		return fmt.Errorf("learn a Compose project, which needs what the header of .ci/check-project lists: %v", result)
	}
	plan, err := planLearned(p, out, filepath.Join(scratch, "learned"))
	if err != nil {
		return err
	}
	return writeFile(filepath.Join(stored, learnedPlan), plan)
}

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
