package systems

import (
	"context"
	"io"
)

// Scripted is a System that answers Ready, Create and Survey through a program of the user's,
// which runs beside the harness and gets no faults. Such a System's commands come from the
// user too, so a node that fails its first start is an error of the setup, not a violation.
type Scripted interface {
	// StartAdmin starts the program, and returns when it is ready for requests. The program's
	// standard error goes to log. The result is the same system, with the optional interfaces
	// that the program turns out to support, such as Keeper.
	StartAdmin(ctx context.Context, nodes []Node, topic string, log io.Writer) (System, error)

	// AdminErr returns an error once the program has exited or broken its protocol. No result
	// of the run can be trusted after that.
	AdminErr() error

	// NotReady returns the program's last explanation of why a node is not ready.
	NotReady(n Node) string

	// StopAdmin ends the program and its children. It does nothing if none was started.
	StopAdmin()
}
