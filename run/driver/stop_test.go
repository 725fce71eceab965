package driver

import (
	"slices"
	"syscall"
	"testing"

	"pestle/faults"
	"pestle/run"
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

func TestStopCountsWithDeclaredExitCode(t *testing.T) {
	for name, c := range map[string]struct {
		code          int
		crash, counts bool
	}{
		"the declared code":              {code: 1, counts: true},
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
			if counts := slices.Contains(lines(t, l), "stop broker-1 effective"); counts != c.counts {
				t.Errorf("the stop counts: %t, want %t", counts, c.counts)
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
