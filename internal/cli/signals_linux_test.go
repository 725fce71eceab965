package cli

import (
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"testing"

	"github.com/spf13/cobra"
)

const childVariable = "CLI_TEST_CHILD"

func TestMain(m *testing.M) {
	if os.Getenv(childVariable) == "" {
		m.Run()
		return
	}
	run := &cobra.Command{Use: "run", RunE: hangUpTwice}
	root := &cobra.Command{Use: "tool"}
	root.AddCommand(run, &cobra.Command{Use: "broker", RunE: hangUpTwice})
	StopOnHangup(run)
	Main(root, os.Args[1:])
}

func hangUpTwice(cmd *cobra.Command, _ []string) error {
	if signal.Ignored(syscall.SIGHUP) {
		fmt.Print("ignored")
		return nil
	}
	for range 2 {
		if err := syscall.Kill(os.Getpid(), syscall.SIGHUP); err != nil {
			return err
		}
		<-cmd.Context().Done()
	}
	fmt.Print("cleaned up")
	return nil
}

func TestAHangupStopsOnlyTheMarkedCommandsGracefully(t *testing.T) {
	// A child inherits an ignored signal, but starts with the default action for a handled one.
	handled := make(chan os.Signal, 1)
	signal.Notify(handled, syscall.SIGHUP)
	defer signal.Stop(handled)
	for script, want := range map[string]string{
		`exec "$0" run`:              "cleaned up, <nil>",
		`exec "$0" broker`:           ", signal: hangup",
		`trap "" HUP; exec "$0" run`: "ignored, <nil>",
	} {
		child := exec.CommandContext(t.Context(), "sh", "-c", script, os.Args[0])
		child.Env = append(os.Environ(), childVariable+"=1")
		out, err := child.Output()
		if got := fmt.Sprintf("%s, %v", out, err); got != want {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
}
