package exhaustive

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"

	"pestle/internal/platform"
	"pestle/sim/explore"
)

// worker is a process that runs explore.Work. Goroutines would not do, because the Raft library
// takes its election timeouts from a global variable. It starts with its first request.
type worker struct {
	cmd       *exec.Cmd
	requests  *json.Encoder
	responses *json.Decoder
	stderr    bytes.Buffer
}

func newWorker(ctx context.Context, command []string) *worker {
	w := &worker{cmd: exec.CommandContext(ctx, command[0], command[1:]...)}
	w.cmd.Env, w.cmd.Stderr = append(os.Environ(), "GOMAXPROCS=1"), &w.stderr
	w.cmd.SysProcAttr = platform.KillWithParent(&syscall.SysProcAttr{Setpgid: true}) // Ctrl-C is for the parent
	return w
}

func (w *worker) start() error {
	in, err := w.cmd.StdinPipe()
	if err != nil {
		return err
	}
	out, err := w.cmd.StdoutPipe()
	if err != nil {
		return err
	}
	w.requests, w.responses = json.NewEncoder(in), json.NewDecoder(out)
	return w.cmd.Start()
}

// ask sends a request, and passes each of its responses to receive.
func (w *worker) ask(r explore.Request, receive func(explore.Response)) error {
	if w.cmd.Process == nil {
		if err := w.start(); err != nil {
			return fmt.Errorf("start a worker: %w", err)
		}
	}
	err := w.requests.Encode(r)
	for err == nil {
		var response explore.Response
		if err = w.responses.Decode(&response); err == nil {
			if receive(response); !response.Partial {
				return nil
			}
		}
	}
	w.stop()
	return fmt.Errorf("the worker that searched %s failed (%w, %s): %.2000s", r.Prefix, err, w.cmd.ProcessState, bytes.TrimSpace(w.stderr.Bytes()))
}

// stop ends the process, and returns the CPU time that it has used.
func (w *worker) stop() time.Duration {
	if w.cmd.Process != nil && w.cmd.ProcessState == nil {
		_ = w.cmd.Process.Kill() // it may have exited
		_ = w.cmd.Wait()         // it reports the kill
	}
	if state := w.cmd.ProcessState; state != nil {
		return state.UserTime() + state.SystemTime()
	}
	return 0
}
