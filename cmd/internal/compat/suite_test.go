package compat

import (
	"flag"
	"fmt"
	"log"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

var enabled = flag.Bool("compat", false, "build pestle and check it against every recorded release")

// What all tests share of the working tree. Each is computed when it is first needed.
var (
	source, testdata, scratch string

	buildNow = sync.OnceValues(func() (Program, error) { return Build(source, testdata, scratch) })
	// factsNow also leaves the files of the scripted commands in scratch/stored.
	factsNow = sync.OnceValues(func() (Facts, error) {
		p, err := buildNow()
		if err != nil {
			return Facts{}, err
		}
		return Observe(p, scratch)
	})
)

func TestMain(m *testing.M) {
	// The tests that wait for real processes start together, and runChecks limits its own.
	err := flag.Set("test.parallel", "100")
	if err == nil {
		testdata, err = filepath.Abs("testdata")
	}
	if source = filepath.Join(testdata, "../../../.."); err == nil {
		scratch, err = os.MkdirTemp("", "pestle-compat-")
	}
	if err != nil {
		log.Fatal(err)
	}
	defer func() { _ = os.RemoveAll(scratch) }()
	m.Run()
}

// needSuite skips the test without -compat. Otherwise it returns the working tree's build.
//
// A test of the suite computes and compiles before it calls t.Parallel, and runs what depends on
// timing afterwards. The two kinds of work therefore never compete for the CPU.
func needSuite(t *testing.T) Program {
	if !*enabled {
		t.Skip("builds and runs pestle; use go test ./cmd/internal/compat -compat")
	}
	return must(buildNow())(t)
}

// openRelease reads the recording of a release.
func openRelease(t *testing.T, name string, now Program) *release {
	r := &release{name: name, recorded: recordingOf(testdata, name), now: now}
	r.stored = r.unpack(t, storedPart)
	contents, err := r.recorded.readFacts(contentsPart)
	if ignoreMissing(err) != nil {
		t.Fatal(err)
	}
	r.contents = contents
	return r
}

// contentsOf returns what the release found with one reader.
func (r *release) contentsOf(reader string) Facts {
	found := maps.Clone(r.contents)
	maps.DeleteFunc(found, func(key, _ string) bool { return !strings.HasPrefix(key, reader+" ") })
	return found
}

// checkContents checks that one reader finds in dir, a copy of files.tar, what the release found.
func (r *release) checkContents(t *testing.T, dir, reader string) {
	then := r.contentsOf(reader)
	if len(then) == 0 {
		t.Fatal("contents.txt has nothing for this reader")
	}
	now, err := read(r.now, dir, reader)
	now = now.alignNewIDs(then)
	if err != nil {
		t.Error(err)
		maps.DeleteFunc(then, func(key, _ string) bool { return now[key] == "" }) // the error explains what is missing
	}
	r.compare(then, now)
	t.Logf("%d facts", len(then))
}

func (r *release) compare(then, now Facts) {
	for _, d := range then.Lost(now) {
		r.broken(d.Key, "%s", d.Detail)
	}
}

// release collects the differences between one release and the working tree.
type release struct {
	name     string
	recorded recording
	stored   string  // a copy of stored.tar, which no check may change
	contents Facts   // contents.txt, if the recording has it
	now      Program // the working tree's build

	mu          sync.Mutex
	differences []Difference
}

// broken records an incompatibility. It fails the test unless breaks or corrections lists it.
func (r *release) broken(key, format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.differences = append(r.differences, Difference{key, fmt.Sprintf(format, args...)})
}

// report fails the test for each difference that is not allowed, and for each key that allows nothing.
func report(t *testing.T, differences []Difference, allowed []string) {
	unexcused, unneeded := removeAllowed(differences, allowed)
	slices.SortFunc(unexcused, func(a, b Difference) int { return strings.Compare(a.Key, b.Key) })
	for _, d := range unexcused {
		t.Errorf("%s: %s", d.Key, d.Detail)
	}
	if strings.Contains(flag.Lookup("test.run").Value.String(), "/") {
		return // a key can look unused only because its check was skipped
	}
	for _, key := range unneeded {
		t.Errorf("%q matches no difference; delete it from its list", key)
	}
}

// unpack extracts one of the release's archives into a new directory.
func (r *release) unpack(t *testing.T, part string) string {
	t.Helper()
	dir := t.TempDir()
	if err := r.recorded.unpack(part, dir); err != nil {
		t.Fatal(err)
	}
	return dir
}

// run runs a command on stored data, and notes a difference unless it exits with one of the codes.
func (r *release) run(dir, arguments string, codes ...int) (out Output, ok bool) {
	out = r.now.Run(dir, arguments)
	if ok = slices.Contains(codes, out.Code); !ok {
		r.broken("stored pestle "+arguments, "want exit code %v, got %v", codes, out)
	}
	return out, ok
}

// removeAllowed returns the differences that no key allows, and the keys that allow nothing. A key that
// ends with * is a prefix.
func removeAllowed(differences []Difference, allowed []string) (unexcused []Difference, unneeded []string) {
	unexcused = slices.Clone(differences)
	for _, key := range allowed {
		before := len(unexcused)
		prefix, open := strings.CutSuffix(key, "*")
		unexcused = slices.DeleteFunc(unexcused, func(d Difference) bool {
			return d.Key == key || open && strings.HasPrefix(d.Key, prefix)
		})
		if len(unexcused) == before {
			unneeded = append(unneeded, key)
		}
	}
	return unexcused, unneeded
}

// must returns a function that fails the test if err is not nil and otherwise returns the
// value: must(os.ReadFile(name))(t).
func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}
