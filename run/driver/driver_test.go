package driver

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"pestle/faults"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/runclock"
	"pestle/internal/setup"
	"pestle/run"
	"pestle/scenarios"
	"pestle/systems"
)

// scripted is a fake Host without real processes. The test decides what signals do, and the
// brokers always respond.
type scripted struct {
	address     string
	exits       chan Exit
	answers     chan Actuation
	ineffective bool  // signals and faults silently have no effect
	refuse      error // error for Prepare to return

	mu           sync.Mutex
	incarnations map[string]int
	told         []string
}

func newScripted(t *testing.T) *scripted {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") }))
	t.Cleanup(server.Close)
	return &scripted{
		address: strings.TrimPrefix(server.URL, "http://"), incarnations: map[string]int{},
		exits: make(chan Exit, 64), answers: make(chan Actuation, 64),
	}
}

func (s *scripted) note(words ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.told = append(s.told, strings.TrimSpace(fmt.Sprintln(words...)))
}

func (s *scripted) Prepare(context.Context, Layout) error { return s.refuse }
func (s *scripted) Address(int) systems.Endpoints         { return systems.Endpoints{Call: s.address} }
func (s *scripted) Tell(process, line string) error       { s.note("tell", process, line); return nil }
func (s *scripted) Exits() <-chan Exit                    { return s.exits }
func (s *scripted) LastWords(string) (string, bool)       { return "its words", false }
func (s *scripted) Pid(context.Context, string) int       { return 0 }
func (s *scripted) LoseData(broker string) error          { s.note("empty", broker); return nil }
func (s *scripted) Can(faults.Fault) string               { return "" }
func (s *scripted) Actuations() <-chan Actuation          { return s.answers }
func (s *scripted) Close() error                          { s.note("close"); return nil }
func (s *scripted) Lift(f faults.Fault)                   { s.answers <- Actuation{Ref: f.Ref, Edge: Lifted} }

func (s *scripted) Start(process string) error {
	s.note("start", process)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.incarnations[process]++
	return nil
}

func (s *scripted) Signal(process string, sig syscall.Signal) error {
	if s.ineffective {
		return nil
	}
	switch sig {
	case syscall.SIGKILL:
		s.end(process, Exit{Signal: sig, How: "signal: killed"})
	case syscall.SIGTERM:
		s.end(process, Exit{How: "exit status 0"})
	}
	return nil
}

func (s *scripted) end(process string, e Exit) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e.Process, e.Life = process, s.incarnations[process]
	s.exits <- e
}

func (s *scripted) Impose(f faults.Fault) {
	if !s.ineffective {
		s.answers <- Actuation{Ref: f.Ref, On: []Link{{Process: f.Target, Peer: "producer-1"}}, At: stream.Now()}
	}
	s.answers <- Actuation{Ref: f.Ref, Edge: Imposed}
}

// begun returns a prepared runner whose state machine has not been stepped yet.
func begun(t *testing.T, host Host, list ...faults.Fault) *runner {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	l := &runner{
		Options: Options{
			Plan: scenarios.Plan{Target: scenarios.Target{Kind: "pestle", Nodes: 3}, Faults: list, Phases: scenarios.Phases{Chaos: int64(time.Hour), WarmUpWithin: int64(time.Hour)}},
			Dir:  t.TempDir(), Host: host, Sink: func(*history.Event) error { return nil },
		},
		incarnations: map[string]int{}, callbacks: make(chan func(), 64), ctx: ctx, activeFaults: map[int]faults.Fault{}, began: runclock.Real(),
		starved: map[string]time.Duration{},
	}
	if err := l.prepare(ctx); err != nil {
		t.Fatal(err)
	}
	l.enqueue(run.Event{})
	t.Cleanup(func() {
		cancel()
		if err := errors.Join(l.failed, l.shutDown()); err != nil {
			t.Error(err)
		}
	})
	return l
}

// until runs the main loop until the function done returns true.
func until(t *testing.T, l *runner, done func() bool) {
	t.Helper()
	for !done() {
		if l.failed != nil || t.Context().Err() != nil {
			t.Fatal(l.failed, t.Context().Err())
		}
		l.runCycle()
		time.Sleep(time.Millisecond)
	}
}

// lines returns the phase and fault events that the harness has recorded, as strings.
func lines(t *testing.T, l *runner) (list []string) {
	t.Helper()
	events, err := stream.ReadFile(filepath.Join(l.Dir, "history", scenarios.Harness+".ndjson"))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	for _, e := range events {
		if e.Ev == history.Fault {
			list = append(list, strings.TrimSpace(e.What+" "+e.Target+" "+e.Edge))
		}
	}
	return list
}

// ended returns a function that reports whether fault ref has ended.
func ended(l *runner, ref int) func() bool {
	return func() bool { f := l.machine.Faults(); return f != nil && f[ref-1].Ended != faults.Never }
}

// A fault, whether a signal or injected by the host, is recorded as effective only when it
// changes something, not when it is requested.
func TestEvidence(t *testing.T) {
	for _, k := range []faults.Kind{faults.Kill, faults.Stop, faults.Wipe, faults.Cut} {
		for _, ineffective := range []bool{false, true} {
			host := newScripted(t)
			host.ineffective = ineffective
			l := begun(t, host, faults.Fault{Ref: 1, Kind: k, Target: "broker-1"})
			if !ineffective || k == faults.Cut {
				until(t, l, ended(l, 1))
			} else {
				until(t, l, func() bool { f := l.machine.Faults(); return f != nil && f[0].Asked != faults.Never })
			}
			l.runCycle()
			want := []string{string(k) + " broker-1 effective", string(k) + " broker-1 ended"}
			if ineffective {
				want = nil
			}
			if got := lines(t, l); !slices.Equal(got, want) {
				t.Errorf("%s, which does nothing: %v; the history has %q, want %q", k, ineffective, got, want)
			}
		}
	}
}

// The harness learns late that a fault took effect, and backdates that history event.
// Events that it recorded in the meantime must come after it in the file.
func TestAConsequenceIsNotOlderThanItsCause(t *testing.T) {
	path := filepath.Join(t.TempDir(), "harness.ndjson")
	d, err := newHistoryWriter(path)
	if err != nil {
		t.Fatal(err)
	}
	d.expect(1)
	asked := d.open[1]
	for _, do := range []func() error{
		func() error { return d.note(history.Event{Ev: history.Note, What: history.NoteReady}) },
		func() error { d.settle(1, asked); return d.applyWatermarks() },
		func() error { return d.note(history.Event{T: asked, Ev: history.Fault, What: "cut"}) },
		func() error { d.settle(1, stream.Now()+1e9); return d.applyWatermarks() },
	} {
		if len(d.waiting) == 0 && d.open[1] != asked {
			t.Error("something was written before it was known what the fault had changed")
		}
		if err := do(); err != nil {
			t.Fatal(err)
		}
	}
	if err := d.end(history.Event{T: stream.Now() + 2e9, Ev: history.Phase, What: history.PhaseEnd}); err != nil {
		t.Fatal(err)
	}
	events, err := stream.ReadFile(path)
	if err != nil || len(events) != 3 || events[0].What != "cut" || events[1].What != history.NoteReady {
		t.Errorf("the history has %+v, %v", events, err)
	}
}

// An exit is classified by its signal, its exit code and the log.
func TestEndOf(t *testing.T) {
	for name, c := range map[string]struct {
		exit  Exit
		crash bool
		want  run.End
	}{
		"killed":                       {Exit{Signal: syscall.SIGKILL}, false, run.Killed},
		"stopped before it had begun":  {Exit{Signal: syscall.SIGTERM}, false, run.InOrder},
		"stopped in order":             {Exit{}, false, run.InOrder},
		"stopped in order, by a JVM":   {Exit{Code: 143}, false, run.InOrder},
		"gave up":                      {Exit{Code: 1}, false, run.ByItself},
		"panicked":                     {Exit{Code: 2}, true, run.Crashed},
		"ended by a signal of its own": {Exit{Signal: syscall.SIGABRT}, false, run.Crashed},
	} {
		if got := endOf(c.exit, c.crash); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

// A host is closed even if Prepare fails, and an interrupt is not an error.
func TestEndsOfARun(t *testing.T) {
	host := newScripted(t)
	host.refuse = systems.ErrMissing
	plan := scenarios.Plan{Target: scenarios.Target{Kind: "pestle"}}
	if _, err := Run(t.Context(), Options{Plan: plan, Dir: t.TempDir(), Host: host}); !errors.Is(err, systems.ErrMissing) || !slices.Equal(host.told, []string{"close"}) {
		t.Errorf("error %v, the host was told %q; want ErrMissing and close", err, host.told)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	host = newScripted(t)
	outcome, err := Run(ctx, Options{Plan: plan, Dir: t.TempDir(), Host: host, Sink: func(*history.Event) error { return nil }})
	if err != nil || !outcome.Interrupted || !slices.Contains(host.told, "close") {
		t.Errorf("error %v, interrupted %v, the host was told %q", err, outcome.Interrupted, host.told)
	}
}

func TestLastWords(t *testing.T) {
	for _, c := range []struct {
		name, log, want string
		crash           bool
	}{
		{"nothing", "", "(the log is empty)", false},
		{"colors", "\x1b[32mINF\x1b[0m started\n", "INF started", false},
		{"the last three lines", "a\nb\n\tc\nd\n", "b | c | d", false},
		{"a crash says why far above its end", "up\npanic: core: two syncs\n\ngoroutine 1 [running]:\n" + strings.Repeat("\tcore.go:1\n", 500), "panic: core: two syncs", true},
		{"also above the stacks of many goroutines", "fatal error: stack overflow\n" + strings.Repeat("\ngoroutine 7 [select]:\n\tserver.go:1\n", 5000), "fatal error: stack overflow", true},
		{"and so does one of the runtime", "fatal error: concurrent map writes\n\ngoroutine 1:\na\nb\nc\n", "fatal error: concurrent map writes", true},
		{"or by a signal", "SIGABRT: abort\nPC=0x47 m=0\n\ngoroutine 0:\ncs 0x33\nfs 0x0\ngs 0x0\n", "SIGABRT: abort", true},
	} {
		log := filepath.Join(t.TempDir(), "broker-1.log")
		if err := os.WriteFile(log, []byte(c.log), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, crash := LastWords(log); got != c.want || crash != c.crash {
			t.Errorf("%s: %q, a crash: %v; want %q", c.name, got, crash, c.want)
		}
	}
}

func TestStatusPollsGetTheTimeThatTheyNeed(t *testing.T) {
	const needs = 1100 * time.Millisecond
	l := &runner{}
	l.Plan.Workload.Consumers = []scenarios.Consumer{{Channel: "a"}}
	var answered []bool
	for range 6 {
		s, within := history.Survey{Leader: "broker-1"}, l.statusTimeout()
		if within > needs {
			s.Left = map[string]int64{"a": 0}
		}
		l.surveyed(s, min(needs, within), within)
		answered = append(answered, s.Left != nil)
	}
	if want := []bool{false, false, false, true, true, true}; !slices.Equal(answered, want) || !l.pending[0].Slow {
		t.Errorf("answered %v, want %v; the first event is %+v", answered, want, l.pending[0])
	}
}

func TestAStallIsReportedBeforeOtherEvents(t *testing.T) {
	l := &runner{awake: runclock.Real(), pending: []run.Event{{Kind: run.Surveyed}}}
	l.noteStall(l.awake + time.Minute)
	if l.pending[0].Kind != run.Stood || l.pending[0].For != int64(time.Minute) {
		t.Errorf("the events are %+v", l.pending)
	}
}

func TestABrokerThatNeverStartedIsASetupError(t *testing.T) {
	l := begun(t, newScripted(t))
	log := "flag provided but not defined: -x\n" + strings.Repeat("usage\n", 50)
	if err := os.WriteFile(filepath.Join(l.Dir, "logs", "broker-1.log"), []byte(log), 0o600); err != nil {
		t.Fatal(err)
	}
	l.enqueue(run.Event{Kind: run.Exited, Process: "broker-1", End: run.ByItself, Text: "exit status 2"})
	l.runCycle()
	if p, _ := setup.Parse(fmt.Sprint(l.failed)); !strings.Contains(p.Cause, "not defined: -x") {
		t.Errorf("the error is %v", l.failed)
	}
	l.failed = nil
	for _, what := range []string{history.NoteReady, history.NoteCrashed} {
		if err := l.checkSetup(history.Event{Ev: history.Note, What: what, Target: "broker-2"}); err != nil {
			t.Errorf("the crash of a broker that was ready is not left to the checker: %v", err)
		}
	}
}

// failingNeighbours is a set of background clients that always reports a problem.
type failingNeighbours struct{}

func (failingNeighbours) Disturb(context.Context) {}
func (failingNeighbours) Complaints(context.Context, []systems.Node, []systems.Node) []string {
	return []string{"this", "that"}
}

// If the background clients keep reporting a problem until the timeout, it is recorded in
// the history.
func TestComplaintsAreNoted(t *testing.T) {
	l := begun(t, newScripted(t))
	over, cancel := context.WithCancel(t.Context())
	cancel()
	l.neighbours, l.ctx = failingNeighbours{}, over
	l.checkNeighbours()
	l.check(l.history.applyWatermarks())
	events, err := stream.ReadFile(filepath.Join(l.Dir, "history", scenarios.Harness+".ndjson"))
	if err != nil || !slices.ContainsFunc(events, func(e history.Event) bool {
		return e.What == history.NoteInvariant && e.Text == "neighbours: this; that"
	}) {
		t.Errorf("the history has %v, %v", events, err)
	}
}
