// Package cli holds what the pestle and pestled programs share: exit codes, usage errors,
// shell completion and progress lines.
package cli

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"pestle/internal/secret"
)

// Exit codes shared by all commands.
const (
	ExitPass         = 0
	ExitViolation    = 1
	ExitHarness      = 2
	ExitInconclusive = 3
	ExitUsage        = 64
)

// ExitError makes the process exit with Code. Err is nil if the problem has already been
// printed.
type ExitError struct {
	Code int
	Err  error
}

func (e *ExitError) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit code %d", e.Code)
	}
	return e.Err.Error()
}

func (e *ExitError) Unwrap() error { return e.Err }

// Failure returns an error for a command that could not do its work.
func Failure(err error) error { return &ExitError{Code: ExitHarness, Err: err} }

// Main runs the command and exits the process with its exit code.
func Main(root *cobra.Command, args []string) {
	ctx := untilSignal(root, args)
	os.Exit(Execute(ctx, root, args))
}

// Execute runs the command and returns its exit code. Any error other than an ExitError
// counts as a usage error.
func Execute(ctx context.Context, root *cobra.Command, args []string) int {
	root.SetArgs(args)
	err := checkSubcommand(root, args)
	if err == nil {
		err = root.ExecuteContext(ctx)
	}
	if err == nil {
		return ExitPass
	}
	code := ExitUsage
	var coded *ExitError
	if errors.As(err, &coded) {
		code = coded.Code
		if coded.Err == nil {
			return code
		}
	}
	fmt.Fprintf(root.ErrOrStderr(), "%s: %s\n", root.Name(), secret.Hide(explainFlagGroups(err.Error()))) // errors quote arguments
	return code
}
