package processgroup

import (
	"bufio"
	"io"
	"os"
	"syscall"
	"testing"
)

// reporter says "ready". It then ends at SIGTERM with "term", or at a line of input with "line".
const reporter = `sh -c 'trap "echo term; exit" TERM; echo ready; read line <&3; echo line'`

// startReporter returns a script whose reporter is ready, and the rest of its output.
func startReporter(t *testing.T, script string) (*Program, *bufio.Scanner) {
	t.Helper()
	output, input, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	p, err := Start(t.Context(), Command{Args: []string{"sh", "-c", "exec 3<&0; " + script}, Scope: OwnTree, PipeStdin: true, Stdout: input})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	input.Close()
	lines := bufio.NewScanner(output)
	lines.Scan()
	return p, lines
}

func TestStopLeaderSparesTheChildren(t *testing.T) {
	p, lines := startReporter(t, `trap "echo leader" TERM; `+reporter+` & while kill -0 $! 2>/dev/null; do wait; done`)
	if err := p.Tree.StopLeader(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(p.Stdin, "go on\n"); err != nil {
		t.Fatal(err)
	}
	for lines.Scan() {
		if lines.Text() == "term" {
			t.Error("the child got the signal")
		}
	}
}

func TestAScriptThatDiesOfTheStopPassesItOn(t *testing.T) {
	p, lines := startReporter(t, `sh -c 'trap "echo term; exit" TERM; echo ready; sleep 600 & wait'; true`)
	if err := p.Tree.StopLeader(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	_ = p.Wait() // it has died of the signal
	p.Tree.ForwardStop()
	lines.Scan()
	if got := lines.Text(); got != "term" {
		t.Errorf("the child said %q, want term", got)
	}
}
