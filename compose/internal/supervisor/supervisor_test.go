package supervisor

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// served starts a supervisor, and returns its listener and a function that connects to it.
func served(t *testing.T) (net.Listener, func() *net.UnixConn) {
	t.Helper()
	l, err := net.Listen("unix", filepath.Join(t.TempDir(), "s"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go Serve(l)
	return l, func() *net.UnixConn {
		conn, err := net.DialUnix("unix", nil, l.Addr().(*net.UnixAddr))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
		return conn
	}
}

func started(t *testing.T, conn net.Conn, script string, env ...string) *Program {
	t.Helper()
	p, err := Start(conn, Command{Args: []string{"sh", "-c", script}, Env: env})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func wantStatus(t *testing.T, p *Program, stdout, stderr io.Writer, want int) {
	t.Helper()
	status, err := p.Wait(stdout, stderr)
	if err != nil {
		t.Fatal(err)
	}
	if status != want {
		t.Errorf("status %d, want %d", status, want)
	}
}

func TestAProgramHasItsStreamsAndItsStatus(t *testing.T) {
	_, dial := served(t)
	conn := dial()
	p := started(t, conn, `cat; echo $WORD >&2; exit 3`, "WORD=bye")
	_, err := io.WriteString(conn, "hello\n")
	if err := errors.Join(err, conn.CloseWrite()); err != nil {
		t.Fatal(err)
	}
	var stdout, stderr bytes.Buffer
	wantStatus(t, p, &stdout, &stderr, 3)
	if stdout.String() != "hello\n" {
		t.Errorf("the output is %q", &stdout)
	}
	if stderr.String() != "bye\n" {
		t.Errorf("the standard error is %q", &stderr)
	}
}

func TestOnlyARunningProgramGetsASignal(t *testing.T) {
	_, dial := served(t)
	p := started(t, dial(), "exec cat")
	if err := Signal(dial(), p.PID, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	wantStatus(t, p, io.Discard, io.Discard, signalled+int(syscall.SIGKILL))
	for name, pid := range map[string]int{"the killed program": p.PID, "a process that it has not started": os.Getpid()} {
		if err := Signal(dial(), pid, syscall.SIGCONT); !errors.Is(err, os.ErrProcessDone) {
			t.Errorf("%s: %v, want os.ErrProcessDone", name, err)
		}
	}
}

func TestProgramsEndWithTheirSupervisor(t *testing.T) {
	l, dial := served(t)
	p := started(t, dial(), "exec cat")
	l.Close()
	wantStatus(t, p, io.Discard, io.Discard, signalled+int(syscall.SIGKILL))
}

func TestOnlyItsProgramsAndTheFirstProcessAreMeasured(t *testing.T) {
	_, dial := served(t)
	p := started(t, dial(), "exec cat")
	for pid, want := range map[int]error{p.PID: nil, FirstProcess: nil, os.Getpid(): os.ErrProcessDone} {
		if _, _, err := Meter(dial(), pid); !errors.Is(err, want) {
			t.Errorf("pid %d: %v, want %v", pid, err, want)
		}
	}
}

func TestAMissingProgramIsAnError(t *testing.T) {
	_, dial := served(t)
	if _, err := Start(dial(), Command{Args: []string{"/no/such/program"}}); err == nil {
		t.Error("it has started")
	}
}
