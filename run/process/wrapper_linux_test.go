package process

import (
	"os/exec"
	"syscall"
	"testing"
)

func TestOnlyAParentWithoutAHandlerSwallowsTheStop(t *testing.T) {
	const service = `sh -c 'echo; read line'`
	for script, want := range map[string]bool{service + "; true": true, "exec " + service: false, "trap true TERM; " + service + "; true": false} {
		cmd := exec.Command("sh", "-c", script)
		input, _ := cmd.StdinPipe()
		output, _ := cmd.StdoutPipe()
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		_, _ = output.Read(make([]byte, 1)) // the service has started
		if got := hasDeafWrapper(cmd.Process.Pid, syscall.SIGTERM); got != want {
			t.Errorf("%s: got %t", script, got)
		}
		input.Close()
		_ = cmd.Wait() // the read fails
	}
}
