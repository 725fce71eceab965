package processgroup

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"testing"
)

// startScript starts a shell script, and returns its output. That ends only when every process
// that has inherited it has exited.
func startScript(ctx context.Context, t *testing.T, c Command, script string) (*Program, *bufio.Reader) {
	t.Helper()
	output, stdout, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer stdout.Close()
	t.Cleanup(func() { output.Close() })
	c.Args = []string{"sh", "-c", script}
	c.Stdout = stdout
	p, err := Start(ctx, c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	return p, bufio.NewReader(output)
}

func TestKillEndsWhatTheScopeOwns(t *testing.T) {
	for scope, want := range map[Scope]string{CallersGroup: "survived\n", Detached: "survived\n", OwnGroup: "", OwnTree: ""} {
		stdin, input, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		p, output := startScript(t.Context(), t, Command{Scope: scope, Stdin: stdin}, `exec 3<&0; { read line <&3; echo survived; } &`)
		stdin.Close()
		if err := p.Wait(); err != nil {
			t.Fatal(err)
		}
		p.Kill()
		input.Close()
		got, _ := io.ReadAll(output)
		if string(got) != want {
			t.Errorf("scope %d: the program's child printed %q, want %q", scope, got, want)
		}
	}
}

func TestContextKillsTheGroup(t *testing.T) {
	cause := errors.New("too slow")
	ctx, cancel := context.WithCancelCause(t.Context())
	p, output := startScript(ctx, t, Command{Scope: Detached}, `sleep 3600 & echo started; wait`)
	_, _ = output.ReadString('\n')
	cancel(cause)
	if err := p.Wait(); !errors.Is(err, cause) {
		t.Errorf("got %v, want the context's cause", err)
	}
	_, _ = io.ReadAll(output) // returns only when sleep is dead
}

func TestContextClosesAPipedInput(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	_, output := startScript(ctx, t, Command{PipeStdin: true}, `cat; echo finished`)
	cancel()
	got, _ := io.ReadAll(output)
	if string(got) != "finished\n" {
		t.Errorf("the program printed %q, so it did not end by itself", got)
	}
}

func TestEnvironmentIsAddedToTheCallers(t *testing.T) {
	t.Setenv("INHERITED", "a")
	var output bytes.Buffer
	p, err := Start(t.Context(), Command{Args: []string{"printenv", "INHERITED", "ADDED"}, Env: []string{"ADDED=b"}, Stdout: &output})
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Wait(); err != nil {
		t.Fatal(err)
	}
	if got := output.String(); got != "a\nb\n" {
		t.Errorf("got %q", got)
	}
}

func TestEmptyCommand(t *testing.T) {
	if _, err := Start(t.Context(), Command{}); err == nil {
		t.Error("an empty command was started")
	}
}
