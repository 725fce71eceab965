package driver

import (
	"slices"
	"syscall"
	"testing"

	"pestle/faults"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/rundir"
	"pestle/run"
	"pestle/scenarios"
	"pestle/systems"
)

// exitsWithOne is a system whose nodes exit with code 1 after a graceful stop.
type exitsWithOne struct{ systems.System }

func (exitsWithOne) GracefulExitCodes() []int { return []int{1} }

// stoppedWith is a host whose processes exit with a code on SIGTERM.
type stoppedWith struct {
	*scripted
	code  int
	crash bool
}

func (s stoppedWith) Signal(process string, _ syscall.Signal) error {
	s.end(process, Exit{Code: s.code})
	return nil
}

func (s stoppedWith) LastWords(string) (string, bool) { return "its words", s.crash }

// A stop takes effect however the broker exits, but only a declared exit code is graceful.
func TestStopIsGracefulWithDeclaredExitCode(t *testing.T) {
	for name, c := range map[string]struct {
		code            int
		crash, graceful bool
	}{
		"the declared code":              {code: 1, graceful: true},
		"another code":                   {code: 2},
		"the declared code, and a panic": {code: 1, crash: true},
	} {
		t.Run(name, func(t *testing.T) {
			host := newScripted(t)
			l := begun(t, host, faults.Fault{Ref: 1, Kind: faults.Stop, Target: "broker-1"})
			l.Host = stoppedWith{host, c.code, c.crash}
			l.use(exitsWithOne{l.system})
			until(t, l, func() bool { return l.incarnations["broker-1"] == 2 })
			l.runCycle()
			written := lines(t, l)
			if !slices.Contains(written, "stop broker-1 effective") {
				t.Errorf("the stop has no effect: %q", written)
			}
			events, err := stream.ReadFile(rundir.History(l.Dir, scenarios.Harness))
			if err != nil {
				t.Fatal(err)
			}
			isFailure := func(e history.Event) bool { return e.What == history.NoteExited || e.What == history.NoteCrashed }
			if failed := slices.ContainsFunc(events, isFailure); failed == c.graceful {
				t.Errorf("the exit is noted as a failure: %t", failed)
			}
		})
	}
}

// A declared graceful exit code counts as a failure if no SIGTERM was sent, because a fatal
// error can produce the same code.
func TestDeclaredExitCodeWithoutSIGTERMIsAFailure(t *testing.T) {
	l := begun(t, newScripted(t))
	l.use(exitsWithOne{l.system})
	l.signal("broker-1", syscall.SIGTERM)
	for incarnation, want := range []run.End{run.InOrder, run.ByItself} {
		l.exited(Exit{Process: "broker-1", Code: 1})
		if got := l.pending[len(l.pending)-1].End; got != want {
			t.Errorf("incarnation %d ends as %d, want %d", incarnation+1, got, want)
		}
	}
}
