package app

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"pestle/faults"
	"pestle/internal/processgroup"
	"pestle/internal/secret"
	"pestle/internal/wait"
	"pestle/services"
)

const (
	// QuotedOutput is the number of bytes, from the end of a program's output, that an error or a
	// note quotes.
	QuotedOutput = 400
	// maxOutput is the most that a command may print, in bytes.
	maxOutput = 256 << 20
)

// Runtime is where the user's programs run: on this machine, or in the containers of a Compose
// project. It hides every difference between the two. Its methods are safe for concurrent use.
type Runtime interface {
	// Exec runs a command to its end beside a process. If the command fails, complaint is the
	// output that says why.
	Exec(ctx context.Context, process string, c processgroup.Invocation) (stdout, complaint []byte, err error)

	// FaultRunner returns the function that runs the programs of command faults, or nil if the
	// host cannot run them.
	FaultRunner() FaultRunner

	// Health returns the check of an instance for which the scenario has none, or nil if such an
	// instance is ready as soon as it is started.
	Health(process string) wait.Check

	// AwaitBroker gives a broker that was started with the runtime the time to pass a check. It
	// fails only if ctx is done or the runtime will not come up.
	AwaitBroker(ctx context.Context, check wait.Check) error

	// PeerAt returns the process at host:port and the user's name for it, or two empty strings.
	PeerAt(address string) (process, name string)

	// OutsideEffects returns a line for each call that the pattern of an effect selects, oldest first.
	OutsideEffects(services.CallPattern) []byte

	// OutsideRefusals returns a sentence for each service and outside host whose calls get no answer.
	OutsideRefusals() []string

	// Quoted hides the run's secrets in a text; see secret.Hider.
	Quoted(text string) string
}

// FaultRunner runs one program of a command fault to its end or to the fault's timeout, and appends
// its output to log. kill ends what the program has left running, and is never nil.
type FaultRunner func(ctx context.Context, f faults.Fault, c processgroup.Invocation, log *os.File) (kill func(), err error)

// RuntimeOf returns the Runtime of a host.
func RuntimeOf(plan services.Plan, host Host, secrets *secret.Hider) Runtime {
	if project, ok := host.(Project); ok {
		return containers{Hider: secrets, project: project}
	}
	here := local{Hider: secrets, plan: plan}
	here.placer, _ = host.(Placer)
	here.starter, _ = host.(CommandStarter)
	return here
}

// CommandError is the failure of a command. Its text has the command line and the end of the output.
type CommandError struct {
	line      string
	cause     error
	complaint []byte
}

func (e *CommandError) Error() string {
	text := fmt.Sprintf("%.200q failed: %v", e.line, e.cause)
	end := e.complaint[max(0, len(e.complaint)-QuotedOutput):]
	if words := strings.Fields(string(end)); len(words) > 0 {
		text += ": " + strings.ToValidUTF8(strings.Join(words, " "), "")
	}
	return text
}

func (e *CommandError) Unwrap() error { return e.cause }

// outputOf runs a command beside a process, and returns its standard output or a *CommandError.
func outputOf(ctx context.Context, r Runtime, process string, c processgroup.Invocation, limit time.Duration) ([]byte, error) {
	ctx, cancel := wait.WithTimeoutCause(ctx, limit, fmt.Errorf("still running after %v", limit))
	defer cancel()
	stdout, complaint, err := r.Exec(ctx, process, c)
	if err == nil {
		return stdout, nil
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return nil, &CommandError{line: r.Quoted(strings.Join(c.Args, " ")), cause: err, complaint: []byte(r.Quoted(string(complaint)))}
}

// cappedBuffer is a buffer that fails instead of growing beyond maxOutput.
type cappedBuffer struct{ data []byte }

func (b *cappedBuffer) Write(p []byte) (int, error) {
	if len(b.data)+len(p) > maxOutput {
		return 0, fmt.Errorf("it printed more than %d MiB", maxOutput>>20)
	}
	b.data = append(b.data, p...)
	return len(p), nil
}
