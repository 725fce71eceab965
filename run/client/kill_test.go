package client

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"testing"

	"pestle/history"
	"pestle/history/stream"
)

// These environment variables make the test binary run as the client process to be killed.
const (
	envDir  = "PESTLE_TEST_DIR"
	envName = "PESTLE_TEST_NAME"
)

func TestMain(m *testing.M) {
	if name := os.Getenv(envName); name != "" {
		if err := Run(context.Background(), options(os.Getenv(envDir), name, os.Stdin)); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(2)
		}
		return
	}
	os.Exit(m.Run())
}

// A real producer and consumer are each killed four times at arbitrary moments. After each
// restart the process rebuilds every history line that was lost, and no message number is
// used twice.
func TestKilledProcesses(t *testing.T) {
	for _, name := range []string{"producer-1", "consumer-shared-1"} {
		dir := t.TempDir()
		for incarnation := range 4 {
			cmd := exec.Command(os.Args[0])
			cmd.Env = append(os.Environ(), envName+"="+name, envDir+"="+dir)
			cmd.Stderr = os.Stderr
			stdin, err := cmd.StdinPipe()
			if err != nil {
				t.Fatal(err)
			}
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			tail := stream.NewTail(historyPath(dir, name))
			await(t, tail, incarnation+1, note(history.NoteStarted))
			await(t, tail, 20+7*incarnation, func(e history.Event) bool { return e.Ev == history.Ack || e.Ev == history.Finish })
			if err := cmd.Process.Kill(); err != nil {
				t.Fatal(err)
			}
			_ = cmd.Wait() // returns the expected "killed" error
			_, _ = stdin.Close(), tail.Close()
		}
		if err := Reconcile(options(dir, name, nil).Plan, dir, name); err != nil {
			t.Fatal(err)
		}
		consistent(t, dir, name)
	}
}
