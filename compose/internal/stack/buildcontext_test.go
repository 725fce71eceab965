package stack

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/scenarios"
)

// contextOf returns the files with which a project is built, and reports whether they are a copy.
func contextOf(t *testing.T, files map[string]string, dockerfile string) (names string, copied bool) {
	t.Helper()
	dir := resolved(t.TempDir())
	for name, text := range files {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	build := object{"context": dir, "dockerfile": dockerfile}
	p := &Project{Source: scenarios.Compose{Dir: dir}}
	p.cleanContext(t.Context(), build, t.TempDir())
	used, _ := build["context"].(string)
	var list []string
	err := fs.WalkDir(os.DirFS(used), ".", func(name string, _ fs.DirEntry, err error) error {
		list = append(list, name)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(list[1:], " "), used != dir
}

func TestABuildDoesNotSeePestlesFiles(t *testing.T) {
	const scenario = "name: shop\ntarget: none\ncompose: {files: [compose.yaml]}\n"
	for name, test := range map[string]struct {
		files      map[string]string
		dockerfile string
		want       string
	}{
		"a scenario and runs": {
			map[string]string{"Dockerfile": "", "stack.yaml": scenario, "runs/a-1/plan.json": "", "out/plan.json": "", "out/history/h": ""},
			"Dockerfile", "Dockerfile",
		},
		"the project's own files with such names": {
			map[string]string{"Dockerfile": "", "test.yaml": scenario, "stack.yaml": "services: {}", "runs/model.bin": ""},
			"Dockerfile", "Dockerfile runs runs/model.bin stack.yaml",
		},
		"ignored files, and a Dockerfile among them": {
			map[string]string{"stack.yaml": scenario, ".dockerignore": "*", "docker/Dockerfile": "", "docker/notes": "", "modules/a": ""},
			"docker/Dockerfile", ".dockerignore docker docker/Dockerfile",
		},
		"an exception": {
			map[string]string{"stack.yaml": scenario, ".dockerignore": "src\n!src/main", "src/main": "", "src/other": ""},
			"Dockerfile", ".dockerignore src src/main",
		},
		"a list beside the Dockerfile": {
			map[string]string{"stack.yaml": scenario, ".dockerignore": "app", "Dockerfile.dockerignore": "", "app": ""},
			"Dockerfile", ".dockerignore Dockerfile.dockerignore app",
		},
	} {
		t.Run(name, func(t *testing.T) {
			if got, _ := contextOf(t, test.files, test.dockerfile); got != test.want {
				t.Errorf("got  %s\nwant %s", got, test.want)
			}
		})
	}
}

func TestAContextWithoutPestlesFilesIsNotCopied(t *testing.T) {
	if _, copied := contextOf(t, map[string]string{"Dockerfile": "", "compose.yaml": "services: {}"}, "Dockerfile"); copied {
		t.Error("the build uses a copy")
	}
}

func TestALargeContextIsNotCopied(t *testing.T) {
	dir := resolved(t.TempDir())
	for _, name := range []string{runsDir, "model.bin"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Truncate(filepath.Join(dir, "model.bin"), largestContext+1); err != nil {
		t.Fatal(err)
	}
	build := object{"context": dir}
	p := &Project{Source: scenarios.Compose{Dir: dir}}
	p.cleanContext(t.Context(), build, t.TempDir())
	if build["context"] != dir {
		t.Errorf("the build uses the copy %s", build["context"])
	}
}
