package supervisor

import (
	"errors"
	"io"
	"net"
	"strings"
	"testing"
)

// connect returns a connection to a server, and a channel that is closed when the server has answered.
func connect(t *testing.T) (net.Conn, <-chan struct{}) {
	t.Helper()
	ours, theirs := net.Pipe()
	t.Cleanup(func() { ours.Close() })
	answered := make(chan struct{})
	go func() {
		(&server{children: map[int]*child{}}).answer(theirs)
		close(answered)
	}()
	return ours, answered
}

func shell(script string, env ...string) Command {
	return Command{Args: []string{"sh", "-c", script}, Env: env}
}

func TestQuery(t *testing.T) {
	type result struct {
		stdout, stderr string
		status         int
		notStarted     bool
	}
	for name, test := range map[string]struct {
		command Command
		want    result
	}{
		"output and status": {shell("echo $ROW; echo no >&2; exit 3", "ROW=1"), result{stdout: "1\n", stderr: "no\n", status: 3}},
		"a long output":     {shell("printf %300000s x"), result{stdout: strings.Repeat(" ", 299999) + "x"}},
		"an empty input":    {shell("cat"), result{}},
		"no command":        {Command{}, result{notStarted: true}},
		"a signal":          {shell("kill -9 $$"), result{status: 137}},
		"no such program":   {Command{Args: []string{"/no/such/program"}}, result{notStarted: true}},
		"another path":      {shell("true", "PATH=/opt"), result{notStarted: true}},
	} {
		conn, _ := connect(t)
		var stdout, stderr strings.Builder
		status, err := Query(conn, test.command, &stdout, &stderr)
		got := result{stdout.String(), stderr.String(), status, errors.Is(err, ErrNotStarted)}
		if err != nil && !got.notStarted {
			t.Errorf("%s: %v", name, err)
		}
		if got != test.want {
			t.Errorf("%s: got %+.40v, want %+.40v", name, got, test.want)
		}
	}
}

// hangUp closes a connection at the first output.
type hangUp struct{ io.Closer }

func (h hangUp) Write(data []byte) (int, error) { return len(data), h.Close() }

func TestALostConnectionEndsTheCommandAndIsNoSuccess(t *testing.T) {
	conn, answered := connect(t)
	if _, err := Query(conn, shell("echo first row; sleep 3600"), hangUp{conn}, io.Discard); err == nil {
		t.Error("half a listing was taken for the whole")
	}
	<-answered
}
