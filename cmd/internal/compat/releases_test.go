package compat

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pestle/internal/buildinfo"
)

func TestStaticReleasesAreNamedByNumber(t *testing.T) {
	releases := must(listReleases(source))(t)
	err := fs.WalkDir(os.DirFS(source), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && (entry.Name() == "testdata" || name == "runs" || name == "dist" || name != "." && name[0] == '.'):
			return fs.SkipDir
		case entry.IsDir() || strings.HasSuffix(name, "_test.go") || !slices.Contains([]string{".go", ".md", ".yaml", ".yml", ".py", ".js"}, path.Ext(name)):
			return nil
		}
		text := string(must(os.ReadFile(filepath.Join(source, name)))(t))
		if name == releasesPage {
			text = releaseRow.ReplaceAllString(text, "")
		}
		for _, r := range releases {
			if before, _, found := strings.Cut(text, r.Commit); found {
				t.Errorf("%s:%d: write %s instead of %s; only the table in %s has the commits", name, 1+strings.Count(before, "\n"), r.Number, r.Commit, releasesPage)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestStaticVersionsAgree(t *testing.T) {
	version := buildinfo.This().Version
	for name, want := range map[string]string{
		"client/python/pestle/_version.py": `__version__ = "` + strings.NewReplacer("-dev", ".dev0", "-rc.", "rc").Replace(version) + `"`,
		"deploy/kubernetes/pestle.yaml":    "image: pestle:" + version,
		"CHANGELOG.md":                     "## " + version,
	} {
		if !strings.Contains(string(must(os.ReadFile(filepath.Join(source, name)))(t)), want+"\n") {
			t.Errorf("internal/buildinfo has the version %s, so %s needs the line: %s", version, name, want)
		}
	}
}

func TestStaticEveryReleaseIsRecorded(t *testing.T) {
	for _, r := range must(listReleases(source))(t) {
		if !exists(string(recordingOf(testdata, r.Number))) {
			t.Errorf("release %s is not recorded; run: go run ./cmd/internal/compat/record %[1]s", r.Number)
		}
	}
}

func TestAReleaseIsFoundByNumberOrCommit(t *testing.T) {
	fourth := Release{"0.4.0", "bf3aaf8"}
	for name, want := range map[string]Release{"0.4.0": fourth, "bf3aaf8": fourth, "bf3aaf89": fourth, "1a2b3c4": {"1a2b3c4", "1a2b3c4"}} {
		if got := must(FindRelease(source, name))(t); got != want {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

func TestTheBaseOfARecordingIsThePreviousRelease(t *testing.T) {
	all := must(listReleases(source))(t)
	for name, want := range map[string]string{"0.1.0": "", "0.5.0": "0.4.0", "1a2b3c4": all[len(all)-1].Number} {
		release := must(FindRelease(source, name))(t)
		if got := must(ReleaseBefore(source, release))(t); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
