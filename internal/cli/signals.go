package cli

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"
)

// This file turns signals into the end of a command's context.

const hangupAnnotation = "stop-on-hangup"

// StopOnHangup makes SIGHUP stop the visible commands among these, and their subcommands, as Ctrl-C
// does. They can then clean up when their terminal closes. It is not for a command that gives the
// signal another meaning, as the broker does.
func StopOnHangup(commands ...*cobra.Command) {
	for _, cmd := range commands {
		if cmd.Hidden {
			continue
		}
		if cmd.Annotations == nil {
			cmd.Annotations = map[string]string{}
		}
		cmd.Annotations[hangupAnnotation] = "true"
		StopOnHangup(cmd.Commands()...)
	}
}

// untilSignal returns a context that ends when the command in args is to stop.
func untilSignal(root *cobra.Command, args []string) context.Context {
	// The first Ctrl-C starts a graceful shutdown; the second exits immediately. Signals that arrive
	// together count as one, because timeout(1) sends its signal to the process and then to its group.
	const together = 100 * time.Millisecond
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, func() { time.AfterFunc(together, stop) })
	cmd, _, err := root.Find(args)
	if err != nil || cmd.Annotations[hangupAnnotation] == "" || signal.Ignored(syscall.SIGHUP) { // nohup ignores it
		return ctx
	}
	return untilHangup(ctx)
}

// untilHangup returns a context that also ends with SIGHUP. A second one does not end the process,
// because both the shell and the kernel send one.
func untilHangup(parent context.Context) context.Context {
	ctx, cancel := context.WithCancel(parent)
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGHUP)
	go func() {
		defer cancel()
		<-signals
		signal.Notify(signals, syscall.SIGPIPE) // the reader of the output, such as tee, has gone too
	}()
	return ctx
}
