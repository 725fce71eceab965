package compat

import (
	"flag"
	"fmt"
	"go/types"
	"log"
	"maps"
	"os"
	"path/filepath"
	"runtime"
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
	apiNow   = sync.OnceValues(func() ([]*types.Package, error) { return loadAPI(source) })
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
	// The tests that wait for real processes all start at once. Those that compute take turns.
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

var cores = make(chan struct{}, runtime.GOMAXPROCS(0))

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

// TestReleases checks the working tree against every recorded release.
func TestReleases(t *testing.T) {
	program := needSuite(t)
	names := must(Releases(testdata))(t)
	if len(names) == 0 {
		t.Fatal("no release is recorded")
	}
	for _, e := range exceptions {
		if !slices.Contains(names, e.release) || e.reason == "" {
			t.Errorf("the exception %q needs a recorded release and a reason", e.keys)
		}
	}
	var releases []*release
	for _, name := range names {
		r := &release{name: name, recorded: recordingOf(testdata, name), now: program}
		r.facts = must(r.recorded.readFacts(factsPart))(t)
		r.stored = must(r.recorded.selectStored(r.facts))(t)
		releases = append(releases, r)
	}
	t.Run("computed", func(t *testing.T) { runChecks(t, releases, false) })
	t.Parallel()
	t.Run("timed", func(t *testing.T) { runChecks(t, releases, true) })
	for _, r := range releases {
		r.report(t)
	}
}

// check is one comparison with a release.
type check struct {
	name  string
	run   func(*testing.T)
	needs string // the fact whose stored data it reads, or "" if it applies to all releases
	timed bool   // it mostly waits for real processes, which must meet deadlines
}

func (r *release) checks() []check {
	list := []check{
		{name: "facts", run: r.checkFacts},
		{name: "fingerprints", run: r.checkFingerprints, needs: hasRuns},
		{name: "broker data", run: r.checkBrokerData, needs: hasRuns},
		{name: "runs", run: r.checkRuns, needs: hasRuns},
		{name: "campaigns", run: r.checkCampaigns, needs: hasRuns},
		{name: "history", run: r.checkHistory, needs: hasRuns},
		{name: "go packages", run: r.checkAPI},
		{name: "vm image", run: r.checkImage, needs: hasVM},
		{name: "schedules", run: r.checkSchedules, needs: hasSchedules},
		{name: "subject", run: r.checkSubject, needs: hasSubjects},
		{name: "promises", run: r.checkPromises, needs: hasPromises},
		{name: "learned scenario", run: r.checkLearned, needs: hasLearning},
		{name: "sweep", run: r.checkSweep, needs: hasSweeps},
		{name: "effects", run: r.checkEffects, needs: hasInvariants},
		{name: "hazards", run: r.checkHazards, needs: hasHazards},
		{name: "sweep replay", run: r.checkSweepReplay, needs: hasSweeps, timed: true},
		{name: "effects replay", run: r.checkEffectsReplay, needs: hasInvariants, timed: true},
		{name: "promises replay", run: r.checkPromisesReplay, needs: hasPromises, timed: true},
		{name: "process replay", run: r.checkProcessReplay, needs: hasRuns, timed: true},
		{name: "process shrink", run: r.checkProcessShrink, needs: hasRuns, timed: true},
		{name: "application replay", run: r.checkApplicationReplay, needs: hasApplications, timed: true},
		{name: "standard replay", run: r.checkStandardReplay, needs: hasStandard, timed: true},
	}
	for _, reader := range r.stored.readers() {
		run := func(t *testing.T) { r.checkContents(t, reader) }
		list = append(list, check{name: "files " + reader, run: run, timed: reader == "system"})
	}
	return slices.DeleteFunc(list, func(c check) bool { return c.needs != "" && r.stored[c.needs] == "" })
}

// runChecks runs either all timed checks at once, or the others with one on each core.
func runChecks(t *testing.T, releases []*release, timed bool) {
	for _, r := range releases {
		for _, c := range r.checks() {
			if c.timed != timed {
				continue
			}
			t.Run(r.name+"/"+c.name, func(t *testing.T) {
				if t.Parallel(); !timed {
					cores <- struct{}{}
					defer func() { <-cores }()
				}
				c.run(t)
			})
		}
	}
}

// checkFacts compares the release's facts with those of the working tree.
func (r *release) checkFacts(t *testing.T) {
	now, err := factsNow()
	if err != nil {
		t.Error(err) // continue, so that the entries that are missing as a result are reported too
	}
	now = maps.Clone(now)
	now.followRenames(r.facts)
	r.compare(r.facts, now)
}

// checkContents checks that one reader finds in the release's files what the release found.
func (r *release) checkContents(t *testing.T, reader string) {
	then := must(r.recorded.readFacts(contentsPart))(t)
	maps.DeleteFunc(then, func(key, _ string) bool { return !strings.HasPrefix(key, reader+" ") })
	if len(then) == 0 {
		t.Fatal("contents.txt has nothing for this reader; record the release again")
	}
	now, err := read(r.now, r.unpack(t, filesPart), reader)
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
	facts    Facts
	stored   Facts   // the facts for which the recording has stored data
	now      Program // the working tree's build

	mu          sync.Mutex
	differences []Difference
}

// broken records an incompatibility. It fails the test unless exceptions_test.go allows it.
func (r *release) broken(key, format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.differences = append(r.differences, Difference{key, fmt.Sprintf(format, args...)})
}

func (r *release) report(t *testing.T) {
	unexcused, unneeded := applyExceptions(exceptions, r.name, r.differences)
	slices.SortFunc(unexcused, func(a, b Difference) int { return strings.Compare(a.Key, b.Key) })
	for _, d := range unexcused {
		t.Errorf("%s: %s: %s", r.name, d.Key, d.Detail)
	}
	if flag.Lookup("test.run").Value.String() == "" { // with -run, an exception can look unused only because its test was skipped
		for _, key := range unneeded {
			t.Errorf("%s: the exception %q is no longer needed; delete it from exceptions_test.go", r.name, key)
		}
	}
	t.Logf("%s: %d facts; %d differences, %d of them not excepted", r.name, len(r.facts), len(r.differences), len(unexcused))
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

// exception accepts some incompatibilities with one earlier release. A key that ends with *
// is a prefix.
type exception struct {
	release string
	keys    []string
	reason  string
}

// applyExceptions returns the differences that no exception allows, and the keys of
// exceptions that allow nothing.
func applyExceptions(list []exception, release string, differences []Difference) (unexcused []Difference, unneeded []string) {
	unexcused = slices.Clone(differences)
	for _, e := range list {
		if e.release != release {
			continue
		}
		for _, key := range e.keys {
			before := len(unexcused)
			prefix, open := strings.CutSuffix(key, "*")
			unexcused = slices.DeleteFunc(unexcused, func(d Difference) bool {
				return d.Key == key || open && strings.HasPrefix(d.Key, prefix)
			})
			if len(unexcused) == before {
				unneeded = append(unneeded, key)
			}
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
