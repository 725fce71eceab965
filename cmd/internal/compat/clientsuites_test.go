package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// leftOutTest is a test of a release's client suite that today's libraries must fail.
type leftOutTest struct {
	releases []string
	names    []string // as in failedTests, but the parameters of a subtest may end at a comma
	reason   string   // the wrong result that was corrected
}

var leftOutTests = []leftOutTest{
	{[]string{"0.7.0"}, []string{
		"test_a_task_of_a_handler_may_serve_others_until_it_ends_or_flushes [('runs on', 0)] (blocking=False)",
		"test_a_task_of_a_handler_may_serve_others_until_it_ends_or_flushes [('runs on', 3)] (blocking=False)"},
		"A flush raised the failure of another handler's task, although that task ended a few seconds later, before its handler."},
}

// TestClientSuites runs the tests of the two latest releases' client libraries against today's
// libraries and broker. It takes them from the git history.
func TestClientSuites(t *testing.T) {
	now := needSuite(t)
	all := must(listReleases(source))(t)
	suites := map[string]string{}
	for _, r := range all[len(all)-2:] {
		if exec.Command("git", "cat-file", "-e", r.Commit+"^{commit}").Run() != nil {
			t.Skip("the git history lacks a release; in a shallow clone, run git fetch --unshallow")
		}
		suites[r.Number] = prepareClientSuites(t, r.Commit)
	}
	t.Parallel()
	for number, dir := range suites {
		t.Run(number, func(t *testing.T) {
			t.Parallel()
			ofGo := execute(dir, filepath.Join(dir, "suite"))
			ofPython := execute(filepath.Join(dir, "python"), "env", "PESTLE="+now.Path, "python3", "-B", "-m", "unittest")
			failed := slices.Concat(failedTests(t, ofGo), failedTests(t, ofPython))
			if !checkLeftOut(t, number, failed) {
				t.Logf("the suites printed:\n%s%s\n%s", ofGo.Stdout, ofGo.Stderr, ofPython.Stderr)
			}
		})
	}
}

// prepareClientSuites returns a copy of a commit's folder client, in which the Python package is
// today's. It also has the program suite, which is the commit's Go tests with today's library.
func prepareClientSuites(t *testing.T, commit string) (dir string) {
	scratch := t.TempDir()
	dir = filepath.Join(must(Extract(source, commit, scratch))(t), "client")
	files := map[string]string{}
	for _, today := range must(filepath.Glob(filepath.Join(source, "client", "*_test.go")))(t) {
		files[filepath.Join("client", filepath.Base(today))] = "" // the overlay deletes it
	}
	for _, released := range must(filepath.Glob(filepath.Join(dir, "*_test.go")))(t) {
		files[filepath.Join("client", filepath.Base(released))] = released
	}
	err := goWithOverlay(source, scratch, files, nil, "test", "-c", "-vet=off", "-ldflags=-w", "-o", filepath.Join(dir, "suite"), "./client")
	library := filepath.Join("python", "pestle")
	if err == nil {
		err = os.RemoveAll(filepath.Join(dir, library))
	}
	if err == nil {
		err = os.Symlink(filepath.Join(source, "client", library), filepath.Join(dir, library))
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

var (
	goFailure     = regexp.MustCompile(`(?m)^ *--- FAIL: (\S+)()`)
	pythonFailure = regexp.MustCompile(`(?m)^(?:FAIL|ERROR): (\S+) \(\S+\)(.*)`)
	suiteEnd      = regexp.MustCompile(`(?m)^(PASS|FAIL|Ran [1-9]\d* tests in .*)$`)
)

// failedTests returns the names of the tests that a suite reports as failed. A subtest stands for its
// test. In Python, its parameters follow the name.
func failedTests(t *testing.T, out Output) (names []string) {
	text := out.Stdout + out.Stderr
	if !suiteEnd.MatchString(text) {
		t.Fatalf("a suite did not run to its end: %s", out)
	}
	for _, m := range append(goFailure.FindAllStringSubmatch(text, -1), pythonFailure.FindAllStringSubmatch(text, -1)...) {
		if !strings.Contains(text, "--- FAIL: "+m[1]+"/") {
			names = append(names, m[1]+m[2])
		}
	}
	return names
}

// checkLeftOut reports whether exactly those tests of a release have failed that are left out.
func checkLeftOut(t *testing.T, release string, failed []string) bool {
	for _, entry := range leftOutTests {
		if !slices.Contains(entry.releases, release) {
			continue
		}
		for _, name := range entry.names {
			before := len(failed)
			failed = slices.DeleteFunc(failed, func(each string) bool { return each == name || strings.HasPrefix(each, name+",") })
			if len(failed) == before {
				t.Errorf("%s does not fail; remove it from leftOutTests, whose reason is: %s", name, entry.reason)
			}
		}
	}
	for _, name := range failed {
		t.Errorf("%s fails with today's libraries; if it asserts a wrong result, add it to leftOutTests and to the changelog", name)
	}
	return !t.Failed()
}
